//! Finds the variables whose connection an expression may contain.

use syn::{Expr, Pat};

use crate::source::{called_path, name_of, ungrouped, untyped, words};

/// `tx` for `&mut *tx`, `tx.acquire().await?` and `Users::new(&mut tx)`, and `work` for `&work.tx`.
pub(super) fn variables_in(expr: &Expr) -> Vec<String> {
    let expr = ungrouped(expr);
    match expr {
        Expr::Path(path) => Vec::from_iter(path.path.get_ident().map(name_of)),
        Expr::Reference(syn::ExprReference { expr: inner, .. })
        | Expr::Unary(syn::ExprUnary { expr: inner, .. })
        | Expr::Field(syn::ExprField { base: inner, .. }) => variables_in(inner),
        // `User::find(&mut tx, id).await?` gives a row, and not the connection.
        Expr::Await(syn::ExprAwait { base: inner, .. }) | Expr::Try(syn::ExprTry { expr: inner, .. })
            if !matches!(**inner, Expr::Call(_)) =>
        {
            variables_in(inner)
        }
        Expr::MethodCall(call) if name_of(&call.method).starts_with("last_insert") => Vec::new(),
        Expr::MethodCall(call) if call.args.is_empty() => variables_in(&call.receiver),
        Expr::Struct(built) => built.fields.iter().flat_map(|field| variables_in(&field.expr)).collect(),
        Expr::Call(call) if is_constructor(expr) => call.args.iter().flat_map(variables_in).collect(),
        _ => Vec::new(),
    }
}

fn is_constructor(call: &Expr) -> bool {
    called_path(call).is_some_and(|path| words(path).iter().any(|word| word.starts_with(char::is_uppercase)))
}

pub(super) fn variable_of(pattern: &Pat) -> Option<String> {
    if let Pat::Ident(variable) = untyped(pattern) { Some(name_of(&variable.ident)) } else { None }
}
