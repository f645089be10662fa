//! [`Partitions`]: a store of its own for each function that states a size.

use std::iter::successors;
use std::sync::atomic::{AtomicBool, Ordering};

use once_cell::race::OnceBox;

use super::sampling::Sampler;
use super::store::{Capacity, ClockStore, Store};
use crate::base::sync::Arc;
use crate::entry::Entry;
use crate::key::{Key, KeyRef};

/// One for each [`Key::namespace_print`].
const BUCKETS: usize = 256;

/// Few, so that an empty partition is small. The thread-local caches take most reads.
const MAX_SHARDS: u64 = 8;

/// Up to this many entries there is one shard. So racing writers never exceed the size, not even briefly.
const EXACT_UP_TO: u64 = 1_000;

/// How much a function or a cache may keep in memory.
#[doc(hidden)]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Size {
    Entries(u64),
    Bytes(u64),
}

impl Size {
    pub const UNLIMITED: Self = Self::Entries(u64::MAX);

    pub(crate) fn is_in_bytes(self) -> bool {
        matches!(self, Self::Bytes(_))
    }

    pub(crate) fn weight(self) -> u64 {
        let (Self::Entries(weight) | Self::Bytes(weight)) = self;
        weight
    }
}

/// The entries of one namespace.
#[derive(Debug)]
pub(crate) struct Partition {
    namespace: Box<str>,
    pub(crate) size: Size,
    pub(crate) store: ClockStore,
    pub(super) sampler: Sampler,
    /// The next partition in the same bucket.
    next: OnceBox<Self>,
}

impl Partition {
    fn new(namespace: &str, size: Size) -> Self {
        let weight = size.weight();
        // A single value may take the whole partition.
        let min_entry_weight = if size.is_in_bytes() { weight } else { 1 };
        let capacity =
            Capacity { weight, estimated_entries: 0, min_entry_weight, in_bytes: size.is_in_bytes() };
        let most_shards = if weight <= EXACT_UP_TO { 1 } else { MAX_SHARDS };
        let store = ClockStore::with_shards(capacity, most_shards);
        Self { namespace: namespace.into(), size, store, sampler: Sampler::default(), next: OnceBox::new() }
    }

    /// Not inlined, so that the hits of other functions stay short.
    #[inline(never)]
    pub(super) fn peek(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        self.store.peek(key)
    }
}

/// A hash table that only grows, so that its readers need no lock.
#[derive(Debug, Default)]
pub(crate) struct Partitions {
    buckets: OnceBox<[OnceBox<Partition>; BUCKETS]>,
    any_is_in_bytes: AtomicBool,
}

impl Partitions {
    /// Adds a partition, unless the namespace has one. Returns whether it had none.
    pub(crate) fn add(&self, namespace: &str, size: Size) -> bool {
        let buckets = self.buckets.get_or_init(|| Box::new([const { OnceBox::new() }; BUCKETS]));
        let mut place = &buckets[usize::from(Key::Text(namespace).namespace_print())];
        // The first free place of the bucket gets the new partition. If another thread fills that place
        // first with another namespace, the search goes on behind it.
        loop {
            let mut is_new = false;
            let there = place.get_or_init(|| {
                self.any_is_in_bytes.fetch_or(size.is_in_bytes(), Ordering::Relaxed);
                is_new = true;
                Box::new(Partition::new(namespace, size))
            });
            if *there.namespace == *namespace {
                return is_new;
            }
            place = &there.next;
        }
    }

    /// Whether any partition is limited in bytes. If none is, a load in a cache that counts entries need not
    /// look for its partition to know its unit.
    #[inline]
    pub(crate) fn any_is_in_bytes(&self) -> bool {
        self.any_is_in_bytes.load(Ordering::Relaxed)
    }

    /// The partition of a key, or of a namespace.
    #[allow(clippy::inline_always, reason = "for most keys, only two tests remain")]
    #[inline(always)]
    pub(crate) fn of(&self, key: Key<'_>) -> Option<&Partition> {
        let buckets = self.buckets.get()?;
        let first = buckets[usize::from(key.namespace_print())].get()?;
        find(first, key)
    }

    /// The partition at this position of a bucket. A partition never moves, so a visit can resume there.
    pub(super) fn at(&self, bucket: usize, position: usize) -> Option<&Partition> {
        chain(self.buckets.get()?.get(bucket)?).nth(position)
    }

    /// The bucket and the position of the first partition at or after this place.
    pub(super) fn first_from(&self, bucket: usize, position: usize) -> Option<(usize, usize)> {
        let buckets = self.buckets.get()?.len();
        if self.at(bucket, position).is_some() {
            return Some((bucket, position));
        }
        let later = (bucket + 1..buckets).find(|&later| self.at(later, 0).is_some())?;
        Some((later, 0))
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &Partition> {
        self.buckets.get().into_iter().flatten().flat_map(chain)
    }
}

/// Searches the bucket that begins with `first` for the partition of a key.
#[inline(never)]
fn find<'p>(first: &'p Partition, key: Key<'_>) -> Option<&'p Partition> {
    std::iter::once(first).chain(chain(&first.next)).find(|partition| key.is_in(&partition.namespace))
}

/// The partitions of a bucket, from `first` on.
#[inline]
fn chain(first: &OnceBox<Partition>) -> impl Iterator<Item = &Partition> {
    successors(first.get(), |partition| partition.next.get())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_namespace_of_a_bucket_keeps_its_first_size() {
        let partitions = Partitions::default();
        for (name, size) in [("a.get_user@0", 1), ("b.get_user@0", 2), ("a.get_user@0", 3)] {
            partitions.add(name, Size::Entries(size));
        }
        let sizes = ["a.get_user@0:7", "b.get_user@0:", "c.get_user@0:7", "a.get_user@01:7", ""]
            .map(|key| partitions.of(key.into()).map(|partition| partition.size.weight()));
        assert_eq!((sizes, partitions.all().count()), ([Some(1), Some(2), None, None, None], 2));
    }
}
