//! Finds the arguments that a function binds to the parameters of its queries.
//!
//! An attribute reads its placeholders before the body runs. So only an argument that cannot change counts.
//!
//! | file | job |
//! |---|---|
//! | `types.rs` | what kind of id a type is |
//! | `values.rs` | which argument an expression or a variable holds |
//! | `conversions.rs` | the casts and methods that keep its tag |
//! | `models.rs` | the same for a struct that is changed or returned |
//! | `operands.rs` | stores that for the ORMs |
//! | `drivers.rs` | how each driver takes a string and its parameters |
//! | `runs.rs` | collects the places that run each string |
//! | `returned.rs` | which parts of a written row the function returns |
//! | `outcome.rs` | the call whose rows it returns |
//! | `last_writes.rs` | the statements after whose commit nothing can fail |

mod conversions;
mod drivers;
mod last_writes;
mod models;
mod operands;
mod outcome;
mod returned;
mod runs;
mod types;
mod values;

pub(super) use self::drivers::{is_future_of_sqlx, sqlx_name, start_of};
pub(super) use self::last_writes::leaves_early;
pub(super) use self::outcome::outcome_of;
pub(super) use self::returned::hides_result;
pub(super) use self::runs::Runs;
pub(super) use self::values::without_iterators;

use syn::Expr;

use crate::source::ungrouped;

/// The methods that change only the error of a `Result`.
const ERROR_ADAPTERS: [&str; 5] = ["context", "inspect_err", "map_err", "with_context", "wrap_err"];

/// The expression inside `?`, `.await` and the methods that change only an error.
pub(crate) fn without_errors(expr: &Expr) -> &Expr {
    let expr = ungrouped(expr);
    match expr {
        Expr::Await(syn::ExprAwait { base: inner, .. }) | Expr::Try(syn::ExprTry { expr: inner, .. }) => {
            without_errors(inner)
        }
        Expr::MethodCall(call) if ERROR_ADAPTERS.iter().any(|name| call.method == name) => {
            without_errors(&call.receiver)
        }
        _ => expr,
    }
}
