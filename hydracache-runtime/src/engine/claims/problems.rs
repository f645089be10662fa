//! The problems that a load reports, and those that it disproves.

use std::fmt::Display;
use std::sync::atomic::Ordering::Relaxed;

use super::claim::Claim;
use crate::problem::ProblemKind;

impl Claim {
    /// See [`Engine::report_problem`](crate::engine::Engine::report_problem).
    pub(crate) fn report_problem(&self, kind: ProblemKind, why: &dyn Display) {
        let waited = self.rare().map_or(0, |rare| rare.waited_in_line.load(Relaxed));
        let began = self.read_stamp.at.minus(waited);
        self.engine.report_problem_since(
            began,
            self.counters.as_ref(),
            self.tags.namespace_name(),
            kind,
            why,
        );
    }

    /// Records that this load has returned a value.
    #[inline]
    pub(crate) fn record_health(&self) {
        let counters = self.counters.as_ref().unwrap_or(&self.engine.tally.direct);
        if counters.incidents.is_any_open() {
            counters.incidents.recover(self.read_stamp.at, &counters.recorded_profile().problems);
        }
    }
}
