//! Counts of insertions. They tell a load that its key is still absent, without another look into the store.
//!
//! Many keys share a count. So a load sometimes looks although nothing was stored for its key.

use crate::base::sync::{AtomicU64, Ordering, shards};
use crate::key::KeyRef;

/// A multiple of the shards of the flight table, so that keys with the same count have the same lock.
const COUNTS: usize = shards(1_024);

#[derive(Debug)]
pub(super) struct Insertions(Box<[AtomicU64; COUNTS]>);

/// The count of a key, read before a look-up.
#[derive(Debug, Clone, Copy)]
pub(crate) struct InsertionCount(u64);

impl Insertions {
    pub(super) fn new() -> Self {
        let counts: Box<[AtomicU64]> = (0..COUNTS).map(|_| AtomicU64::new(0)).collect();
        Self(counts.try_into().expect("there are as many as the type says"))
    }

    /// The count of the keys with this hash. With `Acquire`, a reader that sees a count also finds its
    /// insertions in the store.
    #[inline]
    pub(super) fn count(&self, hash: u64) -> InsertionCount {
        InsertionCount(self.of(hash).load(Ordering::Acquire))
    }

    /// Whether no key that shares the count of `key` was inserted since `count` was read.
    #[inline]
    pub(super) fn are_still(&self, key: KeyRef<'_>, count: InsertionCount) -> bool {
        self.count(key.hash()).0 == count.0
    }

    /// Counts an insertion. Call it after the insertion, under the lock of the key.
    ///
    /// All keys with this count have that lock, so a load and a store lose no update.
    #[inline]
    pub(super) fn record(&self, hash: u64) {
        self.of(hash).store(self.count(hash).0 + 1, Ordering::Release);
    }

    /// The counter of a hash. `Flights::shard` chooses the lock of a key by the same bits.
    #[inline]
    fn of(&self, hash: u64) -> &AtomicU64 {
        &self.0[(hash >> 32) as usize % COUNTS]
    }
}
