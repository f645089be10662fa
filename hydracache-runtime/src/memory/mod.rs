//! [`Memory`]: the entries of one cache. Stores hold them, and thread-local caches index the hottest ones.
//!
//! A look-up asks three places in this order, so that a hit in the first pays nothing for the others:
//!
//! 1. The *common store*, which has the capacity of the cache.
//! 2. The *partition* of the key, if its function has a size of its own.
//! 3. The entries that running recursions have *pinned*.
//!
//! A write clears its key in all of them. So a key never has two different entries.
//!
//! Besides its entries, the default store needs an index of 4 to 544 KiB for each reading thread. In a large
//! cache, these take up to 34 bytes per entry of capacity, or four times that with more threads than cores. A
//! full store also remembers evicted keys: 16 bytes per entry, or in a small shard 64 bytes per entry, up to
//! 16 KiB.

mod hot_cache;
mod insertions;
mod partitions;
mod pinned;
mod sampling;
pub(crate) mod store;
mod visit;

use once_cell::race::OnceBox;

use self::hot_cache::HotCaches;
use self::insertions::Insertions;
use self::partitions::{Partition, Partitions};
use self::pinned::Pinned;
use self::sampling::Sampler;
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::Arc;
use crate::entry::Entry;
use crate::key::{KeyRef, StoreKey};
use crate::memory::store::{AnyStore, Displaced, Keyed, Store};

pub(crate) use hot_cache::{HotEntry, HotSlot, KeySpace};
pub(crate) use insertions::InsertionCount;
pub use partitions::Size;
pub(crate) use pinned::Pins;
pub(crate) use visit::Cursor;

/// The entries of one cache. Write them only through this type, and under the lock of their key.
#[derive(Debug)]
pub(crate) struct Memory {
    store: AnyStore,
    sampler: Sampler,
    pub(crate) partitions: Partitions,
    pinned: OnceBox<Arc<Pinned>>,
    pub(crate) hot_caches: HotCaches,
    insertions: Insertions,
}

impl Memory {
    /// `entries` estimates how many entries the store holds. The size of the thread-local caches follows from
    /// it.
    pub(crate) fn new(store: AnyStore, entries: u64) -> Self {
        let hot_caches = match store {
            AnyStore::Clock(_) => HotCaches::new(entries),
            // Other stores do not mark the entries that they remove, so a slot would go on returning them.
            AnyStore::Other(_) => HotCaches::none(),
        };
        Self {
            store,
            sampler: Sampler::default(),
            partitions: Partitions::default(),
            pinned: OnceBox::new(),
            hot_caches,
            insertions: Insertions::new(),
        }
    }

    /// The common store, for its figures. It does not have all entries.
    #[inline]
    pub(crate) fn common(&self) -> &dyn Store {
        self.store.as_dyn()
    }

    /// The number of entries in all stores.
    pub(crate) fn len(&self) -> usize {
        self.common().len() + self.partitions.all().map(|partition| partition.store.len()).sum::<usize>()
    }

    /// The entry of a key, wherever it is. The look-up counts as a use, see [`Store::get`].
    #[inline]
    pub(crate) fn get(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        // The arms look alike, but the first is a direct call that can be inlined.
        let common = match &self.store {
            AnyStore::Clock(store) => store.get(key),
            AnyStore::Other(store) => store.get(key),
        };
        if common.is_some() {
            return common;
        }
        if let Some(entry) = self.peek_in_partition(key) {
            entry.record_use();
            return Some(entry);
        }
        self.pinned()?.get(key)
    }

    /// The entry of a key, wherever it is. The look-up does not count as a use, see [`Store::peek`].
    pub(crate) fn peek(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        self.peek_in_stores(key).or_else(|| self.pinned()?.get(key))
    }

    /// Like [`peek`](Self::peek), but does not find entries that were evicted and are still pinned.
    pub(crate) fn peek_in_stores(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        self.common().peek(key).or_else(|| self.peek_in_partition(key))
    }

    /// Like [`peek_in_stores`](Self::peek_in_stores), for a thread-local hit. Such a hit relies on the mark
    /// of a removed entry, so this finds nothing in a cache whose store sets no marks.
    #[inline]
    pub(crate) fn peek_marking(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        let AnyStore::Clock(store) = &self.store else { return None };
        store.peek(key).or_else(|| self.peek_in_partition(key))
    }

    /// Whether an entry that a look-up has found is known to be still stored, without another look-up.
    #[inline]
    pub(crate) fn surely_has(&self, entry: &Entry) -> bool {
        matches!(self.store, AnyStore::Clock(_)) && !entry.holders.is_removed()
    }

    #[inline]
    fn peek_in_partition(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        self.partitions.of(key.as_key())?.peek(key)
    }

    /// The pinned entries. `None` while there are none, so that a look-up or a write then takes no lock for
    /// them.
    #[inline]
    fn pinned(&self) -> Option<&Arc<Pinned>> {
        self.pinned.get().filter(|pinned| pinned.bytes() > 0)
    }

    /// An empty list of pins, for a recursion that begins. The first one creates the table that all share.
    pub(crate) fn new_pins(&self) -> Pins {
        Pins::new(self.pinned.get_or_init(|| Box::new(Arc::new(Pinned::new()))))
    }

    /// Shows `remove_if_dead` a sample of the full store that `key` belongs to. Only the default store can be
    /// sampled. Call it without a lock, because a removal takes the lock of its key.
    #[inline]
    pub(crate) fn reclaim(&self, key: KeyRef<'_>, checkpoint: u64, remove_if_dead: &dyn Fn(&Keyed) -> bool) {
        let (sampler, store) = match (self.partitions.of(key.as_key()), &self.store) {
            (Some(Partition { sampler, store, .. }), _) => (sampler, store),
            (None, AnyStore::Clock(store)) => (&self.sampler, store),
            (None, AnyStore::Other(_)) => return,
        };
        sampler.reclaim(store, checkpoint, remove_if_dead);
    }

    /// The count for [`has_no_insertion_since`](Self::has_no_insertion_since). Call it before the look-up in
    /// the store, or an insertion between the two would go unnoticed.
    #[inline]
    pub(crate) fn count_insertions(&self, key: KeyRef<'_>) -> InsertionCount {
        self.insertions.count(key.hash())
    }

    /// Whether the key has certainly got no entry since `count` was read. Call it under the lock of the key.
    #[inline]
    pub(crate) fn has_no_insertion_since(&self, key: KeyRef<'_>, count: InsertionCount) -> bool {
        self.insertions.are_still(key, count)
    }

    /// Stores an entry in the partition of its key, or else in the common store.
    #[inline]
    pub(crate) fn insert(&self, key: StoreKey, entry: Arc<Entry>, displaced: &mut Displaced) {
        let hash = key.hash_value();
        // An old entry that stayed pinned would show again as soon as the new one is evicted.
        self.unpin(key.as_ref(), displaced);
        match self.partitions.of(key.as_key()) {
            None => self.common().insert(key, entry, displaced),
            Some(partition) => self.insert_in(partition, key, entry, displaced),
        }
        // The count changes last, so a reader that sees the new count also finds the entry.
        self.insertions.record(hash);
        // Otherwise the table of an idle thread would keep replaced and evicted values alive.
        displaced.visit(|entry| self.hot_caches.release(entry));
    }

    #[inline(never)]
    fn insert_in(&self, partition: &Partition, key: StoreKey, entry: Arc<Entry>, displaced: &mut Displaced) {
        // The common store has the key if a value was stored under the raw key before the first call of the
        // function. A look-up asks that store first, so the earlier entry would hide the new one.
        if let Some(earlier) = self.common().peek(key.as_ref()) {
            self.common().remove(key.as_ref(), displaced);
            displaced.take(earlier);
        }
        partition.store.insert(key, entry, displaced);
    }

    /// Unpins the entry of a key, and returns it. `displaced` gets a reference too, so the caller may drop
    /// the result under a lock.
    #[allow(clippy::inline_always, reason = "without a recursion, only a test remains")]
    #[inline(always)]
    fn unpin(&self, key: KeyRef<'_>, displaced: &mut Displaced) -> Option<Arc<Entry>> {
        if planted(PlantedBug::WriteLeavesPinned) {
            return None;
        }
        let entry = self.pinned()?.remove(key)?;
        displaced.take(Arc::clone(&entry));
        Some(entry)
    }

    /// Removes a key everywhere, and returns the entry that it had. The result may be the last reference, so
    /// drop it without a lock.
    #[inline]
    pub(crate) fn remove(&self, key: KeyRef<'_>, displaced: &mut Displaced) -> Option<Arc<Entry>> {
        let pinned = self.unpin(key, displaced);
        let common = match &self.store {
            AnyStore::Clock(store) => store.take(key),
            AnyStore::Other(store) => {
                // `Store::remove` does not return the entry.
                let entry = store.peek(key);
                store.remove(key, displaced);
                entry
            }
        };
        let stored = match common {
            Some(entry) => Some(entry),
            None => self.partitions.of(key.as_key()).and_then(|partition| partition.store.take(key)),
        };
        if let Some(entry) = &stored {
            self.hot_caches.release(entry);
        }
        stored.or(pinned)
    }
}
