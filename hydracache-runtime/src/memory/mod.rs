//! [`Memory`]: the entries of one cache. A store holds them, and thread-local caches index the hottest ones.

mod hot_cache;
mod insertions;
pub(crate) mod store;

use self::hot_cache::HotCaches;
use self::insertions::Insertions;
use crate::base::sync::Arc;
use crate::entry::Entry;
use crate::key::{KeyRef, StoreKey};
use crate::memory::store::{AnyStore, Displaced, Store};

pub(crate) use hot_cache::{HotEntry, HotSlot, KeySpace};
pub(crate) use insertions::InsertionCount;

/// A store with its thread-local caches. Write only through this type and under the key's lock.
#[derive(Debug)]
pub(crate) struct Memory {
    store: AnyStore,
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
        Self { store, hot_caches, insertions: Insertions::new() }
    }

    /// The store, for reading.
    #[inline]
    pub(crate) fn store(&self) -> &dyn Store {
        self.store.as_dyn()
    }

    /// See [`Store::get`].
    #[inline]
    pub(crate) fn get(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        match &self.store {
            AnyStore::Clock(store) => store.get(key),
            AnyStore::Other(store) => store.get(key),
        }
    }

    /// The entry of a key, if the store marks the entries that it removes. It does not count as a use.
    #[inline]
    pub(crate) fn peek_marking(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        if let AnyStore::Clock(store) = &self.store { store.peek(key) } else { None }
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
        self.store().insert(key, entry, displaced);
        self.insertions.record(hash);
        displaced.visit(|entry| self.hot_caches.release(entry));
    }

    /// Returns the entry that the key had. That may be the last reference.
    #[inline]
    pub(crate) fn remove(&self, key: KeyRef<'_>, displaced: &mut Displaced) -> Option<Arc<Entry>> {
        match &self.store {
            AnyStore::Clock(store) => store.take(key).inspect(|entry| self.hot_caches.release(entry)),
            AnyStore::Other(store) => {
                let there = store.peek(key);
                store.remove(key, displaced);
                there
            }
        }
    }
}
