//! Recognizes a lookup of a value that a layer has left in the request.

use syn::{Expr, ExprMethodCall};

/// The methods with which axum, actix-web, Salvo and async-graphql find a request's data by its type.
pub(super) fn is_lookup(call: &ExprMethodCall) -> bool {
    const METHODS: [&str; 10] = [
        "data",
        "data_opt",
        "data_unchecked",
        "extract",
        "extract_parts",
        "get",
        "get_mut",
        "obtain",
        "obtain_mut",
        "remove",
    ];
    call.args.is_empty() && METHODS.iter().any(|name| call.method == name)
}

/// Whether it is a lookup such as `context.data()?`, perhaps followed by calls such as `unwrap`.
pub(super) fn ends_with_lookup(expr: &Expr) -> bool {
    match expr {
        Expr::Try(syn::ExprTry { expr: inner, .. }) | Expr::Await(syn::ExprAwait { base: inner, .. }) => {
            ends_with_lookup(inner)
        }
        Expr::MethodCall(call) => is_lookup(call) || ends_with_lookup(&call.receiver),
        _ => false,
    }
}
