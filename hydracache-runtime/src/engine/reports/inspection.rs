//! What observers read: entries, their sizes, and running loads.

use crate::base::sync::{Arc, Ordering};
use crate::base::time::clock::Tick;
use crate::engine::Engine;
use crate::entry::{Entry, Reach};
use crate::key::{KeyRef, StoreKey};

/// Whether a stored entry can still be returned.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum EntryState {
    /// Every read returns it.
    Live,
    /// Only calls that accept stale values return it.
    Stale,
    /// No call returns it. The sweeper removes it soon.
    Dead,
}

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

impl Engine {
    /// Calls `each` for every entry. O(entries).
    pub(crate) fn visit(&self, mut each: impl FnMut(KeyRef<'_>, &Arc<Entry>, EntryState)) {
        let now = self.now();
        self.memory.visit(&mut |key, entry| each(key, entry, self.state_of(entry, now)));
    }

    pub(crate) fn state_of(&self, entry: &Entry, now: Tick) -> EntryState {
        if self.is_usable(entry, || now) {
            EntryState::Live
        } else if self.is_kept(entry, now) {
            EntryState::Stale
        } else {
            EntryState::Dead
        }
    }

    /// The loads that new callers would join. Locks a part of the flight table at a time.
    pub(crate) fn running_loads(&self) -> Vec<RunningLoad> {
        let mut loads = Vec::new();
        for shard in self.flights.all() {
            for claim in shard.lock().current() {
                loads.push(RunningLoad {
                    key: claim.key.clone(),
                    since: claim.read_stamp.at,
                    waiting: claim.flight.get().map_or(0, |flight| flight.waiting()),
                    caller_left: claim.cancellation().is_some_and(|cancellation| cancellation.caller_left),
                });
            }
        }
        loads
    }

    /// The number of running loads without a caller.
    pub(crate) fn running_detached_loads(&self) -> u64 {
        self.flights.detached.0.load(Ordering::Relaxed)
    }

    /// The size of an entry in bytes. In a cache bounded by entries it is estimated by serializing the value,
    /// which runs user code. A `memory_only` value that cannot be encoded counts as empty.
    pub(crate) fn size_of(&self, key: &str, entry: &Entry) -> u64 {
        if self.is_in_bytes(key.into()) {
            return u64::from(entry.weight());
        }
        let value = entry.stored.weigh(Reach::ALL).unwrap_or(0);
        Self::with_overhead(value as u64, key, &entry.tags, entry.dependencies())
    }
}
