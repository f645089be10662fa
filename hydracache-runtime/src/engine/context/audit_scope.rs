//! The calls inside one check of the audit. Checking them too finds the innermost function that is outdated.

use std::collections::HashMap;
use std::collections::hash_map::Entry::{Occupied, Vacant};
use std::sync::atomic::{AtomicU32, Ordering};

use crate::base::sync::{Arc, PlainMutex};
use crate::entry::{Entry, StoredBy};
use crate::key::{KeyRef, StoreKey};

/// Why the code in a scope runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// An ordinary load in a test.
    Load,
    /// A call in a dry run. It would run without the cache too.
    DryRun,
    /// The check of a hit.
    Check,
    /// A call that a test repeats after a write.
    Replay,
    /// A replay on another thread, which only counts differences.
    Trial,
}

#[derive(Debug)]
pub(crate) struct AuditScope {
    pub(crate) purpose: Purpose,
    seen: Arc<Seen>,
}

#[derive(Debug, Default)]
struct Seen {
    /// The keys by their hash, each with the number of the load of its value. A key is checked only once for
    /// the outermost call, or a recursion would take quadratic time.
    keys: PlainMutex<HashMap<u64, (StoreKey, u64)>>,
    differences: AtomicU32,
}

impl AuditScope {
    pub(crate) fn new(purpose: Purpose) -> Arc<Self> {
        Arc::new(Self { purpose, seen: Arc::default() })
    }

    /// The scope of a check inside `outer`. Nested scopes share the keys that they have seen.
    pub(crate) fn within(outer: Option<Arc<Self>>, purpose: Purpose) -> Arc<Self> {
        match outer {
            // Whatever runs inside code that only the audit wants has the purpose of that code.
            Some(outer) if outer.is_extra() => outer,
            Some(outer) => Arc::new(Self { purpose, seen: Arc::clone(&outer.seen) }),
            None => Self::new(purpose),
        }
    }

    /// Whether the code runs only because of the audit.
    pub(crate) fn is_extra(&self) -> bool {
        !matches!(self.purpose, Purpose::Load | Purpose::DryRun)
    }

    /// Whether no caller has asked for the hits in this scope.
    pub(crate) fn is_replay(&self) -> bool {
        matches!(self.purpose, Purpose::Replay | Purpose::Trial)
    }

    /// The number of the load of an entry.
    ///
    /// A refresh counts as the latest load. Its own number would mislead: it may have begun before a load
    /// that still read the value which it has replaced.
    pub(crate) fn load_of(entry: &Entry) -> u64 {
        if entry.stored_by() == StoredBy::Refresh { u64::MAX } else { entry.reading }
    }

    /// Records that a call has got the value of this load. Returns whether the key is new here.
    pub(crate) fn see(&self, key: KeyRef<'_>, load: u64) -> bool {
        match self.seen.keys.lock().entry(key.hash()) {
            Occupied(mut known) => {
                known.get_mut().1 = load;
                false
            }
            Vacant(new) => {
                new.insert((key.to_owned(), load));
                true
            }
        }
    }

    /// The keys whose values are of the load `first` or of a later one.
    pub(crate) fn loaded_since(&self, first: u64) -> Vec<StoreKey> {
        let keys = self.seen.keys.lock();
        keys.values().filter(|(_, load)| *load >= first).map(|(key, _)| key.clone()).collect()
    }

    pub(crate) fn differences(&self) -> u32 {
        self.seen.differences.load(Ordering::Relaxed)
    }

    pub(crate) fn record_difference(&self) {
        self.seen.differences.fetch_add(1, Ordering::Relaxed);
    }
}
