//! [`Pinned`]: entries that stay readable after their eviction, because a running recursion needs them.
//!
//! An entry is pinned when it is stored, and unpinned by each write of its key. So invalidations reach it
//! like any other, and the stores need not know of it.

use std::collections::VecDeque;
// The model checker need not see this atomic, because the locks of keys order all that matters.
use std::sync::atomic::{AtomicU64, Ordering};

use hashbrown::HashTable;

use super::store::{Keyed, Visitor};
use crate::base::sync::{Arc, PlainMutex, shards};
use crate::entry::Entry;
use crate::key::{KeyRef, StoreKey};

const SHARDS: usize = shards(64);

/// A shard keeps room for this many entries.
const SPARE: usize = 16;

/// The pinned entries of one cache.
#[derive(Debug)]
pub(super) struct Pinned {
    shards: [PlainMutex<HashTable<Keyed>>; SHARDS],
    /// The bytes of all [`Pins`]. While this is 0, the shards are empty, and look-ups skip them.
    bytes: AtomicU64,
}

impl Pinned {
    pub(super) fn new() -> Self {
        Self { shards: [const { PlainMutex::new(HashTable::new()) }; SHARDS], bytes: AtomicU64::new(0) }
    }

    #[inline]
    pub(super) fn bytes(&self) -> u64 {
        self.bytes.load(Ordering::Acquire)
    }

    #[inline(never)]
    pub(super) fn get(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        let shard = self.shard(key.hash()).lock();
        let found = shard.find(key.hash(), |one| one.has(key))?;
        Some(Arc::clone(&found.entry))
    }

    #[inline(never)]
    pub(super) fn remove(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        self.take(key.hash(), |one| one.has(key))
    }

    /// Visits one shard. Returns `false` after the last one.
    pub(super) fn visit_step(&self, at: &mut usize, each: Visitor<'_>) -> bool {
        let Some(shard) = self.shards.get(*at) else { return false };
        // The visitor may remove entries, so it gets copies and runs without the lock.
        let all: Vec<_> = shard.lock().iter().cloned().collect();
        Keyed::visit_all(&all, each);
        *at += 1;
        true
    }

    /// Removes the entry that `is_it` accepts. A shard that has become mostly empty shrinks, so that a large
    /// recursion does not leave its memory behind.
    fn take(&self, hash: u64, is_it: impl Fn(&Keyed) -> bool) -> Option<Arc<Entry>> {
        let mut shard = self.shard(hash).lock();
        let (taken, _) = shard.find_entry(hash, is_it).ok()?.remove();
        let needed = shard.len().max(SPARE);
        if shard.capacity() > 8 * needed {
            shard.shrink_to(needed, Keyed::hash);
        }
        Some(taken.entry)
    }

    fn shard(&self, hash: u64) -> &PlainMutex<HashTable<Keyed>> {
        &self.shards[(hash >> 44) as usize % SHARDS]
    }
}

/// What one recursion has pinned. Dropping it unpins that, and may drop values.
pub(crate) struct Pins {
    table: Arc<Pinned>,
    /// The pins of this recursion, the oldest first.
    own: VecDeque<Pin>,
}

struct Pin {
    hash: u64,
    /// Tells the entry from a later one of its key.
    reading: u64,
    bytes: u64,
}

impl Pin {
    fn is_of(&self, one: &Keyed) -> bool {
        one.hash() == self.hash && one.entry.reading == self.reading
    }
}

impl Pins {
    pub(super) fn new(table: &Arc<Pinned>) -> Self {
        Self { table: Arc::clone(table), own: VecDeque::new() }
    }

    /// Pins an entry. Call it right after the entry was inserted, under the same lock of its key. Otherwise a
    /// write in between could not unpin it.
    pub(crate) fn add(&mut self, key: StoreKey, entry: &Arc<Entry>, bytes: u64) {
        let hash = key.hash_value();
        // A total of 0 promises empty shards. So each pin counts at least one byte, and is counted before it
        // enters its shard.
        let bytes = bytes.max(1);
        self.table.bytes.fetch_add(bytes, Ordering::AcqRel);
        self.own.push_back(Pin { hash, reading: entry.reading, bytes });
        self.table.shard(hash).lock().insert_unique(hash, Keyed::new(key, Arc::clone(entry)), Keyed::hash);
    }

    /// Unpins the oldest entries of this recursion while all recursions together have more than `limit`
    /// bytes. `unpinned` gets the entries, so that the caller can drop them without a lock.
    #[inline]
    pub(crate) fn trim(&mut self, limit: u64, mut unpinned: impl FnMut(Arc<Entry>)) {
        while self.table.bytes() > limit && !self.own.is_empty() {
            if let Some(entry) = self.unpin_oldest() {
                unpinned(entry);
            }
        }
    }

    /// Unpins the oldest entries until only the `latest` ones are left. Stops early at an entry that has had
    /// a hit, and then returns `true`.
    pub(crate) fn trim_unread(&mut self, latest: usize, mut unpinned: impl FnMut(Arc<Entry>)) -> bool {
        while self.own.len() > latest
            && let Some(oldest) = self.own.front()
        {
            let was_read = |one: &Keyed| oldest.is_of(one) && one.entry.hits() > 0;
            if self.table.shard(oldest.hash).lock().find(oldest.hash, was_read).is_some() {
                return true;
            }
            if let Some(entry) = self.unpin_oldest() {
                unpinned(entry);
            }
        }
        false
    }

    /// Gives up the oldest pin. Returns its entry, unless a write of the key has unpinned that already. The
    /// bytes of the pin are released in both cases.
    #[inline]
    fn unpin_oldest(&mut self) -> Option<Arc<Entry>> {
        let pin = self.own.pop_front()?;
        let entry = self.table.take(pin.hash, |one| pin.is_of(one));
        self.table.bytes.fetch_sub(pin.bytes, Ordering::AcqRel);
        entry
    }
}

impl Drop for Pins {
    fn drop(&mut self) {
        self.trim(0, drop);
    }
}
