//! The workload: the value, its key, and the order of the ids.

use std::cell::Cell;
use std::sync::atomic::{AtomicU64, Ordering};

use arrayvec::ArrayString;
use serde::{Deserialize, Serialize};

use crate::number::as_f64;

/// A 64-byte value. It owns no heap memory, so its clone is cheap and does not hide the cost of a hit.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Record {
    pub(crate) numbers: [f64; 8],
}

impl Record {
    pub(crate) fn of(id: u64) -> Self {
        Self { numbers: [as_f64(id); 8] }
    }
}

/// A row with two strings.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Customer {
    pub(crate) id: u64,
    name: String,
    city: String,
}

impl Customer {
    pub(crate) fn of(id: u64) -> Self {
        Self { id, name: "Example Trading".to_owned(), city: "Springfield".to_owned() }
    }
}

/// The error type of loaders. They never fail, but some caches require a `Result`.
pub(crate) type Failure = std::fmt::Error;

thread_local! {
    static LOADS: Cell<u64> = const { Cell::new(0) };
}

/// The trivial loader: returns the value and increments the load counter of this thread.
pub(crate) fn load(id: u64) -> Record {
    LOADS.set(LOADS.get() + 1);
    Record::of(id)
}

/// The number of loads on this thread.
pub(crate) fn loads() -> u64 {
    LOADS.get()
}

/// Number of entries that fit into the CPU caches.
pub(crate) const SMALL_SET: u64 = 1_000;

/// The capacity of HydraCache for measurements of hits. The size of its thread-local caches depends on it.
pub(crate) const HIT_CAPACITY: usize = 32_768;

/// A capacity that holds this many entries without eviction. Sharded caches evict before they are full, so it
/// is larger.
pub(crate) fn capacity_for(entries: u64) -> usize {
    usize::try_from((entries * 3 / 2).max(2_000)).expect("entries fit in memory")
}

/// The capacity of caches for measurements of misses. The caches are full, so each miss evicts an entry.
pub(crate) const MISS_CAPACITY: usize = 10_000;

/// A string key on the stack.
pub(crate) type Key = ArrayString<48>;

/// Writes the same key as `#[cached(name = "users.get", key = "user:{id}")]`.
pub(crate) fn key(id: u64) -> Key {
    let mut key = Key::new();
    key.push_str("users.get@0:user:");
    key.push_str(id.format_into(&mut std::fmt::NumBuffer::new()));
    key
}

/// The ids that a contestant requests.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Ids {
    /// Ids below this number, in scattered order and equally often.
    Stored(u64),
    /// A new id each time.
    Fresh,
}

impl Ids {
    /// Reserves the next `count` ids. Their order has no locality in memory or in a hash table.
    pub(crate) fn take(self, count: u64) -> IdSequence {
        static STARTED: AtomicU64 = AtomicU64::new(0);
        static FRESH: AtomicU64 = AtomicU64::new(1_000_000);
        match self {
            // Every batch on every thread starts at another id.
            Self::Stored(below) => {
                let at = STARTED.fetch_add(1, Ordering::Relaxed).wrapping_mul(3_571) % below;
                IdSequence { at, step: 7_919 % below, below }
            }
            Self::Fresh => {
                IdSequence { at: FRESH.fetch_add(count, Ordering::Relaxed), step: 1, below: u64::MAX }
            }
        }
    }
}

/// An endless sequence of ids.
#[derive(Debug, Clone, Copy)]
pub(crate) struct IdSequence {
    at: u64,
    step: u64,
    below: u64,
}

impl IdSequence {
    #[inline]
    pub(crate) fn next(&mut self) -> u64 {
        let id = self.at;
        let next = id + self.step;
        self.at = if next >= self.below { next - self.below } else { next };
        id
    }
}

/// Is pending once, like the fastest possible query.
pub(crate) async fn wait_once() {
    let mut has_waited = false;
    std::future::poll_fn(|context| {
        if std::mem::replace(&mut has_waited, true) {
            return std::task::Poll::Ready(());
        }
        context.waker().wake_by_ref();
        std::task::Poll::Pending
    })
    .await;
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use super::*;

    #[test]
    fn a_record_takes_64_bytes() {
        assert_eq!(size_of::<Record>(), 64);
    }

    #[test]
    fn a_sequence_contains_every_stored_id() {
        for below in [1, 64, SMALL_SET] {
            let mut sequence = Ids::Stored(below).take(below);
            let seen: HashSet<_> = (0..below).map(|_| sequence.next()).collect();
            assert_eq!(seen, (0..below).collect());
        }
    }

    #[test]
    fn fresh_ids_do_not_repeat() {
        let (mut one, mut other) = (Ids::Fresh.take(3), Ids::Fresh.take(3));
        let seen: HashSet<_> = (0..3).flat_map(|_| [one.next(), other.next()]).collect();
        assert_eq!(seen.len(), 6);
    }

    #[test]
    fn the_key_equals_that_of_the_attribute() {
        assert_eq!(key(42).as_str(), "users.get@0:user:42");
        assert_eq!(key(42).as_str(), crate::contestants::ours::user_key(42));
        assert!(key(u64::MAX).len() < Key::new().capacity());
    }
}
