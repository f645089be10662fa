//! Reads one value of an option. `takes` is the error message for a value of another kind.

use proc_macro2::{TokenStream, TokenTree};
use quote::quote;
use syn::ext::IdentExt;
use syn::parse::{Parse, ParseStream};
use syn::{Expr, ExprClosure, ExprGroup, ExprLit, ExprParen, Lit, LitStr};

use super::fragments::called_macro;

/// Reads any value that `syn` can parse.
pub(crate) fn read<T: Parse>(input: ParseStream<'_>, takes: &str) -> syn::Result<T> {
    let span = input.span();
    input.parse().map_err(|_| syn::Error::new(span, takes))
}

pub(crate) fn read_expression(input: ParseStream<'_>, takes: &str) -> syn::Result<Expr> {
    read(input, takes)
}

/// Reads a literal of one kind. The error for a negative number includes its sign.
pub(crate) fn read_literal<T: Parse>(input: ParseStream<'_>, takes: &str) -> syn::Result<T> {
    let found = input.fork().parse::<Lit>().map_or_else(|_| input.span(), |literal| literal.span());
    input.parse().map_err(|_| syn::Error::new(found, takes))
}

/// Reads a string that is not empty.
pub(crate) fn read_name(input: ParseStream<'_>, takes: &str) -> syn::Result<LitStr> {
    let name: LitStr = read_literal(input, takes)?;
    if name.value().trim().is_empty() {
        return Err(syn::Error::new(name.span(), format!("this string is empty; {takes}")));
    }
    Ok(name)
}

/// Reads a closure that is called with a reference to the value.
pub(crate) fn read_closure(input: ParseStream<'_>, takes: &str, example: &str) -> syn::Result<ExprClosure> {
    match read_expression(input, takes)? {
        Expr::Closure(closure) => check_closure(closure, example),
        other => Err(syn::Error::new_spanned(other, takes)),
    }
}

/// Checks that a closure takes one argument and is not `async`.
pub(crate) fn check_closure(closure: ExprClosure, example: &str) -> syn::Result<ExprClosure> {
    let ExprClosure { asyncness, inputs_begin, inputs, inputs_end, .. } = &closure;
    if inputs.len() != 1 {
        let message = format!("this closure must take one argument: `{example}`");
        return Err(syn::Error::new_spanned(quote!(#inputs_begin #inputs #inputs_end), message));
    }
    if let Some(asyncness) = asyncness {
        let message = format!("this closure cannot be `async`: remove `async`, as in `{example}`");
        return Err(syn::Error::new_spanned(asyncness, message));
    }
    Ok(closure)
}

/// Unwraps a literal from parentheses and from the invisible groups of other macros.
pub(crate) fn ungrouped(expr: Expr) -> Expr {
    let (Expr::Group(ExprGroup { expr: inside, .. }) | Expr::Paren(ExprParen { expr: inside, .. })) = &expr
    else {
        return expr;
    };
    match ungrouped((**inside).clone()) {
        literal @ Expr::Lit(ExprLit { .. }) => literal,
        _ => expr,
    }
}

/// Whether a word is among the [`words`] of some tokens.
pub(crate) fn mentions(tokens: &TokenStream, word: &str) -> bool {
    words_of(tokens).iter().any(|found| found == word.trim_start_matches("r#"))
}

/// The [`words`] of some tokens.
pub(crate) fn words_of(tokens: &TokenStream) -> Vec<String> {
    words(tokens.clone(), false)
}

/// The names in some tokens, without `r#`. Inside of macros also those that a string captures, as in
/// `format!("{id:width$}")`.
fn words(tokens: TokenStream, is_in_macro: bool) -> Vec<String> {
    let tokens: Vec<TokenTree> = tokens.into_iter().collect();
    let of_token = |(at, token): (usize, &TokenTree)| match token {
        TokenTree::Group(group) => {
            words(group.stream(), is_in_macro || called_macro(&tokens[..at]).is_some())
        }
        TokenTree::Ident(ident) => vec![ident.unraw().to_string()],
        TokenTree::Literal(text) if is_in_macro => captured(&text.to_string()),
        _ => Vec::new(),
    };
    tokens.iter().enumerate().flat_map(of_token).collect()
}

/// The names that a format string captures.
pub(crate) fn captured(format: &str) -> Vec<String> {
    let mut names = Vec::new();
    for (placeholder, _) in
        format.replace("{{", "").split('{').skip(1).filter_map(|rest| rest.split_once('}'))
    {
        let (name, options) = placeholder.split_once(':').unwrap_or((placeholder, ""));
        let counts = options
            .split_inclusive(|c: char| !c.is_alphanumeric() && c != '_')
            .filter_map(|part| part.strip_suffix('$'));
        names.extend(
            counts.map(|count| count.trim_start_matches('0')).chain([name.trim()]).map(str::to_owned),
        );
    }
    names
}

/// The variable with which an expression such as `user.name.len()` begins.
pub(crate) fn root(expr: &Expr) -> Option<&syn::Ident> {
    match expr {
        Expr::Path(path) => path.path.get_ident(),
        Expr::Field(field) => root(&field.base),
        Expr::MethodCall(call) => root(&call.receiver),
        Expr::Cast(cast) => root(&cast.expr),
        _ => None,
    }
}
