//! Whether a cache may answer from its memory.
//!
//! A node of a cluster, or a cache with a reader of invalidations, may have missed an invalidation of another
//! process. A lease proves that it has not. Other caches have no lease, and always answer.

use std::sync::atomic::Ordering;
use std::time::Duration;

use super::Engine;
use crate::base::fault_injection::{PlantedBug, planted};
use crate::lease::ReaderLease;

/// When a call arrived that will load, and what it may use.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Arrival {
    /// The sequence number at that moment. Whatever was invalidated before it must not be returned.
    pub(crate) seq: u64,
    /// Whether the call may use the loads of others.
    pub(crate) may_share: bool,
}

impl Engine {
    /// Whether a read may use what the cache knows.
    ///
    /// Ask after the read has begun and before it looks for anything. A lease proves only that the
    /// invalidations before it have arrived, so it says nothing about an entry that was found earlier.
    #[inline]
    pub(crate) fn may_answer(&self) -> bool {
        !self.has_leases() || self.are_leases_valid()
    }

    #[inline]
    pub(super) fn has_leases(&self) -> bool {
        self.has_leases.load(Ordering::Relaxed)
    }

    /// Not inlined, so that a hit in a cache without leases contains only the test of the flag.
    #[inline(never)]
    fn are_leases_valid(&self) -> bool {
        self.reader_leases.are_valid()
            && self.config.sharing.lease.as_ref().is_none_or(|lease| lease.is_valid())
    }

    /// From now on, the cache answers only while a reader of its invalidations lags less than this.
    pub(crate) fn add_reader(&self, max_lag: Duration) -> ReaderLease {
        self.has_leases.store(true, Ordering::Relaxed);
        self.reader_leases.add(max_lag)
    }

    /// Captures the arrival of a call that found no value.
    ///
    /// Without a lease, the cache may have missed invalidations. So their number proves nothing about the
    /// loads of others, and the call must load by itself. The number is read after the lease was checked,
    /// because only then does it count all invalidations of other processes.
    #[inline]
    pub(crate) fn arrive(&self) -> Arrival {
        if planted(PlantedBug::ArrivalBeforeLease) {
            return Arrival { seq: self.validity.seq(), may_share: self.may_answer() };
        }
        let may_share = self.may_answer() || planted(PlantedBug::JoinWithoutLease);
        Arrival { seq: self.validity.seq(), may_share }
    }
}
