//! The option `tags` of `#[invalidates]`: a list of templates and expressions, or a computed list.

use proc_macro2::{Span, TokenStream};
use quote::quote;
use syn::parse::ParseStream;
use syn::spanned::Spanned;
use syn::{Expr, ExprLit, Ident, Lit, LitStr};

use crate::cached::signature::{Argument, Signature};
use crate::cached::tokens::key::{self, Arguments};
use crate::diagnostics::{Errors, spelled};
use crate::parsing::options::OptionName;
use crate::parsing::shared_options::{EMPTY_TAG, NO_TAGS, TAG_IS_NO_STRING};
use crate::parsing::target::{mentions_result, result_name};
use crate::parsing::values::read_expression;

#[derive(Debug)]
pub(crate) enum Tag {
    /// `written` is the template, `statements` write the tag.
    Template {
        written: String,
        statements: TokenStream,
        needs_result: bool,
        span: Span,
    },
    Expr(Expr),
    /// An expression that gives any number of tags.
    List(Expr),
}

impl Tag {
    /// How the registry shows the tag.
    pub(crate) fn shown(&self) -> String {
        match self {
            Self::Template { written, .. } => written.clone(),
            Self::Expr(expr) => format!("{{{}}}", quote!(#expr)),
            Self::List(expr) => format!("{{{}}}", spelled(expr)),
        }
    }

    /// `user:?` for `user:{result.id}`: the tag of a row that does not exist. It invalidates what the tag of
    /// every user would, and nothing else. `None` if no such start is known.
    pub(super) fn of_any_result(&self) -> Option<String> {
        let Self::Template { written, .. } = self else { return None };
        // A constant tag in a loop over the result is the same for each row.
        let Some((start, _)) = written.split_once('{') else { return Some(written.clone()) };
        if start.is_empty() { None } else { Some(format!("{start}?")) }
    }

    /// What each tag that it can give begins with. `None` for a constant.
    pub(super) fn start(&self) -> Option<&str> {
        let Self::Template { written, .. } = self else { return Some("") };
        written.split_once('{').map(|(start, _)| start)
    }

    pub(super) fn span(&self) -> Span {
        match self {
            Self::Template { span, .. } => *span,
            Self::Expr(expr) | Self::List(expr) => expr.span(),
        }
    }

    /// The code of a tag that is no template.
    pub(crate) fn expression(&self) -> Option<&Expr> {
        match self {
            Self::Template { .. } => None,
            Self::Expr(expr) | Self::List(expr) => Some(expr),
        }
    }

    /// Whether the tag is known only after the function has run.
    pub(crate) fn needs_result(&self) -> bool {
        match self {
            Self::Template { needs_result, .. } => *needs_result,
            Self::Expr(expr) | Self::List(expr) => mentions_result(expr),
        }
    }
}

/// What a template can name besides `result`: the arguments, and the variables of the loop around it.
#[derive(Clone, Copy)]
pub(super) struct Scope<'a> {
    pub(super) signature: &'a Signature,
    pub(super) variables: &'a [Ident],
}

/// Reads the value of `tags`.
pub(super) fn read_tags(
    option: &OptionName,
    input: ParseStream<'_>,
    scope: Scope<'_>,
    errors: &mut Errors,
) -> syn::Result<Vec<Tag>> {
    match read_expression(input, &option.takes("a list"))? {
        Expr::Array(list) if list.elems.is_empty() => Err(syn::Error::new_spanned(list, NO_TAGS)),
        Expr::Array(list) => Ok(list.elems.into_iter().map(|tag| read_tag(tag, scope, errors)).collect()),
        other @ (Expr::Lit(_) | Expr::Closure(_)) => {
            Err(syn::Error::new_spanned(other, option.takes("a list")))
        }
        list => {
            refuse_templates(&list, errors);
            Ok(vec![Tag::List(list)])
        }
    }
}

/// In `vec!["user:{id}"]` and `&["user:{id}"]` the string would be plain text, and invalidate nothing.
fn refuse_templates(list: &Expr, errors: &mut Errors) {
    let is_template = |literal: &LitStr| literal.value().contains('{');
    for literal in written_elements(list).into_iter().filter_map(as_string).filter(is_template) {
        let message = "a computed list does not fill in templates: write the list in plain brackets, as in \
                       `tags = [\"user:{id}\"]`";
        errors.at(literal.span(), message);
    }
}

fn written_elements(list: &Expr) -> Vec<Expr> {
    match list {
        Expr::Array(array) => array.elems.iter().cloned().collect(),
        Expr::Reference(reference) => written_elements(&reference.expr),
        Expr::Paren(paren) => written_elements(&paren.expr),
        Expr::MethodCall(call) => written_elements(&call.receiver),
        Expr::Macro(call) if call.mac.path.is_ident("vec") => {
            let elements = &call.mac.tokens;
            syn::parse2(quote!([#elements])).as_ref().map_or_default(written_elements)
        }
        _ => Vec::new(),
    }
}

fn as_string(expr: Expr) -> Option<LitStr> {
    if let Expr::Lit(ExprLit { lit: Lit::Str(literal), .. }) = expr { Some(literal) } else { None }
}

fn read_tag(tag: Expr, scope: Scope<'_>, errors: &mut Errors) -> Tag {
    match &tag {
        Expr::Lit(ExprLit { lit: Lit::Str(literal), .. }) => return read_template(literal, scope, errors),
        Expr::Lit(_) => errors.on(&tag, TAG_IS_NO_STRING),
        Expr::Closure(_) => errors.on(
            &tag,
            "a tag cannot be a closure: use `result` for the returned value, as in `tags = [\"user:{result.id}\"]`",
        ),
        _ => {}
    }
    Tag::Expr(tag)
}

fn read_template(literal: &LitStr, scope: Scope<'_>, errors: &mut Errors) -> Tag {
    if literal.value().is_empty() {
        errors.at(literal.span(), EMPTY_TAG);
    }
    // A template can use the variables and `result` like arguments.
    let mut signature = Signature::new(scope.signature.item.clone(), None);
    let names = scope.variables.iter().cloned().chain([result_name()]);
    signature.arguments.extend(names.map(|name| Argument { name, ty: syn::parse_quote!(()), pattern: None }));
    let written = key::of_template(literal, Arguments::AsTheyAre, &signature, errors);
    let needs_result = written.uses.arguments.last().copied().unwrap_or_default();
    Tag::Template {
        statements: written.statements(),
        written: written.shown,
        needs_result,
        span: literal.span(),
    }
}
