//! Lasting mistakes that the cache has noticed. A new one takes a row in `kinds.rs` and one call.
//!
//! A problem goes to the list of the narrowest owner that its detector knows, so tenants and tests stay
//! apart. Its first case is logged. `Runtime::problems` and `/health` read the lists.
//!
//! | owner | call |
//! |---|---|
//! | the function of a call, or else its cache | `report_problem` of a `LoadReporter`, `KeyOps` or `Reporter`, which also counts each case |
//! | a cache | `report!(engine.problems(), ..)` |
//! | a runtime | `report!(runtime.own_problems(), ..)` |
//! | the process | `report!(OF_PROCESS, ..)` |
//!
//! A passing event, such as a lost connection, is only a log line.
//!
//! | file | contains |
//! |---|---|
//! | `kinds.rs` | what all cases of a kind have in common: name, harm, effect and general fix |
//! | `finding.rs` | the cause of one case, and its own fix |
//! | `case.rs` | a problem: a kind, a subject and a finding |
//! | `list.rs` | the problems of one owner |
//! | `public.rs` | which problems a reader without a login sees in full |
//! | `incidents.rs` | when a problem that depends on timing is listed, and when it is withdrawn |

mod case;
mod finding;
mod incidents;
mod kinds;
mod list;
#[cfg(feature = "insight")]
mod public;

pub use case::Problem;
pub use finding::Finding;
pub(crate) use finding::finding;
pub(crate) use incidents::{Case, Incidents, QUIET};
pub(crate) use kinds::Harm;
pub use kinds::ProblemKind;
pub use list::Problems;

/// The problems whose detector knows neither a cache nor a runtime.
pub(crate) static OF_PROCESS: Problems = Problems::new();

/// Adds a problem to a list, and logs it if it is new. As a macro, it logs under the module of the detector.
///
/// The list, the kind and the subject come first. Then comes one of these:
///
/// | last argument | what counts as new | fix |
/// |---|---|---|
/// | a format string with the cause | the first case of the kind for the subject | that of the kind |
/// | `finding = ..` | each different finding | that of the finding, or else of the kind |
///
/// Before the list, `target: ..` replaces the target of the log line, and `field: name = ..` adds a field.
#[doc(hidden)]
#[macro_export]
macro_rules! __report_problem {
    (field: $name:ident = $value:expr, $list:expr, $kind:expr, $subject:expr, $($why:tt)+) => {
        if let Some(problem) = $list.add($kind, $subject, &format_args!($($why)+)) {
            tracing::warn!($name = $value, "{problem}");
        }
    };
    ($list:expr, $kind:expr, $subject:expr, finding = $finding:expr $(,)?) => {
        if let Some(problem) = $list.add_finding($kind, $subject, $finding) {
            tracing::warn!("{problem}");
        }
    };
    ($list:expr, $kind:expr, $subject:expr, $($why:tt)+) => {
        if let Some(problem) = $list.add($kind, $subject, &format_args!($($why)+)) {
            tracing::warn!("{problem}");
        }
    };
}
pub use __report_problem as report;

/// Whether the program has no subscriber of `tracing`, so that it may see a problem only on stderr.
pub(crate) fn has_no_log() -> bool {
    tracing::dispatcher::get_default(tracing::Dispatch::is::<tracing::subscriber::NoSubscriber>)
}
