//! What the claims of a recursion share. `engine/nested_calls/states.rs` has the rules.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};

use foldhash::HashSet;

use crate::base::sync::{Arc, PlainMutex};
use crate::base::time::clock::Tick;
use crate::dependency::Dependencies;
use crate::entry::Entry;
use crate::key::tag::TagVersion;
use crate::memory::Pins;

pub(in crate::engine) type Recursions = crate::dependency::Recursions<KeptState, States>;

/// A state that no look-up will find.
#[derive(Clone)]
pub(in crate::engine) struct KeptState {
    pub(in crate::engine) entry: Arc<Entry>,
    pub(in crate::engine) expired: Option<Arc<Expired>>,
}

/// A state had expired at the end of its load. It is reused only while it is stored, so the sweeper spares it
/// until this is dropped.
pub(in crate::engine) struct Expired {
    entry: Arc<Entry>,
    /// The end of the load.
    pub(in crate::engine) arrived: Tick,
}

impl Expired {
    pub(in crate::engine) fn new(entry: &Arc<Entry>, arrived: Tick) -> Self {
        entry.set_spared(true);
        Self { entry: Arc::clone(entry), arrived }
    }
}

impl Drop for Expired {
    fn drop(&mut self) {
        self.entry.set_spared(false);
    }
}

/// What the loads of one function in one recursion share.
#[derive(Default)]
pub(in crate::engine) struct States {
    pub(in crate::engine) count: AtomicU64,
    /// In the unit of their limit.
    pub(in crate::engine) weight: AtomicU64,
    /// The bytes of the last value that was measured.
    pub(in crate::engine) value_bytes: AtomicU64,
    /// The nanoseconds of the longest load whose value had expired at its end.
    pub(in crate::engine) longest_load: AtomicU64,
    pub(in crate::engine) reuse: Reuse,
    pub(in crate::engine) pins: PlainMutex<Option<Pins>>,
    /// The recursion has ended. Its loads that have lost their caller may go on, but pin nothing.
    pub(in crate::engine) has_ended: AtomicBool,
    /// The version of all keys of the function, once the recursion is large.
    pub(in crate::engine) all_keys: OnceLock<Arc<TagVersion>>,
    /// The dependencies that most states share, once the recursion is large.
    pub(in crate::engine) usual: PlainMutex<Option<Arc<Dependencies>>>,
}

impl States {
    /// Ends the recursion, and lets the store evict the states that it has pinned.
    #[inline(never)]
    pub(in crate::engine) fn end(&self) {
        self.has_ended.store(true, Relaxed);
        let _dropped_after_the_lock = self.pins.lock().take();
    }
}

/// About as many keys as a recursion keeps of small states.
const MAX_REMEMBERED: usize = 3_000_000;

/// Finds out whether a recursion of large values needs any of them twice. A walk over a tree does not.
#[derive(Default)]
pub(in crate::engine) struct Reuse {
    has_large_values: AtomicBool,
    is_seen: AtomicBool,
    /// The hashes of the keys that were loaded while that was in doubt.
    loaded: PlainMutex<HashSet<u64>>,
}

impl Reuse {
    /// Whether the states are large, and none was needed twice so far.
    #[inline]
    pub(in crate::engine) fn is_in_doubt(&self) -> bool {
        self.has_large_values.load(Relaxed) && !self.is_seen.load(Relaxed)
    }

    pub(in crate::engine) fn record_large_value(&self) {
        self.has_large_values.store(true, Relaxed);
    }

    pub(in crate::engine) fn record_hit(&self) {
        self.is_seen.store(true, Relaxed);
    }

    /// Records the load of a key. A key that is loaded twice was needed twice, which counts like a hit.
    pub(in crate::engine) fn record_load(&self, key_hash: u64) {
        let mut loaded = self.loaded.lock();
        if loaded.len() == MAX_REMEMBERED {
            loaded.clear();
        }
        let is_new = loaded.insert(key_hash);
        if !is_new {
            self.record_hit();
        }
    }
}
