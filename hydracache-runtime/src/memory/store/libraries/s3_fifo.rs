//! The store for [`Eviction::S3Fifo`](crate::Eviction::S3Fifo), based on quick_cache.
//!
//! The store is divided into shards, each with its part of the capacity. Large entries would fill the shards
//! unevenly. So a store in bytes has several shards only if `max_entry_bytes` rules such entries out.

use std::fmt;
use std::sync::Arc;

use quick_cache::sync::Cache;
use quick_cache::{Lifecycle, OptionsBuilder, Weighter};

use super::KeyHash;
use crate::entry::Entry;
use crate::key::{KeyRef, StoreKey};
use crate::memory::store::{Capacity, Displaced, Store};

/// The part of a shard for frequently used ("hot") entries. It also limits the size of one entry.
const HOT_SHARE: f64 = 0.97;

/// A shard has room for this many of the largest entries.
const PER_SHARD: u64 = 1_024;

pub(crate) struct S3FifoStore {
    cache: Cache<StoreKey, Arc<Entry>, ByWeight, KeyHash, CollectEvicted>,
    max_entry_weight: u64,
}

impl S3FifoStore {
    pub(crate) fn new(capacity: Capacity) -> Self {
        let mut options = OptionsBuilder::new();
        options
            .weight_capacity(capacity.weight)
            .estimated_items_capacity(capacity.estimated_entries)
            .hot_allocation(HOT_SHARE);
        if let Some(shards) = shards(capacity) {
            options.shards(usize::try_from(shards).unwrap_or(1));
        }
        let options = options.build().expect("capacity and estimate are always given");
        let cache = Cache::with_options(options, ByWeight, KeyHash, CollectEvicted);
        // 4 % below the size of a shard: the hot part is 97 % of it, and quick_cache computes that in
        // floating point.
        let max_entry_weight = (cache.shard_capacity() - cache.shard_capacity() / 25).max(1);
        Self { cache, max_entry_weight }
    }
}

/// The number of shards, unless `quick_cache` may choose it by the number of cores. An entry must fit into
/// one shard.
fn shards(capacity: Capacity) -> Option<u64> {
    let largest = capacity.min_entry_weight;
    if capacity.in_bytes || largest <= 1 {
        return capacity.shards_for_bytes(largest.saturating_mul(PER_SHARD));
    }
    // A tenth is spare, because only the hot part of a shard takes such an entry.
    let most = capacity.weight / (largest + largest / 10);
    Some(1 << most.max(1).ilog2())
}

impl fmt::Debug for S3FifoStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("S3FifoStore").field("capacity", &self.cache.capacity()).finish_non_exhaustive()
    }
}

impl Store for S3FifoStore {
    #[inline]
    fn get(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        self.cache.get(&key)
    }

    fn peek(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        self.cache.peek(&key)
    }

    fn insert(&self, key: StoreKey, entry: Arc<Entry>, displaced: &mut Displaced) {
        // quick_cache reports a replaced entry as evicted. Compare with the previous entry to tell the two
        // apart.
        let replaced = self.cache.peek(&key.as_ref());
        let mut left = Evicted::default();
        self.cache.insert_with_lifecycle(key, entry, &mut left);
        for (key, entry) in left.0 {
            if replaced.as_ref().is_some_and(|replaced| Arc::ptr_eq(replaced, &entry)) {
                displaced.take(entry);
            } else {
                displaced.evict(key, entry);
            }
        }
        // Keeps the entry alive if quick_cache drops its own reference, because that happens under a lock of
        // quick_cache.
        if let Some(replaced) = replaced {
            displaced.take(replaced);
        }
    }

    fn remove(&self, key: KeyRef<'_>, displaced: &mut Displaced) {
        if let Some((_, entry)) = self.cache.remove(&key) {
            displaced.take(entry);
        }
    }

    fn len(&self) -> usize {
        self.cache.len()
    }

    fn weight(&self) -> u64 {
        self.cache.weight()
    }

    fn max_entry_weight(&self) -> u64 {
        self.max_entry_weight
    }

    fn policy_name(&self) -> &'static str {
        "S3-FIFO"
    }

    fn visit(&self, each: &mut dyn FnMut(KeyRef<'_>, &Arc<Entry>)) {
        // The iterator locks a shard only for a single step, so no lock is held during `each`.
        for (key, entry) in self.cache.iter() {
            each(key.as_ref(), &entry);
        }
    }
}

#[derive(Debug, Clone, Copy)]
struct ByWeight;

impl Weighter<StoreKey, Arc<Entry>> for ByWeight {
    fn weight(&self, _: &StoreKey, entry: &Arc<Entry>) -> u64 {
        u64::from(entry.weight())
    }
}

/// Collects the entries that quick_cache evicts during an insertion.
#[derive(Debug, Clone, Copy)]
struct CollectEvicted;

#[derive(Default)]
struct Evicted(smallvec::SmallVec<(StoreKey, Arc<Entry>), 2>);

impl Lifecycle<StoreKey, Arc<Entry>> for CollectEvicted {
    type RequestState = Evicted;

    fn on_evict(&self, state: &mut Evicted, key: StoreKey, entry: Arc<Entry>) {
        state.0.push((key, entry));
    }
}
