//! Reports of writes that hide too long, or too often.

use std::time::Duration;

use crate::base::time::clock::nanos;
use crate::engine::{Claim, Engine};
use crate::event::{Count, Totals};
use crate::problem::ProblemKind;

/// A write that hides for longer is reported.
const LONG_WRITE: Duration = Duration::from_secs(10);

impl Engine {
    /// The sweeper calls it.
    pub(in crate::engine) fn report_long_writes(&self) {
        for hider in self.hiders().iter().filter(|hider| hider.is_reported_here) {
            if self.now() > hider.write.since.plus(nanos(LONG_WRITE)) {
                let place = hider.write.place;
                let why = format_args!("the write at {place} has run for over {LONG_WRITE:?}");
                self.report_problem(None, &place.to_string(), ProblemKind::LongWrite, &why);
            }
        }
    }
}

impl Claim {
    /// Counts a call that has missed, if it would have been a hit without the running writes.
    #[inline]
    pub(in crate::engine) fn count_if_hidden(&self) {
        if self.engine.windows.is_worth_a_look() {
            self.count_hidden();
        }
    }

    #[cold]
    fn count_hidden(&self) {
        let Self { engine, key, .. } = self;
        // A write that reads its own result back would load in any case.
        if self.is_in_write() {
            return;
        }
        let Some(entry) = engine.memory.peek(key.as_ref()) else { return };
        let Some(write) = engine.hiding_write(key.as_ref(), &entry) else { return };
        if !engine.is_usable_now(&entry) || self.hidden_state().is_some() {
            return;
        }
        let counters = self.counters_or_direct();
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
