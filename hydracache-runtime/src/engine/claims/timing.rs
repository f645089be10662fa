//! Divides the time of a load, for the reports: its loader, and its waits for other processes.
//!
//! A hit avoids only the loader. The program without a cache would not wait for a second tier at all.

use std::sync::atomic::Ordering;

use crate::engine::Claim;

/// How many loads around a look-up learn of it. Otherwise a deep recursion would take quadratic time.
const MAX_OUTER_LOADS: usize = 16;

impl Claim {
    /// Records that the load has waited for other processes until now. One wait has served this many `keys`.
    /// `is_awaited`: the load began for a caller.
    pub(crate) fn record_sharing(&self, keys: usize, is_awaited: bool) {
        if self.engine.observer().is_none() {
            return;
        }
        // Without a limit, the wait counts from the end of the previous one, or from the start of the load.
        let waited = self.add_sharing(u64::MAX);
        // A load in the background delays neither the program nor the loads around its former caller.
        if is_awaited && self.cancellation().is_none() {
            self.engine.profile(self.counters.as_ref()).add_sharing(waited / keys as u64);
            for outer in std::iter::successors(self.parent(), |claim| claim.parent()).take(MAX_OUTER_LOADS) {
                outer.add_sharing(waited);
            }
        }
    }

    /// Records that another process has spared a caller the loader.
    pub(crate) fn record_shared_value(&self) {
        if self.engine.observer().is_some() {
            self.engine.profile(self.counters.as_ref()).shared_values.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Adds a wait of at most `nanos` that ends now. Returns the part of it that overlaps no earlier wait.
    /// Only that part counts, because nested calls may wait at the same time.
    fn add_sharing(&self, nanos: u64) -> u64 {
        let rare = self.rare_or_new();
        let now = self.engine.now().nanos_since(self.read_stamp.at);
        let end_of_previous = rare.sharing_until.fetch_max(now, Ordering::Relaxed);
        let new = nanos.min(now.saturating_sub(end_of_previous));
        rare.sharing.fetch_add(new, Ordering::Relaxed);
        new
    }

    /// The time of the loader in a load that `took` this many nanoseconds.
    pub(in crate::engine) fn time_in_loader(&self, took: u64) -> u64 {
        took.saturating_sub(self.rare().map_or(0, |rare| rare.sharing.load(Ordering::Relaxed)))
    }
}
