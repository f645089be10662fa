//! The problems that a load reports, and those that it disproves.

use std::fmt::Display;
use std::sync::atomic::Ordering::Relaxed;

use super::claim::Claim;
use crate::problem::{Case, ProblemKind};

impl Claim {
    /// See [`Engine::report_problem`](crate::engine::Engine::report_problem).
    pub(crate) fn report_problem(&self, kind: ProblemKind, why: &dyn Display) {
        let waited = self.rare().map_or(0, |rare| rare.waited_in_line.load(Relaxed));
        let began = self.read_stamp.at.minus(waited);
        // One key may always be too slow for its callers, while the others load.
        let key = (kind == ProblemKind::LostLoad).then(|| self.key.hash_value());
        self.engine.report_case(
            Case { kind, key, began },
            self.counters.as_ref(),
            self.tags.namespace_name(),
            why,
        );
    }

    /// Counts a load that is cancelled with its caller.
    pub(crate) fn report_lost_load(&self) {
        if !std::thread::panicking() {
            self.report_problem(
                ProblemKind::LostLoad,
                &"its loads keep ending because their callers give up",
            );
        }
    }

    /// Records that this load has returned an error, and so was not lost.
    pub(crate) fn record_not_lost(&self) {
        let counters = self.counters_or_direct();
        if counters.incidents.is_any_open() {
            counters.incidents.forget(self.key.hash_value());
        }
    }

    /// Records that this load has returned a value.
    #[inline]
    pub(crate) fn record_health(&self) {
        let counters = self.counters_or_direct();
        if counters.incidents.is_any_open() {
            counters.incidents.recover(
                Some(self.key.hash_value()),
                self.read_stamp.at,
                &counters.recorded_profile().problems,
            );
        }
    }
}
