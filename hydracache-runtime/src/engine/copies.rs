//! A cache whose entries are copies of the values of a second tier. Writes and new entries read this, so it
//! is not behind [`Remote`](super::Remote).

use std::time::Duration;

use super::{Engine, ReadStamp};
use crate::base::sync::{Arc, AtomicU64, Ordering};
use crate::base::time::clock::nanos;
use crate::lease::{CopyUse, Near, SeenMarkers};

#[derive(Debug)]
pub(crate) struct Copies {
    /// How long a copy may be used without a sign of life from the tier.
    pub(crate) lease: Duration,
    /// Invalidations that have begun in memory and are not in the queue of the tier yet.
    pub(crate) unqueued: AtomicU64,
    /// The sequence number of the latest `catch_up`.
    pub(crate) caught_up: Arc<std::sync::atomic::AtomicU64>,
}

/// An invalidation that has begun. Dropped when it is queued for the tier.
#[must_use = "keep it until the invalidation is announced"]
pub(crate) struct Unqueued<'a>(Option<&'a Copies>);

impl Drop for Unqueued<'_> {
    fn drop(&mut self) {
        if let Some(copies) = self.0 {
            copies.unqueued.fetch_sub(1, Ordering::Release);
        }
    }
}

impl Engine {
    /// Only the builder calls it.
    pub(crate) fn hold_copies(&self, lease: Duration) -> &Arc<Copies> {
        self.copies.get_or_init(|| {
            Arc::new(Copies { lease, unqueued: AtomicU64::new(0), caught_up: Arc::default() })
        })
    }

    /// Whether the cache has a second tier and is not switched off.
    #[inline]
    pub(crate) fn holds_copies(&self) -> bool {
        self.copies.get().is_some() && !self.validity.is_off()
    }

    /// Call it before an invalidation begins in memory, and drop the result after
    /// [`announced`](Self::announced).
    ///
    /// A read that begins in between would find the old value in the tier, and its copy would count as newer
    /// than the invalidation.
    pub(crate) fn begin_invalidation(&self) -> Unqueued<'_> {
        let copies = self.copies.get();
        if let Some(copies) = copies {
            copies.unqueued.fetch_add(1, Ordering::Release);
        }
        Unqueued(copies.map(|copies| &**copies))
    }

    /// Until when an entry may be used without asking the second tier. `None` without a second tier.
    #[inline]
    pub(crate) fn near(
        &self,
        read_stamp: ReadStamp,
        copy_use: &CopyUse,
        markers: Option<SeenMarkers>,
    ) -> Option<Arc<Near>> {
        let copies = self.copies.get()?;
        let length = if let CopyUse::NotYet = copy_use { 0 } else { nanos(copies.lease) };
        let mut near = Near::new(read_stamp.at.plus(length), read_stamp.stamp, &copies.caught_up);
        if let CopyUse::Leased(lease) = copy_use {
            near.begin_lease(lease.end());
        }
        if let Some(markers) = markers {
            near.markers = markers.into();
        }
        Some(Arc::new(near))
    }
}
