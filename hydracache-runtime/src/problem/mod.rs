//! Lasting mistakes that the cache has noticed. A new one takes a row in `kinds.rs` and one call.
//!
//! A problem goes to the list of the narrowest owner that its detector knows, so tenants and tests stay
//! apart. Its first case is logged. `Runtime::problems` and `/health` read the lists.
//!
//! | owner | call |
//! |---|---|
//! | the function of a call, or else its cache | `report_problem` of a `Claim`, `KeyOps` or `Engine`, which also counts each case |
//! | a cache | `report!(engine.problems(), ..)` |
//! | a runtime | `report!(runtime.own_problems(), ..)` |
//! | the process | `report!(OF_PROCESS, ..)` |
//!
//! A passing event, such as a lost connection, is only a log line.

mod case;
mod kinds;
mod list;

pub use case::Problem;
pub(crate) use kinds::Harm;
pub use kinds::ProblemKind;
pub use list::Problems;

/// The problems whose detector knows neither a cache nor a runtime.
pub(crate) static OF_PROCESS: Problems = Problems::new();

/// Adds a problem to a list, and logs it if it is new. As a macro, it logs under the module of the detector.
///
/// With a format string it calls [`Problems::add`], and with `message = ..` [`Problems::add_message`].
macro_rules! report {
    (target: $target:expr, $list:expr, $kind:expr, $subject:expr, message = $message:expr $(,)?) => {
        if let Some(problem) = $list.add_message($kind, $subject, $message) {
            tracing::warn!(target: $target, "{problem}");
        }
    };
    (target: $target:expr, $list:expr, $kind:expr, $subject:expr, $($why:tt)+) => {
        if let Some(problem) = $list.add($kind, $subject, &format_args!($($why)+)) {
            tracing::warn!(target: $target, "{problem}");
        }
    };
    ($list:expr, $($rest:tt)+) => {
        $crate::problem::report!(target: module_path!(), $list, $($rest)+)
    };
}
pub(crate) use report;
