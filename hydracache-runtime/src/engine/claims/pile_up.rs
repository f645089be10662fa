//! Reports that loads without callers pile up.
//!
//! Such loads may hold all connections of a pool. The cache cannot know whether the source has one, so it
//! cancels none of them. `schedule::lingers_at` says which loads count.
//!
//! Eight overdue loads of a function must still run 10 s after their callers gave up. That refers to the
//! function's lowest usual time, so a function that has become slow for good is listed too.

use std::task::Context;

use super::Claim;
use super::schedule::{self, LINGER};
use crate::base::sync::{Arc, Ordering};
use crate::base::time::clock::Tick;
use crate::base::time::sleep::Sleep;
use crate::problem::ProblemKind;
use crate::scheduler::LoadTimes;

/// From how many lingering loads a function is reported. They nearly fill a usual pool of ten connections.
const MANY: u64 = 8;

/// Counts a load whose caller has given up, from the time at which it lingers until this value is dropped.
pub(crate) struct Lingering {
    claim: Arc<Claim>,
    timer: Sleep,
    looks_at: Tick,
    is_counted: bool,
}

impl Lingering {
    /// Call it when the load has just lost its caller. `None` if it will never count.
    pub(crate) fn new(claim: &Arc<Claim>) -> Option<Self> {
        let least_usual = load_times(claim).least_usual()?;
        let looks_at = schedule::lingers_at(&claim.as_load(), least_usual, claim.engine.now())?;
        let timer = claim.engine.sleep_until(looks_at);
        Some(Self { claim: Arc::clone(claim), timer, looks_at, is_counted: false })
    }

    /// Call it after each pending poll of the loader. The report repeats, so that it is not withdrawn while
    /// the loads still run.
    pub(crate) fn poll(&mut self, context: &mut Context<'_>) {
        while self.timer.poll_until(self.looks_at, context).is_ready() {
            let new = u64::from(!self.is_counted);
            let count = load_times(&self.claim).lingering.fetch_add(new, Ordering::Relaxed) + new;
            self.is_counted = true;
            self.looks_at = self.claim.engine.now().plus(LINGER);
            if count >= MANY {
                let why = format_args!("{count} overdue loads still ran after their callers had given up");
                self.claim.reporter().report_problem(ProblemKind::PiledUpLoads, &why);
            }
        }
    }
}

impl Drop for Lingering {
    fn drop(&mut self) {
        load_times(&self.claim).lingering.fetch_sub(self.is_counted.into(), Ordering::Relaxed);
    }
}

fn load_times(claim: &Claim) -> &LoadTimes {
    claim.engine.tally.of(claim.counters.as_ref()).load_times()
}
