//! The permission of a node to answer from its cache.

use std::fmt;

/// The permission of a node to answer reads from its cache. It expires unless the cluster extends it.
///
/// A cluster that makes invalidations final on all nodes waits until every node with a lease has applied
/// them. An isolated node loses its lease, so nobody has to wait for it. Until it has
/// one again, its cache returns nothing: reads load from the source, each by itself. What they load may be
/// stored.
///
/// The cache asks after a read has begun and before it looks for a value. So a value that the cluster has
/// invalidated before the read is never returned.
///
/// A [`ClusterControlPlane`](crate::ClusterControlPlane) returns its lease from
/// [`lease`](crate::ClusterControlPlane::lease). Caches without a lease do not pay for the question.
pub trait ClusterLease: fmt::Debug + Send + Sync + 'static {
    /// Whether the lease is valid now. Called for each read, also while it is in progress on other threads.
    ///
    /// Read an exact clock that also counts while the computer sleeps. A cached or coarse time is not enough:
    /// a process that continues after a pause would believe in its old lease.
    fn is_valid(&self) -> bool;

    /// Whether the node has all confirmed invalidations. A node that serves stale values does not.
    #[doc(hidden)]
    fn is_current(&self) -> bool {
        self.is_valid()
    }
}
