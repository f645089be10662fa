//! The raw store: quick_cache, configured as in HydraCache's S3-FIFO store, with entries of the same layout.
//!
//! The key contains its precomputed hash. The entry is behind an `Arc`, and so is its type-erased value.

use std::any::Any;
use std::hash::{BuildHasher, Hash, Hasher};
use std::sync::Arc;

use equivalent::Equivalent;
use quick_cache::sync::{Cache, DefaultLifecycle};
use quick_cache::{OptionsBuilder, UnitWeighter};
use smol_str::SmolStr;

use crate::contestant::{Contestant, ContestantSpec, Expected};
use crate::workload::{Ids, Record, capacity_for, key};

pub(crate) const NAME: &str = "the store of `Eviction::S3Fifo` alone";

pub(crate) const HITS: &[ContestantSpec] = &[ContestantSpec { name: NAME, make: hit }];

/// An entry with the same size as in HydraCache.
#[derive(Debug)]
pub(crate) struct Entry {
    value: Arc<dyn Any + Send + Sync>,
    _bookkeeping: [u64; 16],
}

/// A key with its precomputed hash.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct StoreKey {
    hash: u64,
    text: SmolStr,
}

#[derive(Debug, Clone, Copy)]
struct KeyRef<'a> {
    hash: u64,
    text: &'a str,
}

impl Hash for StoreKey {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(self.hash);
    }
}

impl Hash for KeyRef<'_> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(self.hash);
    }
}

impl Equivalent<StoreKey> for KeyRef<'_> {
    fn equivalent(&self, key: &StoreKey) -> bool {
        self.hash == key.hash && self.text == key.text
    }
}

/// A hasher that returns the hash stored in the key.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct PrecomputedHash(u64);

impl BuildHasher for PrecomputedHash {
    type Hasher = Self;

    fn build_hasher(&self) -> Self {
        *self
    }
}

impl Hasher for PrecomputedHash {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, _: &[u8]) {
        unreachable!("a key feeds exactly one number to its hasher")
    }

    fn write_u64(&mut self, hash: u64) {
        self.0 = hash;
    }
}

type Inner<K, V> = Cache<K, V, UnitWeighter, PrecomputedHash, DefaultLifecycle<K, V>>;

/// quick_cache with the settings of HydraCache's store.
pub(crate) struct Store<V> {
    cache: Inner<StoreKey, V>,
    hasher: foldhash::quality::RandomState,
}

impl<V: Clone> Store<V> {
    pub(crate) fn new(capacity: usize) -> Self {
        let mut options = OptionsBuilder::new();
        options.weight_capacity(capacity as u64).estimated_items_capacity(capacity).hot_allocation(0.97);
        let options = options.build().expect("capacity and estimate are given");
        let cache = Cache::with_options(
            options,
            UnitWeighter,
            PrecomputedHash::default(),
            DefaultLifecycle::default(),
        );
        Self { cache, hasher: foldhash::quality::RandomState::default() }
    }

    pub(crate) fn get(&self, text: &str) -> Option<V> {
        self.cache.get(&KeyRef { hash: self.hasher.hash_one(text), text })
    }

    pub(crate) fn insert(&self, text: &str, value: V) {
        self.cache.insert(StoreKey { hash: self.hasher.hash_one(text), text: text.into() }, value);
    }

    pub(crate) fn len(&self) -> usize {
        self.cache.len()
    }
}

/// Wraps a value in an entry.
pub(crate) fn entry(value: Record) -> Arc<Entry> {
    Arc::new(Entry { value: Arc::new(value), _bookkeeping: [0; 16] })
}

fn hit(name: &'static str, entries: u64) -> Contestant {
    let store = Store::new(capacity_for(entries));
    for id in 0..entries {
        store.insert(&key(id), entry(Record::of(id)));
    }
    Contestant::awaited(name, Ids::Stored(entries), Expected::Hit, async move |id| {
        let entry = store.get(&key(id)).expect("it was stored");
        entry.value.downcast_ref::<Record>().expect("only records are stored").clone()
    })
}
