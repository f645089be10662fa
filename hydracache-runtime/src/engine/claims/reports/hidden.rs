//! Finds functions whose calls are mostly hidden by running writes.

use super::LoadReporter;
use crate::engine::Claim;
use crate::event::{Count, Totals};
use crate::problem::ProblemKind;

impl LoadReporter<'_> {
    /// Counts a call that has missed, if it would have been a hit without the running writes.
    #[inline]
    pub(in crate::engine) fn count_if_hidden(self) {
        if self.claim.engine.hidings.is_worth_a_look() {
            self.count_hidden();
        }
    }

    #[cold]
    fn count_hidden(self) {
        let Claim { engine, key, .. } = self.claim;
        // A write that reads its own result back would load in any case.
        if self.claim.ancestry.is_in_write() {
            return;
        }
        let Some(entry) = engine.memory.peek(key.as_ref()) else { return };
        let Some(write) = engine.hidings.hiding_write(key.as_ref(), &entry) else { return };
        if !engine.is_usable_now(&entry) || self.claim.hidden_call().hidden_state().is_some() {
            return;
        }
        let counters = self.claim.counters_or_direct();
        let totals = || {
            let loads = counters.sum(Count::Miss);
            Totals { calls: loads + counters.sum(Count::Hit) + counters.sum(Count::Join), loads }
        };
        if let Some(percent) = counters.recorded_profile().hidden_calls.add(engine.now(), totals) {
            let why = format_args!(
                "writes such as the one at {} have hidden {percent} % of its calls",
                write.place
            );
            self.report_problem(ProblemKind::MostlyHidden, &why);
        }
    }
}
