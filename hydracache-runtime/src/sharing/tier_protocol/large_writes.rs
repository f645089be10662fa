//! A write with many targets acts as one in the tier.
//!
//! Its markers are changed in parts. In between, another process could rebuild a total from rows that have
//! not had their turn. So all of them first lose their values in one step.

use std::mem;

use super::SecondTier;
use crate::base::time::sleep::{first_of, system_sleep};
use crate::invalidation::CacheInvalidation;

/// A server gets the changes of this many targets in one piece anyway.
const FEW_TARGETS: u64 = 16;

/// More markers than the publish queue has before a flush replaces them.
const MAX_MARKERS: usize = 400_000;

impl SecondTier {
    /// Call it before the write is queued.
    pub(super) fn note_large_write(&self, write: &CacheInvalidation) {
        if write.count() > if self.config.tier.is_local() { 1 } else { FEW_TARGETS } {
            let mut markers = self.names.of_invalidation(write);
            self.leave_to_overwrites(&mut markers);
            let mut waiting = self.large_writes.lock();
            if waiting.len() + markers.len() <= MAX_MARKERS {
                waiting.extend(markers);
            }
        }
    }

    /// Returns the markers that may be unchanged. They get another attempt only if the tier is down, so that
    /// a step which is too large for it cannot stop all invalidations.
    pub(super) async fn change_large_writes(&self) -> Vec<String> {
        let markers = mem::take(&mut *self.large_writes.lock());
        if markers.is_empty() {
            return markers;
        }
        let change = self.config.tier.change_at_once(&markers, self.config.marker_ttl());
        let changed = first_of(change, system_sleep(self.config.timeout)).await;
        if matches!(changed, Some(Ok(()))) { Vec::new() } else { markers }
    }
}
