//! A write with many targets acts as one in the tier.
//!
//! The markers of such a write are changed in parts. In between, another process could rebuild a total from
//! rows whose markers are still the old ones. So one atomic step first changes or removes all the markers.

use std::mem;

use crate::base::sync::{Arc, PlainMutex};
use crate::base::time::sleep::{first_of, system_sleep};
use crate::invalidation::CacheInvalidation;
use crate::sharing::tier_protocol::client::TierClient;
use crate::sharing::tier_protocol::overwrite::Overwrites;

/// A server gets the changes of this many targets in one piece anyway.
const FEW_TARGETS: u64 = 16;

/// More markers than the publish queue has before a flush replaces them.
const MAX_MARKERS: usize = 400_000;

pub(super) struct LargeWrites {
    client: Arc<TierClient>,
    /// The markers that must change in one step before the next invalidation.
    waiting: PlainMutex<Vec<String>>,
}

impl LargeWrites {
    pub(super) fn new(client: Arc<TierClient>) -> Self {
        Self { client, waiting: PlainMutex::default() }
    }

    /// Remembers the markers of a large write for the atomic step. Call it before the write is queued, so
    /// that the step comes before its first part.
    pub(super) fn note(&self, write: &CacheInvalidation, overwrites: &Overwrites) {
        let most_in_one_piece = if self.client.is_local() { 1 } else { FEW_TARGETS };
        if write.count() <= most_in_one_piece {
            return;
        }
        let mut markers = self.client.names.of_invalidation(write);
        overwrites.leave_out_expected(&mut markers);
        let mut waiting = self.waiting.lock();
        if waiting.len() + markers.len() <= MAX_MARKERS {
            waiting.extend(markers);
        }
    }

    /// Takes the atomic step for all large writes that wait. Returns their markers if it may have failed.
    ///
    /// The caller gives those another attempt only if the tier is down. So a step that is too large for the
    /// tier cannot stop all invalidations.
    pub(super) async fn change_at_once(&self) -> Vec<String> {
        let markers = mem::take(&mut *self.waiting.lock());
        if markers.is_empty() {
            return markers;
        }
        let change = self.client.config.tier.change_at_once(&markers, self.client.config.marker_ttl());
        let changed = first_of(change, system_sleep(self.client.config.timeout)).await;
        if matches!(changed, Some(Ok(()))) { Vec::new() } else { markers }
    }

    /// Repeats the step for these markers before the next invalidation.
    pub(super) fn try_again(&self, markers: Vec<String>) {
        self.waiting.lock().extend(markers);
    }
}
