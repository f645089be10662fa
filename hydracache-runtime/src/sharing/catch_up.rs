//! How often a cache could not catch up.

use std::time::Duration;

use crate::base::platform::Instant;
use crate::base::sync::PlainMutex;
pub(crate) use crate::engine::Fallback;

/// After how many failures in a row operators are told.
const REPORT_AT: u64 = 10;

/// How long the health report shows the last of them. Calls may be too rare to show that an outage has ended.
const SHOWN_FOR: Duration = Duration::from_secs(10);

/// The calls of `catch_up` and `try_catch_up` that have needed their [`Fallback`].
#[derive(Debug, Default)]
pub(crate) struct CatchUpFailures(PlainMutex<State>);

#[derive(Debug, Default)]
struct State {
    total: u64,
    /// Since the last success. Overlapping calls count as one, or a short pause under load would be reported.
    in_a_row: u64,
    /// When `in_a_row` last grew.
    counted_at: Option<Instant>,
}

impl CatchUpFailures {
    pub(crate) fn succeeded(&self) {
        self.0.lock().in_a_row = 0;
    }

    /// Counts a call. Returns whether to log a warning, which is true once for each series of failures.
    pub(crate) fn failed(&self, began: Instant) -> bool {
        let mut state = self.0.lock();
        state.total += 1;
        if state.counted_at.is_some_and(|counted_at| began < counted_at) {
            return false;
        }
        state.counted_at = Some(Instant::now());
        state.in_a_row += 1;
        state.in_a_row == REPORT_AT
    }

    pub(crate) fn total(&self) -> u64 {
        self.0.lock().total
    }

    pub(crate) fn keeps_failing(&self) -> bool {
        let state = self.0.lock();
        state.in_a_row >= REPORT_AT && state.counted_at.is_some_and(|at| at.elapsed() < SHOWN_FOR)
    }
}
