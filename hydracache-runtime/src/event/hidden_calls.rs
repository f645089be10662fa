//! [`HiddenCalls`]: whether running writes take most hits of a function.

use std::time::Duration;

use crate::base::sync::PlainMutex;
use crate::base::time::clock::{Tick, nanos};

/// The share is computed over this time, so that a single write does not decide it.
const PERIOD: u64 = nanos(Duration::from_secs(10));

/// This many loads end a period early: a recursion may cause them during one write.
const MANY_LOADS: u64 = 10_000;

/// The counters are summed at each such number of hidden calls. Fewer say too little.
const STEP: u64 = 100;

/// The counters of a function at some moment.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Totals {
    pub(crate) calls: u64,
    pub(crate) loads: u64,
}

#[derive(Debug)]
struct Period {
    began: Tick,
    before: Totals,
    hidden: u64,
}

#[derive(Debug, Default)]
pub(crate) struct HiddenCalls(PlainMutex<Option<Period>>);

impl HiddenCalls {
    /// Counts a hidden call. At the end of a period, returns the percentage of such calls if they were most.
    pub(crate) fn add(&self, now: Tick, totals: impl Fn() -> Totals) -> Option<u64> {
        let mut current = self.0.lock();
        let period = current.get_or_insert_with(|| Period { began: now, before: totals(), hidden: 0 });
        period.hidden += 1;
        if !period.hidden.is_multiple_of(STEP) {
            return None;
        }
        let Period { began, before, hidden } = *period;
        let Totals { calls, loads } = totals();
        if now.nanos_since(began) < PERIOD && loads.saturating_sub(before.loads) < MANY_LOADS {
            return None;
        }
        *current = None;
        let calls = calls.saturating_sub(before.calls).max(hidden);
        (2 * hidden > calls).then(|| 100 * hidden / calls)
    }
}
