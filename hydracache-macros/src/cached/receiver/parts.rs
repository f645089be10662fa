//! The values that a key or a receiver contains.

use syn::punctuated::Punctuated;
use syn::{Expr, ExprLit, ExprStruct, FnArg, Ident, Lit, Macro, Signature, Token, UnOp};

use crate::diagnostics::spelled;
use crate::parsing::target::is_type;
use crate::parsing::template::{self, Piece};
use crate::parsing::types::number_characters;

/// Methods whose result is as distinct as their receiver.
const CONVERSIONS: [&str; 6] = ["clone", "as_ref", "as_str", "as_deref", "to_owned", "to_string"];

const EMPTY_VALUES: [&str; 3] = ["Default::default()", "Vec::new()", "vec![]"];

/// The values that an expression contains in full. `self.tenant.region` does not contain
/// `self.tenant`, and neither does the result of a function.
pub(super) fn parts(expr: &Expr, signature: &Signature) -> Vec<Expr> {
    let Some(children) = children(expr, signature) else { return vec![expr.clone()] };
    let mut all: Vec<_> = children.iter().flat_map(|child| parts(child, signature)).collect();
    // Only the struct as a whole says which fields come from `..base`.
    if base_of(expr).is_some() {
        all.push(expr.clone());
    }
    all
}

/// Whether each part of an expression is among some `known` parts.
pub(super) fn is_covered(expr: &Expr, known: &[Expr], signature: &Signature) -> bool {
    parts(expr, signature).iter().all(|part| {
        known.iter().any(|it| spelled(it) == spelled(part))
            || base_of(part).is_some_and(|base| is_covered(base, known, signature))
    })
}

/// The `base` in `Scope { id, ..base }`, unless it is a default.
pub(super) fn base_of(expr: &Expr) -> Option<&Expr> {
    let Expr::Struct(ExprStruct { rest: Some(base), .. }) = expr else { return None };
    if spelled(base).ends_with("::default()") { None } else { Some(base) }
}

/// One level of the [`parts`]. `None` for an expression that is a part itself.
pub(super) fn children(expr: &Expr, signature: &Signature) -> Option<Vec<Expr>> {
    match expr {
        _ if is_constant(expr) => Some(Vec::new()),
        Expr::Lit(ExprLit { lit: Lit::Str(text), .. }) => Some(placeholders(text)),
        Expr::Tuple(tuple) => Some(tuple.elems.iter().cloned().collect()),
        Expr::Array(array) => Some(array.elems.iter().cloned().collect()),
        Expr::Struct(value) => Some(value.fields.iter().map(|field| field.expr.clone()).collect()),
        Expr::Call(call) if keeps_its_arguments(&call.func) => Some(call.args.iter().cloned().collect()),
        Expr::Macro(call) => formatted(&call.mac, signature),
        Expr::MethodCall(call) if CONVERSIONS.iter().any(|name| call.method == name) => {
            Some(vec![(*call.receiver).clone()])
        }
        Expr::Unary(unary) if matches!(unary.op, UnOp::Deref(_)) => Some(vec![(*unary.expr).clone()]),
        Expr::Reference(syn::ExprReference { expr, .. })
        | Expr::Paren(syn::ExprParen { expr, .. })
        | Expr::Group(syn::ExprGroup { expr, .. }) => Some(vec![(**expr).clone()]),
        _ => None,
    }
}

/// Whether an expression is an empty value or a variant such as `None`. It tells no instances apart, and may
/// have no type outside of its place.
fn is_constant(expr: &Expr) -> bool {
    match name_of(expr) {
        Some(name) => is_type(name) && name.to_string().contains(char::is_lowercase),
        None => EMPTY_VALUES.contains(&spelled(expr).replace(' ', "").as_str()),
    }
}

fn placeholders(text: &syn::LitStr) -> Vec<Expr> {
    let pieces = template::parse(text).into_iter().flatten();
    pieces.filter_map(|piece| if let Piece::Value(value) = piece { Some(value) } else { None }).collect()
}

/// Whether a function is a constructor, other than the one that drops the case of letters.
fn keeps_its_arguments(function: &Expr) -> bool {
    name_of(function).is_some_and(|name| is_type(name) && name != "IgnoreCase")
}

/// The last segment of a path.
pub(super) fn name_of(expr: &Expr) -> Option<&Ident> {
    let Expr::Path(path) = expr else { return None };
    path.path.segments.last().map(|last| &last.ident)
}

/// The text and the other arguments of a `format!`.
pub(super) fn format_call(call: &Macro) -> Option<(syn::LitStr, impl Iterator<Item = Expr>)> {
    let mut arguments =
        call.parse_body_with(Punctuated::<Expr, Token![,]>::parse_terminated).ok()?.into_iter();
    match arguments.next() {
        Some(Expr::Lit(ExprLit { lit: Lit::Str(text), .. })) if call.path.is_ident("format") => {
            Some((text, arguments))
        }
        _ => None,
    }
}

/// The values of a `format!` whose text shows where each of them ends. Nothing is escaped there, so
/// `"{}-{}"` gives the same text for `("a-b", "c")` and `("a", "b-c")`. Only one value may be free text.
fn formatted(call: &Macro, signature: &Signature) -> Option<Vec<Expr>> {
    let (text, mut arguments) = format_call(call)?;
    let text = text.value();
    let (mut values, mut separators) = (Vec::new(), Vec::new());
    for field in text.split('{').skip(1) {
        let (placeholder, separator) = field.split_once('}')?;
        // A placeholder with a precision or with `Debug` may hide a part of its value. It does not parse as a
        // name.
        values.push(match placeholder {
            "" => arguments.next()?,
            name => syn::parse_str::<Ident>(name).map(|name| syn::parse_quote!(#name)).ok()?,
        });
        separators.push(separator);
    }
    separators.pop();
    let ends_clearly = |value: &&Expr| match characters_of(value, signature) {
        Some(characters) => separators.iter().all(|text| text.chars().any(|it| !characters.contains(it))),
        None => false,
    };
    let free_texts = values.iter().filter(|value| !ends_clearly(value)).count();
    // A named argument that is left over may hide a parameter.
    if free_texts <= 1 && arguments.next().is_none() { Some(values) } else { None }
}

/// The characters that a value can have, if it is a parameter and an integer.
fn characters_of(value: &Expr, signature: &Signature) -> Option<&'static str> {
    signature.inputs.iter().find_map(|input| match input {
        FnArg::Typed(input) if spelled(&input.pat) == spelled(value) => number_characters(&input.ty),
        _ => None,
    })
}
