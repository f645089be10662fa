//! [`Memory`]: the entries of one cache. Stores hold them, and thread-local caches index the hottest ones.
//!
//! A look-up asks three places in this order, so that a hit in the first pays nothing for the others:
//!
//! 1. The *common store*, which has the capacity of the cache.
//! 2. The *partition* of the key, if its function has a size of its own.
//! 3. The entries that running recursions have *pinned*.
//!
//! A write clears its key in all of them. So a key never has two different entries.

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

/// Write only through this type and under the key's lock.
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
    /// `entries`: about how many the store holds, for the size of the thread-local caches.
    pub(crate) fn new(store: AnyStore, entries: u64) -> Self {
        let hot_caches = match store {
            AnyStore::Clock(_) => HotCaches::new(entries),
            AnyStore::Other(_) => HotCaches::none(),
        };
        let (sampler, partitions, pinned) = Default::default();
        Self { store, sampler, partitions, pinned, hot_caches, insertions: Insertions::new() }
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

    /// See [`Store::get`].
    #[inline]
    pub(crate) fn get(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        let common = match &self.store {
            AnyStore::Clock(store) => store.get(key),
            AnyStore::Other(store) => store.get(key),
        };
        common
            .or_else(|| self.peek_in_partition(key).inspect(|entry| entry.record_use()))
            .or_else(|| self.pinned()?.get(key))
    }

    /// See [`Store::peek`].
    pub(crate) fn peek(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        self.peek_in_stores(key).or_else(|| self.pinned()?.get(key))
    }

    /// The same without entries that were evicted and are still pinned.
    pub(crate) fn peek_in_stores(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        self.common().peek(key).or_else(|| self.peek_in_partition(key))
    }

    /// The entry of a key, if the stores mark the entries that they remove. It does not count as a use.
    #[inline]
    pub(crate) fn peek_marking(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        let AnyStore::Clock(store) = &self.store else { return None };
        store.peek(key).or_else(|| self.peek_in_partition(key))
    }

    #[inline]
    fn peek_in_partition(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        self.partitions.of(key.as_key())?.peek(key)
    }

    /// `None` while nothing is pinned.
    #[inline]
    fn pinned(&self) -> Option<&Arc<Pinned>> {
        self.pinned.get().filter(|pinned| pinned.bytes() > 0)
    }

    /// For a recursion that begins.
    pub(crate) fn new_pins(&self) -> Pins {
        Pins::new(self.pinned.get_or_init(|| Box::new(Arc::new(Pinned::new()))))
    }

    /// Lets the caller remove dead entries from the full store of a key. Call it without a lock.
    #[inline]
    pub(crate) fn reclaim(&self, key: KeyRef<'_>, checkpoint: u64, remove_if_dead: &dyn Fn(&Keyed) -> bool) {
        let (sampler, store) = match (self.partitions.of(key.as_key()), &self.store) {
            (Some(Partition { sampler, store, .. }), _) => (sampler, store),
            (None, AnyStore::Clock(store)) => (&self.sampler, store),
            (None, AnyStore::Other(_)) => return,
        };
        sampler.reclaim(store, checkpoint, remove_if_dead);
    }

    /// Call it before the look-up in the store.
    #[inline]
    pub(crate) fn count_insertions(&self, key: KeyRef<'_>) -> InsertionCount {
        self.insertions.count(key.hash())
    }

    /// Whether the key got no entry since. Call it under the lock of the key.
    #[inline]
    pub(crate) fn has_no_insertion_since(&self, key: KeyRef<'_>, count: InsertionCount) -> bool {
        self.insertions.are_still(key, count)
    }

    #[inline]
    pub(crate) fn insert(&self, key: StoreKey, entry: Arc<Entry>, displaced: &mut Displaced) {
        let hash = key.hash_value();
        // First, or the old entry would show again as soon as the new one is evicted.
        self.unpin(key.as_ref(), displaced);
        match self.partitions.of(key.as_key()) {
            None => self.common().insert(key, entry, displaced),
            Some(partition) => self.insert_in(partition, key, entry, displaced),
        }
        self.insertions.record(hash);
        displaced.visit(|entry| self.hot_caches.release(entry));
    }

    #[inline(never)]
    fn insert_in(&self, partition: &Partition, key: StoreKey, entry: Arc<Entry>, displaced: &mut Displaced) {
        // It was stored under its raw key before the first call of its function.
        if let Some(earlier) = self.common().peek(key.as_ref()) {
            self.common().remove(key.as_ref(), displaced);
            displaced.take(earlier);
        }
        partition.store.insert(key, entry, displaced);
    }

    /// The result is not the last reference.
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

    /// Returns the entry that the key had. That may be the last reference.
    #[inline]
    pub(crate) fn remove(&self, key: KeyRef<'_>, displaced: &mut Displaced) -> Option<Arc<Entry>> {
        let pinned = self.unpin(key, displaced);
        let common = match &self.store {
            AnyStore::Clock(store) => store.take(key),
            AnyStore::Other(store) => {
                let there = store.peek(key);
                store.remove(key, displaced);
                there
            }
        };
        let stored = common.or_else(|| self.partitions.of(key.as_key())?.store.take(key));
        if let Some(entry) = &stored {
            self.hot_caches.release(entry);
        }
        stored.or(pinned)
    }
}
