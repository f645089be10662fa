//! The entries that `#[invalidates]` names: `get_user(user.id)` and `all(list_users)`.

use proc_macro2::TokenStream;
use syn::parse::ParseStream;
use syn::{Expr, ExprAssign, ExprRange, Ident, Path, parenthesized};

use crate::diagnostics::spelled;
use crate::parsing::target::Target;
use crate::parsing::values::read_expression;

pub(super) fn is_all_next(input: ParseStream<'_>) -> bool {
    input.fork().parse::<Ident>().is_ok_and(|word| word == "all") && input.peek2(syn::token::Paren)
}

pub(super) fn read_all(input: ParseStream<'_>) -> syn::Result<Path> {
    let takes = "`all` takes the name of a cached function, without arguments: `all(list_users)`";
    input.parse::<Ident>()?;
    let content;
    parenthesized!(content in input);
    let path = content.call(Path::parse_mod_style).map_err(|error| syn::Error::new(error.span(), takes));
    // Tokens that are left in the parentheses would be a second error.
    let rest: TokenStream = content.parse()?;
    match path {
        Ok(path) if !rest.is_empty() => Err(syn::Error::new_spanned(path, takes)),
        path => path,
    }
}

pub(super) fn read_target(input: ParseStream<'_>) -> syn::Result<Target> {
    let expected =
        "expected an option, or a cached function with the arguments of its key, such as `get_user(user.id)`";
    let expr = read_expression(input, expected)?;
    if let Expr::Assign(ExprAssign { eq_token, .. }) = expr {
        let message =
            "`#[invalidates]` does not store values: remove the part from `=` on, or use `#[cache_put]`";
        return Err(syn::Error::new(eq_token.span, message));
    }
    let target = Target::read(expr, "`get_user(user.id)`, or `all(get_user)` for all entries")?;
    if let Some(wildcard) = target.arguments.iter().find(|argument| is_wildcard(argument)) {
        let function = spelled(&target.path);
        let message = format!(
            "a target cannot leave out an argument of its key: write `all({function})` to invalidate all entries, \
             or tag the entries and invalidate that tag"
        );
        return Err(syn::Error::new_spanned(wildcard, message));
    }
    Ok(target)
}

/// Whether it is `_` or `..`. The latter is also a range, but as a key it would match one entry, not all.
fn is_wildcard(argument: &Expr) -> bool {
    matches!(argument, Expr::Infer(_) | Expr::Range(ExprRange { start: None, end: None, .. }))
}
