//! What observers read: entries, their sizes, running loads, and the statistics.

use super::census::{Census, Counts, EntryState};
use crate::base::sync::{Arc, Ordering};
use crate::base::time::clock::Tick;
use crate::engine::Engine;
use crate::engine::new_entry::with_overhead;
use crate::entry::{Entry, Reach};
use crate::event::{CacheDiagnostics, CacheStats};
use crate::key::{KeyRef, StoreKey};
use crate::memory::store::Displaced;

/// A load that is running.
#[derive(Debug)]
pub(crate) struct RunningLoad {
    pub(crate) key: StoreKey,
    pub(crate) since: Tick,
    /// The number of callers that wait for it, without the one that runs it.
    pub(crate) waiting: usize,
    /// The caller that started it was cancelled.
    pub(crate) caller_left: bool,
}

/// Reads the state of a cache for its operators.
#[derive(Clone, Copy)]
pub(crate) struct Inspector<'a> {
    pub(in crate::engine) engine: &'a Engine,
}

impl Inspector<'_> {
    /// Calls `each` for every entry. O(entries).
    pub(crate) fn visit(self, mut each: impl FnMut(KeyRef<'_>, &Arc<Entry>, EntryState)) {
        let now = self.engine.now();
        self.engine.memory.visit(&mut |key, entry| each(key, entry, self.state_of(entry, now)));
    }

    pub(crate) fn state_of(self, entry: &Entry, now: Tick) -> EntryState {
        if self.engine.is_usable(entry, || now) {
            EntryState::Live
        } else if self.engine.is_kept(entry, now) {
            EntryState::Stale
        } else {
            EntryState::Dead
        }
    }

    /// The loads that new callers would join. Locks a part of the flight table at a time.
    pub(crate) fn running_loads(self) -> Vec<RunningLoad> {
        let mut loads = Vec::new();
        for shard in self.engine.flights.all() {
            for claim in shard.lock().current() {
                loads.push(RunningLoad {
                    key: claim.key.clone(),
                    since: claim.read_stamp.at,
                    waiting: claim.standing.known_flight().map_or(0, |flight| flight.waiting()),
                    caller_left: claim.cancellation().is_some_and(|cancellation| cancellation.caller_left),
                });
            }
        }
        loads
    }

    #[cfg(all(test, feature = "insight"))]
    pub(crate) fn events(&self) -> &crate::event::EventHub {
        &self.engine.events
    }

    /// The number of running loads without a caller.
    pub(crate) fn running_detached_loads(self) -> u64 {
        self.engine.flights.detached.0.load(Ordering::Relaxed)
    }

    /// The size of an entry in bytes. In a cache bounded by entries it is estimated by serializing the value,
    /// which runs user code. A `memory_only` value that cannot be encoded counts as empty.
    pub(crate) fn size_of(self, key: &str, entry: &Entry) -> u64 {
        if self.engine.entry_maker().is_in_bytes(key.into()) {
            return u64::from(entry.weight());
        }
        let value = entry.stored.weigh(Reach::ALL).unwrap_or(0);
        with_overhead(value as u64, key, &entry.tags, entry.dependencies())
    }

    /// Sums the counters of the direct calls, the functions and the queries of this cache.
    pub(crate) fn stats(self) -> CacheStats {
        // Some stores delay evictions until they are asked for them. Those must be counted first.
        let mut displaced = Displaced::default();
        self.engine.memory.common().collect(&mut displaced);
        self.engine.release(displaced);
        let mut stats = self.engine.tally.sum();
        stats.events_published = self.engine.events.events_published();
        stats.event_subscriber_lag = self.engine.events.subscriber_lag();
        let backlog = self.engine.backlog().unwrap_or_default();
        stats.distributed_invalidations_replaced = backlog.replaced;
        stats.unconfirmed_writes = backlog.unconfirmed;
        stats.catch_up_failures = backlog.catch_up_failures;
        stats
    }

    pub(crate) fn diagnostics(self) -> CacheDiagnostics {
        // The result is not needed. The call makes the store finish delayed evictions, so that the numbers
        // below describe the same moment.
        self.stats();
        let mut census = Census::default();
        self.visit(|_, entry, state| census.add(entry, state));
        self.diagnostics_with(census.counts())
    }

    /// The diagnostics with these counts, so that no entry is visited.
    pub(crate) fn diagnostics_with(self, Counts { live, stale, dead, tags }: Counts) -> CacheDiagnostics {
        let stats = self.stats();
        CacheDiagnostics {
            name: self.engine.config.name.clone(),
            estimated_entries: self.engine.memory.len() as u64,
            live_entries: live,
            stale_entries: stale,
            dead_entries: dead,
            weight: self.engine.memory.common().weight(),
            capacity: self.engine.config.capacity,
            tags,
            detached_loads: self.engine.flights.detached.0.load(Ordering::Relaxed),
            unpublished_invalidations: self.engine.backlog().unwrap_or_default().waiting,
            stats,
        }
    }
}
