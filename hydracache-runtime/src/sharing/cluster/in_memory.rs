//! A cluster within one process.

use async_trait::async_trait;

use super::candidate::{ClusterCandidate, ClusterGeneration};
use super::control_plane::ClusterControlPlane;
use super::diagnostics::ClusterOwnershipDiagnostics;
use super::membership::{ClusterMembership, ClusterOwner};
use super::nodes::ClusterNode;
use crate::base::error::CacheResult;
use crate::base::sync::Arc;
use crate::sharing::bus::{CacheInvalidationBus, InMemoryInvalidationBus};

/// A cluster of caches in one process, for tests and for programs with several caches.
///
/// A node that is dropped without [`leave_cluster`](crate::HydraCache::leave_cluster) stays in the list, as
/// if its process had crashed. Remove it with [`leave`](Self::leave).
///
/// ```
/// # mod hydracache { pub use hydracache_runtime as cluster; }
/// use hydracache::cluster::{ClusterCandidate, InMemoryCluster};
///
/// # fn main() -> hydracache_runtime::CacheResult<()> {
/// let cluster = InMemoryCluster::new("orders");
/// cluster.join_member(ClusterCandidate::member("member-a"))?;
/// let owner = cluster.owner_for_key("order:7").owner.expect("there is a member");
/// assert_eq!(owner.node_id(), "member-a");
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct InMemoryCluster {
    membership: ClusterMembership,
    bus: Arc<InMemoryInvalidationBus>,
}

impl InMemoryCluster {
    /// A cluster without nodes.
    pub fn new(name: impl Into<String>) -> Self {
        Self { membership: ClusterMembership::new(name), bus: Arc::default() }
    }

    /// Admits a node without a cache, such as a member of another process. See
    /// [`ClusterNodes::join`](crate::ClusterNodes::join).
    ///
    /// # Errors
    ///
    /// [`NodeReplaced`](crate::ErrorKind::NodeReplaced) if a node with this id and a higher generation has
    /// joined.
    pub fn join_member(&self, candidate: ClusterCandidate) -> CacheResult<ClusterNode> {
        self.membership.join(candidate)
    }

    /// Removes a node, and returns it. Returns `None` if it is not there, or was replaced by a newer
    /// generation.
    pub fn leave(&self, node_id: &str, generation: ClusterGeneration) -> Option<ClusterNode> {
        self.membership.leave(node_id, generation)
    }

    /// Finds the member that owns `key`. O(members).
    pub fn owner_for_key(&self, key: impl Into<String>) -> ClusterOwner {
        self.membership.owner_for_key(key)
    }

    /// The counters of [`owner_for_key`](Self::owner_for_key).
    pub fn ownership_diagnostics(&self) -> ClusterOwnershipDiagnostics {
        self.membership.ownership_diagnostics()
    }
}

#[async_trait]
impl ClusterControlPlane for InMemoryCluster {
    async fn join(&self, candidate: ClusterCandidate) -> CacheResult<ClusterNode> {
        self.membership.join(candidate)
    }

    async fn leave(&self, node_id: &str, generation: ClusterGeneration) -> CacheResult<Option<ClusterNode>> {
        Ok(self.membership.leave(node_id, generation))
    }

    fn membership(&self) -> &ClusterMembership {
        &self.membership
    }

    fn invalidation_bus(&self) -> Arc<dyn CacheInvalidationBus> {
        Arc::clone(&self.bus) as _
    }
}
