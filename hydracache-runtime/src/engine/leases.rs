//! Whether a cache may answer from its memory.
//!
//! A node of a cluster, or a cache with a reader of invalidations, may have missed an invalidation of another
//! process. A lease proves that it has not. Other caches have no lease, and always answer.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crate::base::features::SHARING;
use crate::base::sync::Arc;
use crate::lease::{ClusterLease, ReaderLease, ReaderLeases};

pub(crate) struct Leases {
    /// Whether the cache has the lease of a cluster, or has ever had that of a reader. A read of a cache
    /// without leases tests only this flag.
    exist: AtomicBool,
    of_readers: Arc<ReaderLeases>,
    of_cluster: Option<Arc<dyn ClusterLease>>,
}

impl Leases {
    pub(super) fn new(of_cluster: Option<Arc<dyn ClusterLease>>) -> Self {
        Self { exist: of_cluster.is_some().into(), of_readers: ReaderLeases::new(), of_cluster }
    }

    /// For the entries of other caches that depend on this one.
    pub(super) fn of_readers(&self) -> Arc<ReaderLeases> {
        Arc::clone(&self.of_readers)
    }

    /// Whether a read may use what the cache knows.
    ///
    /// Ask after the read has begun and before it looks for anything. A lease proves only that the
    /// invalidations before it have arrived, so it says nothing about an entry that was found earlier.
    #[inline]
    pub(crate) fn may_answer(&self) -> bool {
        !self.exist() || self.are_valid()
    }

    #[inline]
    pub(super) fn exist(&self) -> bool {
        SHARING && self.exist.load(Ordering::Relaxed)
    }

    /// Not inlined, so that a hit in a cache without leases contains only the test of the flag.
    #[inline(never)]
    fn are_valid(&self) -> bool {
        self.of_readers.are_valid() && self.of_cluster.as_ref().is_none_or(|lease| lease.is_valid())
    }

    /// From now on, the cache answers only while a reader of its invalidations lags less than this.
    pub(crate) fn add_reader(&self, max_lag: Duration) -> ReaderLease {
        self.exist.store(true, Ordering::Relaxed);
        self.of_readers.add(max_lag)
    }
}
