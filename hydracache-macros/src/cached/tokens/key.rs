//! Turns `key = "user:{id}"` and tag templates into statements that write the string, and finds the arguments
//! that they use.

use proc_macro2::{Span, TokenStream};
use quote::{ToTokens, quote, quote_spanned};
use syn::ext::IdentExt;
use syn::spanned::Spanned;
use syn::{Expr, Ident};

use super::by_reference::by_reference;
use super::context::reads_context;
use super::runtime_at;
use super::uses::Uses;
use crate::cached::args::Args;
use crate::cached::key_parts::KeyPart;
use crate::cached::signature::{Argument, Signature};
use crate::diagnostics::{Errors, generated, respanned};
use crate::parsing::template::{self, Piece};
use crate::parsing::types::{is_number_or_text, is_slice, opaque};
use crate::parsing::values::{root, words_of};

/// The string of a key or a tag.
#[derive(Debug)]
pub(crate) struct Written {
    parts: Vec<Part>,
    pub(crate) uses: Uses,
    /// For each argument: whether a segment has all of it.
    pub(crate) whole: Vec<bool>,
    /// The parts that may read the context: their position, and the arguments that they use.
    in_context: Vec<(usize, Uses)>,
    /// How it is shown in the registry.
    pub(crate) shown: String,
    pub(super) has_type_marks: bool,
}

#[derive(Debug, Clone)]
enum Part {
    /// Literal text.
    Raw(String),
    /// A reference to a value, which becomes one escaped segment.
    Segment(TokenStream, Span),
    /// A statement that writes the name of a type, a placeholder of a tag, or a value with its separator.
    Statement(TokenStream),
}

impl Written {
    /// The statements that write the string into `__key`.
    pub(crate) fn statements(&self) -> TokenStream {
        statements(&self.parts)
    }

    /// The arguments of the parts that may read the context. `None` if there is no such part.
    pub(super) fn uses_in_context(&self) -> Option<Uses> {
        self.in_context.iter().map(|(_, uses)| uses.clone()).reduce(|all, uses| all.and(&uses))
    }

    /// The statements in pairs: for parts that use only arguments, and for a part after them that may read
    /// the context. Each can be empty.
    pub(super) fn split_at_context(&self) -> Vec<(TokenStream, TokenStream)> {
        let (mut pairs, mut start) = (Vec::new(), 0);
        for &(at, _) in &self.in_context {
            pairs.push((statements(&self.parts[start..at]), statements(&self.parts[at..=at])));
            start = at + 1;
        }
        pairs.push((statements(&self.parts[start..]), TokenStream::new()));
        pairs
    }

    /// The whole string, if it contains no placeholders.
    pub(crate) fn constant(&self) -> Option<String> {
        self.parts
            .iter()
            .map(|part| if let Part::Raw(text) = part { Some(text.as_str()) } else { None })
            .collect()
    }
}

fn statements(parts: &[Part]) -> TokenStream {
    let (mut statements, mut text) = (TokenStream::new(), String::new());
    for part in parts {
        match part {
            Part::Raw(part) => text.push_str(part),
            Part::Statement(statement) => {
                statements.extend((!text.is_empty()).then(|| raw(&std::mem::take(&mut text))));
                statements.extend(statement.clone());
            }
            Part::Segment(value, span) => {
                statements.extend((!text.is_empty()).then(|| raw(&std::mem::take(&mut text))));
                statements.extend(quote_spanned!(generated(*span)=> __key.push_segment(#value);));
            }
        }
    }
    statements.extend((!text.is_empty()).then(|| raw(&text)));
    statements
}

/// The parts of a key's template, changed so that no two calls give the same text. No value contains a `:`,
/// so only the placeholders without a `:` between them need that.
fn with_separators(mut rest: &[Part]) -> Vec<Part> {
    let mut parts = Vec::new();
    loop {
        let (part, taken) = match rest {
            [] => return parts,
            [Part::Segment(value, span), Part::Segment(..), ..] => (separated(value, "", *span), 1),
            [Part::Segment(value, span), Part::Raw(text), Part::Segment(..), ..] if !text.contains(':') => {
                (separated(value, text, *span), 2)
            }
            [Part::Raw(text), Part::Segment(..), ..] if may_begin_digest(text) => {
                (Part::Raw(format!("{text}:")), 1)
            }
            [part, ..] => (part.clone(), 1),
        };
        parts.push(part);
        rest = &rest[taken..];
    }
}

/// Whether a value after this text could complete it to `:%sha256=..`, which ends the stored form of a long
/// key.
fn may_begin_digest(text: &str) -> bool {
    let last_segment = text.rsplit(':').next().unwrap_or_default();
    !last_segment.is_empty() && ("%sha256=".starts_with(last_segment) || last_segment.starts_with("%sha256="))
}

fn separated(value: &TokenStream, separator: &str, span: Span) -> Part {
    Part::Statement(quote_spanned!(generated(span)=> __key.push_separated(#value, #separator);))
}

/// A statement that writes literal text.
pub(crate) fn raw(text: &str) -> TokenStream {
    quote_spanned!(generated(Span::call_site())=> __key.push_raw(#text);)
}

/// A statement that writes one escaped value into a tag.
pub(crate) fn placeholder(value: &TokenStream, span: Span) -> TokenStream {
    compared(&quote_spanned!(generated(span)=> &(#value)), span)
}

/// The expression of a placeholder that begins with a variable of generated code, and may be a cast.
pub(super) fn local_placeholder(expr: &Expr, variable: &Ident) -> TokenStream {
    let span = expr.span();
    // The template may come from outside of the macro that defines the variable.
    let in_scope = |value: &Expr| respanned(value.to_token_stream(), &|at| at.resolved_at(variable.span()));
    match expr {
        Expr::Cast(cast) => {
            let value = in_scope(&cast.expr);
            cast_to(&cast.ty, &quote_spanned!(generated(span)=> &(#value)), span)
        }
        _ => placeholder(&in_scope(expr), span),
    }
}

/// A statement that writes an integer after a cast. `value` is a reference.
fn cast_to(target: &syn::Type, value: &TokenStream, span: Span) -> TokenStream {
    let runtime = runtime_at(span);
    quote_spanned!(generated(span)=> __key.push_segment(&#runtime::cast::<#target>(#value));)
}

/// Like [`placeholder`], for a reference. The runtime refuses a list, and compares the text with what
/// `format!` would write.
fn compared(value: &TokenStream, span: Span) -> TokenStream {
    let runtime = runtime_at(span);
    quote_spanned! {generated(span)=>
        match #value {
            __part => {
                use #runtime::probes::*;
                __key.push_placeholder(__part, #runtime::Placeholder(__part).__display());
            }
        };
    }
}

/// How the code that writes the string gets the arguments.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Arguments<'a> {
    /// As values, as in the function.
    AsTheyAre,
    /// As references. The argument that `bulk` names is one of its keys here.
    References { bulk: Option<&'a Ident> },
}

/// The key of the function.
pub(crate) fn of_function(args: &Args, signature: &Signature, errors: &mut Errors) -> Written {
    let mut segments = Segments::new(signature, Arguments::References { bulk: args.bulk.as_ref() });
    for name in signature.type_parameters() {
        segments.separate();
        segments.type_name(&quote!(push_type::<#name>), &TokenStream::new());
    }
    for name in signature.const_parameters() {
        segments.value(quote!(&#name), name.span());
    }
    for part in args.receiver_parts() {
        segments.part(part, errors);
    }
    if args.key.is_some() {
        args.key_parts().into_iter().for_each(|part| segments.part(part, errors));
    } else {
        (0..signature.arguments.len()).for_each(|at| segments.argument(at, args));
    }
    segments.unnamed_types();
    segments.written
}

/// One tag that is given as a template.
pub(crate) fn of_template(
    literal: &syn::LitStr,
    arguments: Arguments<'_>,
    signature: &Signature,
    errors: &mut Errors,
) -> Written {
    let mut segments = Segments { is_tag: true, ..Segments::new(signature, arguments) };
    segments.template(literal, errors);
    segments.written
}

/// One placeholder of a template.
pub(super) fn of_placeholder(
    expr: Expr,
    arguments: Arguments<'_>,
    signature: &Signature,
    errors: &mut Errors,
) -> Written {
    let mut segments = Segments { is_tag: true, ..Segments::new(signature, arguments) };
    segments.placeholder(expr, errors);
    segments.written
}

struct Segments<'a> {
    signature: &'a Signature,
    arguments: Arguments<'a>,
    written: Written,
    begun: bool,
    is_tag: bool,
}

impl<'a> Segments<'a> {
    fn new(signature: &'a Signature, arguments: Arguments<'a>) -> Self {
        let uses = Uses::nothing(signature);
        let whole = uses.arguments.clone();
        let written = Written {
            parts: Vec::new(),
            uses,
            whole,
            in_context: Vec::new(),
            shown: String::new(),
            has_type_marks: false,
        };
        Self { signature, arguments, written, begun: false, is_tag: false }
    }

    fn separate(&mut self) {
        if self.begun {
            self.written.parts.push(Part::Raw(":".to_owned()));
        }
        self.begun = true;
    }

    fn show(&mut self, text: &str) {
        if !self.written.shown.is_empty() {
            self.written.shown.push(':');
        }
        self.written.shown.push_str(text);
    }

    /// Adds one segment. `value` is a reference; compiler errors about its type point to `span`.
    fn value(&mut self, value: TokenStream, span: Span) {
        self.separate();
        self.written.parts.push(Part::Segment(value, span));
    }

    /// Adds a call of a function of the runtime that writes a type. `arguments` come before the key.
    fn type_name(&mut self, function: &TokenStream, arguments: &TokenStream) {
        let span = generated(self.signature.span());
        let runtime = runtime_at(span);
        self.written
            .parts
            .push(Part::Statement(quote_spanned!(span=> #runtime::#function(#arguments __key);)));
    }

    /// Adds the types that callers choose, and that have no name in the signature.
    fn unnamed_types(&mut self) {
        let (signature, uses) = (self.signature, self.written.uses.clone());
        for Argument { name, ty, .. } in uses.of(signature).filter(|argument| opaque(&argument.ty).is_some())
        {
            let function = if only_converts(ty) { quote!(push_type_of_text) } else { quote!(push_type_of) };
            self.type_name(&function, &quote!(#name,));
            self.written.has_type_marks = true;
        }
        if signature.owner.is_none() && signature.has_receiver() {
            self.type_name(
                &quote!(push_self::<Self>),
                &quote_spanned!(generated(signature.span())=> __site, || (),),
            );
            self.written.has_type_marks = true;
        }
    }

    /// Adds an argument to the default key. Of a pattern, `skip` leaves out only the names that it has.
    fn argument(&mut self, at: usize, args: &Args) {
        let argument = &self.signature.arguments[at];
        if !argument.names().iter().any(|name| args.skips(name)) {
            let name = &argument.name;
            (self.written.uses.arguments[at], self.written.whole[at]) = (true, true);
            self.show(&format!("{{{}}}", argument.name_texts().join(",")));
            return self.value(quote!(#name), argument.ty.span());
        }
        for name in argument.names().iter().filter(|name| !args.skips(name)) {
            self.written.uses.arguments[at] = true;
            self.show(&format!("{{{}}}", name.unraw()));
            self.value(quote!(#name), name.span());
        }
    }

    fn part(&mut self, part: KeyPart<'_>, errors: &mut Errors) {
        match part {
            KeyPart::Template(text) => {
                self.separate();
                self.template(text, errors);
            }
            KeyPart::Expr(expr) => self.expr(expr),
        }
    }

    fn expr(&mut self, expr: &Expr) {
        self.record(expr);
        self.show(&format!("{{{}}}", expr.to_token_stream()));
        let value = self.reference(expr);
        self.value(value, expr.span());
        // A template needs no such check: its placeholders begin with an argument.
        if reads_context(expr, self.signature) {
            let mut uses = Uses::nothing(self.signature);
            uses.record(expr, self.signature);
            self.written.in_context.push((self.written.parts.len() - 1, uses));
        }
    }

    /// Records the arguments that a segment uses.
    fn record(&mut self, expr: &Expr) {
        self.written.uses.record(expr, self.signature);
        let Some(name) = whole(expr) else { return };
        for (is_whole, argument) in self.written.whole.iter_mut().zip(&self.signature.arguments) {
            *is_whole |= argument.has_name(name) && argument.names().len() == 1;
        }
    }

    /// Code that borrows the value of an expression.
    fn reference(&self, expr: &Expr) -> TokenStream {
        let is_argument =
            |name: &Ident| self.signature.arguments.iter().any(|argument| argument.has_name(name));
        let value = match (self.arguments, expr) {
            (Arguments::References { .. }, Expr::Path(path))
                if path.path.get_ident().is_some_and(is_argument) =>
            {
                return expr.to_token_stream();
            }
            (Arguments::References { bulk }, _) => by_reference(expr, self.signature, bulk),
            (Arguments::AsTheyAre, _) => expr.to_token_stream(),
        };
        quote_spanned!(generated(expr.span())=> &(#value))
    }

    fn template(&mut self, literal: &syn::LitStr, errors: &mut Errors) {
        self.show(&literal.value());
        let parse = if self.is_tag { template::parse_tag } else { template::parse };
        let pieces = match parse(literal) {
            Ok(pieces) => pieces,
            Err(error) => return errors.push(error),
        };
        let start = self.written.parts.len();
        for piece in pieces {
            match piece {
                Piece::Text(text) => self.written.parts.push(Part::Raw(text)),
                Piece::Value(expr) => self.placeholder(expr, errors),
            }
        }
        // A tag must have the text that `format!` gives it. If two tags collide, that only costs a load.
        if !self.is_tag {
            let parts = self.written.parts.split_off(start);
            self.written.parts.extend(with_separators(&parts));
        }
    }

    fn placeholder(&mut self, expr: Expr, errors: &mut Errors) {
        if let Some(wrong) = self.unknown(&expr) {
            return errors.at(expr.span(), wrong);
        }
        let expr = self.in_scope_of_function(expr);
        self.record(&expr);
        if let Expr::Cast(cast) = &expr {
            let statement = cast_to(&cast.ty, &self.reference(&cast.expr), expr.span());
            return self.written.parts.push(Part::Statement(statement));
        }
        let value = self.reference(&expr);
        self.written.parts.push(if self.is_tag && !self.is_primitive(&expr) {
            Part::Statement(compared(&value, expr.span()))
        } else {
            Part::Segment(value, expr.span())
        });
    }

    /// Whether a placeholder is surely one number or string, which needs no probe.
    fn is_primitive(&self, expr: &Expr) -> bool {
        let mut arguments = self.signature.arguments.iter();
        let Some(argument) = arguments.find(|argument| whole(expr) == Some(&argument.name)) else {
            return false;
        };
        let is_bulk =
            matches!(self.arguments, Arguments::References { bulk } if bulk == Some(&argument.name));
        is_number_or_text(&argument.ty) && (is_bulk || !is_slice(&argument.ty))
    }

    /// Lets a placeholder name an argument also if the template comes from outside of the macro that defines
    /// the function.
    fn in_scope_of_function(&self, expr: Expr) -> Expr {
        let Some(root) = root(&expr) else { return expr };
        let mut names = self.signature.arguments.iter().flat_map(Argument::names);
        let this = self
            .signature
            .item
            .sig
            .receiver()
            .filter(|_| root == "self")
            .map(|receiver| receiver.self_token.span);
        let Some(scope) = this.or_else(|| names.rfind(|name| name.unraw() == root.unraw()).map(Ident::span))
        else {
            return expr;
        };
        syn::parse2(respanned(expr.to_token_stream(), &|span| span.resolved_at(scope))).unwrap_or(expr)
    }

    /// The error message for a placeholder with an unknown name.
    fn unknown(&self, expr: &Expr) -> Option<String> {
        let root = root(expr)?;
        let is_known = self.signature.arguments.iter().any(|argument| argument.has_name(root))
            || self.signature.const_parameters().any(|name| name == root)
            || (root == "self" && self.signature.has_receiver());
        if is_known {
            return None;
        }
        let why = match root.unraw().to_string().as_str() {
            "self" => "`self` is only available in methods".to_owned(),
            "result" if !self.is_tag => {
                "a key is needed before the function runs, so it cannot use `result`: \
                                         move the placeholder to `tags`"
                    .to_owned()
            }
            name @ ("value" | "result") if self.is_tag => format!(
                "{}\nthe function's own `tags` can use the returned value: `tags = [\"name:{{{}}}\"]`",
                self.signature.unknown_argument(name),
                shown(expr).replacen(name, "result", 1)
            ),
            name => self.signature.unknown_argument(name),
        };
        Some(format!("`{{{}}}`: {why}", shown(expr)))
    }
}

/// Whether the bounds of a type show a string only as its text.
fn only_converts(ty: &syn::Type) -> bool {
    const WORDS: &str = "impl AsRef Borrow Into Display ToString KeySegment Clone Copy Send Sync Sized Debug static \
                         str String Path PathBuf OsStr u8 std fmt path hydracache";
    words_of(&ty.to_token_stream()).iter().all(|word| WORDS.split_whitespace().any(|known| known == word))
}

/// The variable that an expression such as `id`, `&id` or `Serialized(&filter)` has all of.
fn whole(expr: &Expr) -> Option<&Ident> {
    match expr {
        Expr::Path(path) => path.path.get_ident(),
        Expr::Reference(reference) => whole(&reference.expr),
        Expr::Call(call) if shown(&call.func).ends_with("Serialized") => whole(call.args.first()?),
        _ => None,
    }
}

fn shown(expr: &Expr) -> String {
    match expr {
        Expr::Cast(cast) => format!("{} as {}", shown(&cast.expr), cast.ty.to_token_stream()),
        _ => expr.to_token_stream().to_string().replace(' ', ""),
    }
}
