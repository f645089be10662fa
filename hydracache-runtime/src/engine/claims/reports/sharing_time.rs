//! Divides the time of a load, for the reports: its loader, and its waits for other processes.
//!
//! A hit avoids only the loader. The program without a cache would not wait for a second tier at all.

use std::sync::atomic::Ordering;

use super::LoadReporter;

/// How many loads around a look-up learn of it. Otherwise a deep recursion would take quadratic time.
const MAX_OUTER_LOADS: usize = 16;

impl LoadReporter<'_> {
    /// Records the time of the load for the reports. Each key of a query has its share of it.
    #[inline]
    pub(crate) fn record_time(self, nanos: u64, is_awaited: bool) {
        if self.claim.engine.reporter().observer().is_some() {
            let share = self.time_in_loader(nanos) / u64::from(self.claim.loader.share());
            self.claim.engine.reporter().record_load(self.claim.counters.as_ref(), share, is_awaited);
        }
    }

    /// Records that the load has waited for other processes until now. One wait has served this many `keys`.
    /// `is_awaited`: the load began for a caller.
    pub(crate) fn record_sharing(self, keys: usize, is_awaited: bool) {
        if self.claim.engine.reporter().observer().is_none() {
            return;
        }
        // Without a limit, the wait counts from the end of the previous one, or from the start of the load.
        let waited = self.add_sharing(u64::MAX);
        // A load in the background delays neither the program nor the loads around its former caller.
        if is_awaited && self.claim.cancellation().is_none() {
            self.claim.engine.tally.profile(self.claim.counters.as_ref()).add_sharing(waited / keys as u64);
            for outer in
                std::iter::successors(self.claim.parent(), |claim| claim.parent()).take(MAX_OUTER_LOADS)
            {
                outer.reporter().add_sharing(waited);
            }
        }
    }

    /// Records that another process has spared a caller the loader.
    pub(crate) fn record_shared_value(self) {
        if self.claim.engine.reporter().observer().is_some() {
            self.claim
                .engine
                .tally
                .profile(self.claim.counters.as_ref())
                .shared_values
                .fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Adds a wait of at most `nanos` that ends now. Returns the part of it that overlaps no earlier wait.
    /// Only that part counts, because nested calls may wait at the same time.
    fn add_sharing(self, nanos: u64) -> u64 {
        let notes = &self.claim.rare_or_new().notes;
        let now = self.claim.engine.now().nanos_since(self.claim.read_stamp.at);
        let end_of_previous = notes.sharing_until.fetch_max(now, Ordering::Relaxed);
        let new = nanos.min(now.saturating_sub(end_of_previous));
        notes.sharing.fetch_add(new, Ordering::Relaxed);
        new
    }

    /// The time of the loader in a load that `took` this many nanoseconds.
    fn time_in_loader(self, took: u64) -> u64 {
        took.saturating_sub(self.claim.rare().map_or(0, |rare| rare.notes.sharing.load(Ordering::Relaxed)))
    }
}
