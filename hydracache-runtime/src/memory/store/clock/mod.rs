//! The store for [`Eviction::Clock`](crate::Eviction::Clock). The policy is in `shard.rs`.
//!
//! It is divided into shards, each with its part of the capacity. So an entry can be at most as large as a
//! shard.

mod evicted;
mod shard;
mod short_key;
mod slots;

use std::fmt;
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

use self::shard::Shard;
use super::{Capacity, Displaced, Store};
use crate::base::sync::cores;
use crate::entry::Entry;
use crate::key::{KeyRef, StoreKey};

pub(super) use short_key::{KeyForm, ShortKey};

/// The least number of entries in a shard. Smaller shards fill unevenly, which costs hits.
const SMALLEST_SHARD: u64 = 256;

/// How many slots [`Store::visit`] copies under one lock.
const BATCH: usize = 32;

pub(crate) struct ClockStore {
    /// Their number is a power of two.
    shards: Box<[Locked]>,
    max_entry_weight: u64,
}

/// In cache lines of its own, because each hit writes to the lock. No user code runs under it, so it is never
/// poisoned.
#[repr(align(128))]
struct Locked(RwLock<Shard>);

impl Locked {
    #[inline]
    fn read(&self) -> RwLockReadGuard<'_, Shard> {
        self.0.read().unwrap_or_else(PoisonError::into_inner)
    }

    #[inline]
    fn write(&self) -> RwLockWriteGuard<'_, Shard> {
        self.0.write().unwrap_or_else(PoisonError::into_inner)
    }
}

impl ClockStore {
    pub(crate) fn new(capacity: Capacity) -> Self {
        let for_entries = || 1 << (capacity.weight / SMALLEST_SHARD).clamp(1, 4 * cores()).ilog2();
        let count = capacity.shards_for_bytes().unwrap_or_else(for_entries) as u64;
        let (each, rest) = (capacity.weight / count, capacity.weight % count);
        let shard = |number| Locked(RwLock::new(Shard::new(each + u64::from(number < rest))));
        Self { shards: (0..count).map(shard).collect(), max_entry_weight: each }
    }

    /// Removes a key, and returns its entry.
    #[inline]
    pub(crate) fn take(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        self.shard(key.hash()).write().remove(key)
    }

    /// The tables of a shard use the lowest and the highest bits of the hash, so others select the shard.
    #[inline]
    fn shard(&self, hash: u64) -> &Locked {
        &self.shards[(hash >> 44) as usize & (self.shards.len() - 1)]
    }
}

impl fmt::Debug for ClockStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ClockStore").field("shards", &self.shards.len()).finish_non_exhaustive()
    }
}

impl Store for ClockStore {
    #[inline]
    fn get(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        self.peek(key).inspect(|entry| entry.record_use())
    }

    #[allow(clippy::inline_always, reason = "the caller may know the form of its key")]
    #[inline(always)]
    fn peek(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        self.shard(key.hash()).read().find(key)?.entry().cloned()
    }

    fn insert(&self, key: StoreKey, entry: Arc<Entry>, displaced: &mut Displaced) {
        let mut shard = self.shard(key.hash_value()).write();
        if u64::from(entry.weight()) <= self.max_entry_weight {
            shard.insert(key, entry, displaced);
        } else {
            shard.remove(key.as_ref()).into_iter().for_each(|entry| displaced.take(entry));
            displaced.evict(key, entry);
        }
    }

    fn remove(&self, key: KeyRef<'_>, displaced: &mut Displaced) {
        self.take(key).into_iter().for_each(|entry| displaced.take(entry));
    }

    fn len(&self) -> usize {
        self.shards.iter().map(|shard| shard.read().len()).sum()
    }

    fn weight(&self) -> u64 {
        self.shards.iter().map(|shard| shard.read().weight()).sum()
    }

    fn max_entry_weight(&self) -> u64 {
        self.max_entry_weight
    }

    fn policy_name(&self) -> &'static str {
        "Clock"
    }

    fn visit(&self, each: &mut dyn FnMut(KeyRef<'_>, &Arc<Entry>)) {
        let (mut batch, mut text) = (Vec::with_capacity(BATCH), String::new());
        for shard in &self.shards {
            // An entry never changes its slot, so none is missed between two locks.
            let slots = shard.read().slots().len();
            for first in (0..slots).step_by(BATCH) {
                batch.extend(
                    shard
                        .read()
                        .slots()
                        .iter()
                        .skip(first)
                        .take(BATCH)
                        .filter_map(|slot| Some((slot.form, slot.held.clone()?))),
                );
                batch
                    .drain(..)
                    .for_each(|(form, (key, entry))| each(key.restore(form, &entry, &mut text), &entry));
            }
        }
    }
}
