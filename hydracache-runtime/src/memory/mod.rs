//! [`Memory`]: the entries of one cache. A store holds them, and thread-local caches hold the hottest ones.

mod hot_cache;
pub(crate) mod store;

use self::hot_cache::{Changing, KeyVersions, Room};
use crate::entry::Entry;
use crate::key::{KeyRef, StoreKey};
use crate::memory::store::{Displaced, Store};
use crate::sync::{Arc, Ordering};

pub(crate) use hot_cache::{
    FoundInHotCache, HiddenHotCache, HotCache, KeySpace, Quota, ThisThread, VersionSnapshot,
    clear_hot_caches, is_offer_due,
};

/// A store with its thread-local caches. Write only through this type and under the key's lock, so that they
/// notice.
#[derive(Debug)]
pub(crate) struct Memory {
    store: Arc<dyn Store>,
    versions: KeyVersions,
    rooms: [Room; 2],
    /// The thread-local key space of the manual API.
    pub(crate) texts: KeySpace,
}

impl Memory {
    /// `needs_each_read`: manual calls always ask the store, for example because it counts how often a key
    /// is read.
    pub(crate) fn new(store: Arc<dyn Store>, capacity: u64, in_bytes: bool, needs_each_read: bool) -> Self {
        let texts = if needs_each_read { KeySpace::NONE } else { KeySpace::new() };
        Self {
            rooms: Room::of_cache(&*store, capacity, in_bytes),
            store,
            versions: KeyVersions::new(),
            texts,
        }
    }

    /// The store, for reading.
    #[inline]
    pub(crate) fn store(&self) -> &dyn Store {
        &*self.store
    }

    /// Reads the version of a key. Call it before the store lookup.
    #[inline]
    pub(crate) fn snapshot_version(&self, key: KeyRef<'_>) -> VersionSnapshot {
        self.versions.snapshot(key)
    }

    /// Whether the key was not written since. Call it under the lock of the key.
    #[inline]
    pub(crate) fn is_unchanged(&self, snapshot: VersionSnapshot) -> bool {
        self.versions.is_unchanged(snapshot)
    }

    #[inline]
    pub(crate) fn insert(&self, key: StoreKey, entry: Arc<Entry>, displaced: &mut Displaced) {
        let _changing = self.changing(key.as_ref());
        self.store.insert(key, entry, displaced);
        for (key, _) in
            displaced.evicted_entries().iter().filter(|(_, entry)| entry.is_in_hot_cache_by_text())
        {
            self.versions.change(key.as_ref());
        }
    }

    /// Call it also if the store has no entry: a thread-local cache may have one that was evicted.
    pub(crate) fn remove(&self, key: KeyRef<'_>, displaced: &mut Displaced) {
        let _changing = self.changing(key);
        self.store.remove(key, displaced);
    }

    /// Call it before the entry of `key` is changed. Drop the result afterwards.
    #[inline]
    pub(crate) fn changing(&self, key: KeyRef<'_>) -> Changing<'_> {
        self.versions.changing(key)
    }

    /// Sends one in this many hits to the store, where the audit sees it.
    pub(crate) fn audit(&self, one_in: u32) {
        self.rooms.iter().for_each(|room| room.audited.store(one_in, Ordering::Relaxed));
        self.void_hot_caches();
    }

    /// Makes each later call ask the store, until it has found its entry there.
    ///
    /// Call it after entries of unknown keys were removed, or something was switched on that thread-local
    /// hits do not check.
    pub(crate) fn void_hot_caches(&self) {
        self.versions.change_all();
    }
}

impl Drop for Memory {
    fn drop(&mut self) {
        clear_hot_caches();
    }
}
