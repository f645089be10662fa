//! How much of one cache the thread-local caches may retain.
//!
//! A thread-local entry stays in memory after the cache has removed it. So:
//!
//! - All threads together keep at most a sixteenth of the capacity. The slots are divided among as many
//!   threads as the machine has cores, at most [`MAX_SLOTS`] for each. Additional threads get only what is
//!   left.
//! - Small values read by the manual API may use all slots of two threads for each core.
//! - In a cache bounded in bytes, only entries of at most 4 KiB are kept.
//! - Larger values of all caches together take at most 16 MiB, see `entry/retention.rs`.
//! - The capacity of a custom store is not known. It is taken to be 10,000 entries, or less if that is the
//!   greatest weight of an entry.
//! - Memory-only values are kept only if they need no `drop`. So a connection or a file is never kept
//!   open.
//! - After a sweep has removed entries, each thread clears its table.

use std::sync::atomic::AtomicU32;

use crate::entry::Entry;
use crate::entry::validity::next_id;
use crate::fault_injection::{PlantedBug, planted};
use crate::memory::store::Store;
use crate::sync::{Arc, AtomicU64, Ordering, cores};

/// The part of the capacity that all threads may keep.
const SHARE: u64 = 16;

/// The most entries that the capacity of a custom store is taken to be.
const CUSTOM_CAPACITY: u64 = 10_000;

/// The largest entry that a thread keeps, in bytes, if the weights of entries are known.
const MAX_ENTRY_BYTES: u32 = 4 << 10;

/// The most slots of one thread.
pub(super) const MAX_SLOTS: usize = 4_096;

/// The least capacity in which small values get more slots. The store hardly sees thread-local hits, until
/// writes of other keys have changed the version: after about 1,000. In a smaller cache the entry would be
/// evicted by then.
const LARGE_ENOUGH: u64 = 2_000;

#[derive(Debug, Clone)]
pub(crate) struct Room {
    id: u64,
    in_bytes: bool,
    /// The slots of each thread: 0 or a power of two.
    slots: usize,
    /// Moves the slots of this cache away from those of other caches.
    base: usize,
    /// One in this many hits is checked by the audit; 0 without one.
    pub(crate) audited: Arc<AtomicU32>,
    /// The number of threads that can still get a place.
    places: Arc<AtomicU64>,
}

/// The right of one thread to keep entries of one cache.
#[derive(Debug)]
pub(super) struct Place {
    pub(super) room: u64,
    places: Arc<AtomicU64>,
}

impl Drop for Place {
    fn drop(&mut self) {
        self.places.fetch_add(1, Ordering::AcqRel);
    }
}

impl Room {
    /// The rooms of a cache, one for each [`Quota`](super::Quota). The capacity of a custom store is 0.
    pub(crate) fn of_cache(store: &dyn Store, capacity: u64, in_bytes: bool) -> [Self; 2] {
        let is_custom = capacity == 0;
        let weight = if is_custom { store.max_entry_weight() } else { capacity };
        let entries = if in_bytes { weight / u64::from(MAX_ENTRY_BYTES) } else { weight };
        let entries = if is_custom { entries.min(CUSTOM_CAPACITY) } else { entries };
        let usual = Self::new(in_bytes, divide(entries / SHARE, cores()));
        let small = if entries < LARGE_ENOUGH {
            usual.clone()
        } else {
            Self::new(in_bytes, (MAX_SLOTS, 2 * cores()))
        };
        [usual, small]
    }

    fn new(in_bytes: bool, (slots, places): (usize, u64)) -> Self {
        let id = next_id();
        // Knuth's multiplicative hash spreads consecutive numbers evenly.
        let base = usize::try_from(id.wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 48).unwrap_or(0);
        Self { id, in_bytes, slots, base, audited: Arc::default(), places: Arc::new(AtomicU64::new(places)) }
    }

    pub(super) fn id(&self) -> u64 {
        self.id
    }

    /// The slots of each thread.
    #[inline]
    pub(super) fn slots(&self) -> usize {
        self.slots
    }

    /// The bits of a hash that select one of the slots.
    #[inline]
    pub(super) fn mask(&self) -> usize {
        self.slots.wrapping_sub(1)
    }

    #[inline]
    pub(super) fn base(&self) -> usize {
        self.base
    }

    /// Whether a thread may keep the entry.
    pub(super) fn admits(&self, entry: &Entry) -> bool {
        // A thread-local cache asks the audit only after a round of hits.
        !(1..64).contains(&self.audited.load(Ordering::Relaxed))
            && !entry.has_time_to_idle()
            && (!self.in_bytes || entry.weight() <= MAX_ENTRY_BYTES)
    }

    /// Counts a round of hits. Returns whether the audit wants the next one.
    #[inline]
    pub(super) fn is_audit_due(&self, hits: u8) -> bool {
        let one_in = self.audited.load(Ordering::Relaxed);
        one_in != 0 && crate::audit::pace::count(hits, one_in)
    }

    /// A place for this thread, if there is one left.
    pub(super) fn take_place(&self) -> Option<Place> {
        if planted(PlantedBug::HotCachesWithoutLimit) {
            self.places.fetch_add(1, Ordering::AcqRel);
        }
        let taken = self.places.fetch_update(Ordering::AcqRel, Ordering::Acquire, |left| left.checked_sub(1));
        taken.is_ok().then(|| Place { room: self.id, places: Arc::clone(&self.places) })
    }
}

/// Divides `entries` among threads: the slots of each one, and the number of threads.
fn divide(entries: u64, threads: u64) -> (usize, u64) {
    let each = (entries / threads).max(1).min(MAX_SLOTS as u64);
    if entries == 0 {
        return (0, 0);
    }
    let slots = 1 << each.ilog2();
    (slots, entries / slots as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_threads_together_get_at_most_the_given_number() {
        for entries in [0, 1, 3, 4, 625, 62_500, 10_000_000] {
            for threads in [1, 2, 3, 64] {
                let (slots, places) = divide(entries, threads);
                assert!(slots as u64 * places <= entries, "{slots} × {places} > {entries}");
                assert!(
                    places >= threads.min(entries),
                    "{places} places for {threads} threads and {entries} entries"
                );
                assert!(slots <= MAX_SLOTS);
            }
        }
    }
}
