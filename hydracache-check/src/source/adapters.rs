//! The methods that pass a value on, such as `map_err`. Each tracer of a value says which kinds it follows.

use syn::{Expr, ExprMethodCall};

use super::{name_of, ungrouped};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Adapter {
    /// It changes only the error of a `Result`.
    MapsError,
    /// It turns a missing value into an error.
    Requires,
    /// It turns a missing value or an error into a panic.
    Unwraps,
    Copies,
    /// It gives the same elements.
    Iterates,
    /// It turns Diesel's error for a missing row into `None`.
    Optional,
}

impl Adapter {
    pub(crate) fn named(method: &str) -> Option<Self> {
        Some(match method {
            "context" | "inspect_err" | "map_err" | "with_context" | "wrap_err" => Self::MapsError,
            "ok_or" | "ok_or_else" => Self::Requires,
            "expect" | "unwrap" => Self::Unwraps,
            "clone" | "to_owned" => Self::Copies,
            "cloned" | "copied" | "into_iter" | "iter" | "rev" => Self::Iterates,
            "optional" => Self::Optional,
            _ => return None,
        })
    }

    pub(crate) fn is(self, call: &ExprMethodCall) -> bool {
        Self::named(&name_of(&call.method)) == Some(self)
    }
}

/// The expression inside `?`, `.await` and the methods that change only an error.
pub(crate) fn without_errors(expr: &Expr) -> &Expr {
    match ungrouped(expr) {
        Expr::Await(syn::ExprAwait { base: inner, .. }) | Expr::Try(syn::ExprTry { expr: inner, .. }) => {
            without_errors(inner)
        }
        Expr::MethodCall(call) if Adapter::MapsError.is(call) => without_errors(&call.receiver),
        other => other,
    }
}

/// `ids` for `ids.iter().copied()`.
pub(crate) fn without_iterators(expr: &Expr) -> &Expr {
    match expr {
        Expr::MethodCall(call) if Adapter::Iterates.is(call) => without_iterators(&call.receiver),
        _ => expr,
    }
}
