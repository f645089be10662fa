//! What a load tells the operators: its problems, and its share in the records of its function.
//!
//! | file | contains |
//! |---|---|
//! | `mod.rs` | the problems that a load reports, and those that it disproves |
//! | `outages.rs` | the log of an outage that stale values hide |
//! | `sharing_time.rs` | divides the time of a load into its loader, and its waits for other processes |
//! | `own_writes.rs` | loaders whose own writes keep their values out of the cache |
//! | `short_lives.rs` | values that rarely last, because of a deadline or a cache that their loader reads |
//! | `queries.rs` | loaders that cause many queries of one function |
//! | `hidden.rs` | calls that running writes hide |

mod hidden;
mod outages;
mod own_writes;
mod queries;
mod sharing_time;
mod short_lives;

use std::fmt::Display;
use std::sync::atomic::{AtomicU64, Ordering};

use super::Claim;
use crate::base::sync::PlainMutex;
use crate::problem::{Case, ProblemKind};

/// What few loads must remember for their reports.
#[derive(Default)]
pub(super) struct Notes {
    /// How many nanoseconds it and its nested calls have waited for other processes, if the cache is
    /// observed.
    sharing: AtomicU64,
    /// The end of the latest such wait, since the read stamp.
    sharing_until: AtomicU64,
    /// How many callers run the function because they could not get an error, if they are many.
    callers_without_error: AtomicU64,
    /// How many queries of each function the loader has caused, while the cache is observed.
    inner_queries: PlainMutex<Vec<(usize, u32)>>,
    /// The hashes of the first tags that the loader has invalidated in its own cache.
    written_tags: PlainMutex<Vec<u64>>,
}

/// Reports what happens to one load.
#[derive(Clone, Copy)]
pub(crate) struct LoadReporter<'a> {
    pub(in crate::engine) claim: &'a Claim,
}

impl LoadReporter<'_> {
    /// See `Reporter::report_problem`.
    pub(crate) fn report_problem(self, kind: ProblemKind, why: &dyn Display) {
        let began = self.claim.timer().called_at();
        // One key may always be too slow for its callers, while the others load.
        let key = (kind == ProblemKind::LostLoad).then(|| self.claim.key.hash_value());
        self.claim.engine.reporter().report_case(
            Case { kind, key, began },
            self.claim.counters.as_ref(),
            self.claim.tags.namespace_name(),
            why,
        );
    }

    /// Counts a load that is cancelled with its caller.
    pub(crate) fn report_lost_load(self) {
        if !std::thread::panicking() {
            self.report_problem(
                ProblemKind::LostLoad,
                &"its loads keep ending because their callers give up",
            );
        }
    }

    /// Records that this call is one of many `callers` that could not get the error of a load.
    pub(crate) fn record_unshared_error(self, callers: u64) {
        self.claim.rare_or_new().notes.callers_without_error.store(callers, Ordering::Relaxed);
    }

    /// Reports that many callers ask a failing source. Call it at a second failure: one may be chance.
    pub(crate) fn report_unshared_error(self) {
        let callers =
            self.claim.rare().map_or(0, |rare| rare.notes.callers_without_error.load(Ordering::Relaxed));
        if callers > 0 {
            let why = format_args!("{callers} callers have waited in vain for a load");
            self.report_problem(ProblemKind::UnsharedError, &why);
        }
    }

    /// Records that this load has returned an error, and so was not lost.
    pub(crate) fn record_not_lost(self) {
        let counters = self.claim.counters_or_direct();
        if counters.incidents.is_any_open() {
            counters.incidents.forget(self.claim.key.hash_value());
        }
    }

    /// Records that this load has returned a value.
    #[inline]
    pub(crate) fn record_health(self) {
        let counters = self.claim.counters_or_direct();
        if counters.incidents.is_any_open() {
            counters.incidents.recover(
                Some(self.claim.key.hash_value()),
                self.claim.read_stamp.at,
                &counters.recorded_profile().problems,
            );
        }
    }
}
