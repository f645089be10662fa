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

    /// `Acquire`: a reader that sees a count also sees its insertions.
    #[inline]
    pub(super) fn count(&self, hash: u64) -> InsertionCount {
        InsertionCount(self.of(hash).load(Ordering::Acquire))
    }

    #[inline]
    pub(super) fn are_still(&self, key: KeyRef<'_>, count: InsertionCount) -> bool {
        self.count(key.hash()).0 == count.0
    }

    /// Call it after the insertion, under the lock of the key.
    #[inline]
    pub(super) fn record(&self, hash: u64) {
        self.of(hash).store(self.count(hash).0 + 1, Ordering::Release);
    }

    /// The lock of a key is chosen by the same bits of its hash, see `Flights::shard`.
    #[inline]
    fn of(&self, hash: u64) -> &AtomicU64 {
        &self.0[(hash >> 32) as usize % COUNTS]
    }
}
