//! Arguments that cannot tell whether they are in a transaction, and the fix for each kind.

use std::panic::Location;

use super::reports::{report_finding, report_write};
use crate::functions::descriptors::call_site::CallSite;
use crate::problem::{ProblemKind, finding};

/// Why an argument cannot tell whether it is in a transaction.
#[derive(Debug, Clone, Copy)]
pub enum Undecided {
    /// Only this name of its type is known.
    Generic(&'static str),
    /// This type dereferences to a transaction of sqlx, which it may not have begun, or may commit itself.
    Wrapper(&'static str),
    /// A `&AsyncPgConnection`, which diesel-async uses to pipeline queries. Asking it needs `&mut`.
    Pipelined,
}

impl Undecided {
    /// Reports the write at `place`.
    #[cold]
    pub(super) fn report_write(self, place: &Location<'_>) {
        let finding = match self {
            Self::Generic(name) => {
                let why = format_args!("cannot tell whether its `{name}` is in a transaction");
                return report_write(ProblemKind::UndecidedWrite, place, why);
            }
            // The general fix is not enough: a function that commits through `&mut` is reported too.
            Self::Wrapper(name) => finding!(
                "the write at {place} cannot tell when its `{name}` is committed",
                fix = "commit in a write with the same targets that owns this value or takes it as `&mut self`. If \
                       a layer commits, use `#[invalidates(.., at = commit(list))]` with a `CommitList`, and call \
                       `list.commit()` after that layer. Until then, its targets are not cached for the \
                       `abandoned_write_timeout`"
            ),
            Self::Pipelined => finding!(
                "the write at {place} cannot tell whether its `&AsyncPgConnection` is in a transaction",
                fix = "take `&mut AsyncPgConnection`, or an `Arc<AsyncPgConnection>` that is never in a \
                       transaction. Or put `#[invalidates]` with the same targets on the function that commits. \
                       Until then, its targets are not cached for the `abandoned_write_timeout`"
            ),
        };
        report_finding(ProblemKind::UndecidedWrite, &place.to_string(), &finding);
    }
}

/// Reports a cached function that takes `&AsyncPgConnection`.
#[cold]
pub(in crate::codegen) fn report_pipelined_read(site: &'static CallSite) {
    let finding = finding!(
        "the `&AsyncPgConnection` of {site} may be in a transaction",
        fix = "take the pool, `&mut AsyncPgConnection`, or an `Arc<AsyncPgConnection>` that is never in a \
               transaction"
    );
    report_finding(ProblemKind::MayBeTransaction, site.name(), &finding);
}
