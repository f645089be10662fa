//! [`Budget`]: the capacity that the shards of a store share, so that none evicts while another has room.

// These atomics change under the lock of a shard, where the model checker must not switch tasks.
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Usage {
    pub(super) entries: u64,
    pub(super) weight: u64,
}

/// The capacity of a store, and how much of it all shards use.
///
/// In a full store of equal weights, an insertion and its eviction cancel out. So the counters are then only
/// read, and writers do not contend for their cache line.
#[repr(align(128))]
pub(super) struct Budget {
    capacity: u64,
    entries: AtomicU64,
    weight: AtomicU64,
}

impl Budget {
    pub(super) fn new(capacity: u64) -> Self {
        Self { capacity, entries: AtomicU64::new(0), weight: AtomicU64::new(0) }
    }

    #[inline]
    pub(super) fn used(&self) -> Usage {
        Usage { entries: self.entries.load(Relaxed), weight: self.weight.load(Relaxed) }
    }

    /// Whether the capacity is exceeded if a shard has changed from `before` to `after`. That change must not
    /// be recorded yet.
    #[inline]
    pub(super) fn is_exceeded_by(&self, before: Usage, after: Usage) -> bool {
        self.weight.load(Relaxed) - before.weight + after.weight > self.capacity
    }

    /// Whether less than `weight` is left. With a weight of 0, it tells whether the capacity is exceeded.
    #[inline]
    pub(super) fn lacks(&self, weight: u64) -> bool {
        self.weight.load(Relaxed) + weight > self.capacity
    }

    /// Records the change of a shard. Call it under the lock of that shard.
    #[inline]
    pub(super) fn record(&self, before: Usage, after: Usage) {
        if before != after {
            // If the shard has shrunk, the difference wraps around, and adding it subtracts.
            self.entries.fetch_add(after.entries.wrapping_sub(before.entries), Relaxed);
            self.weight.fetch_add(after.weight.wrapping_sub(before.weight), Relaxed);
        }
    }
}
