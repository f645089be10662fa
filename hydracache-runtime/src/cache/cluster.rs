//! [`HydraCache`] as a node of a cluster.

use super::HydraCache;
use super::cluster_builder::ClusterBuilder;
use crate::base::error::CacheResult;
use crate::sharing::cluster::{
    ClusterDiagnostics, ClusterDiscoveryDiagnostics, ClusterMembershipEvents, ClusterNode,
    ClusterOwnershipDiagnostics, ClusterRole,
};
use crate::sharing::session;

/// # Join a cluster
impl HydraCache {
    /// A builder for the cache of a cluster member. Members own keys.
    #[cfg(not(all(target_family = "wasm", target_os = "unknown")))]
    pub fn member() -> ClusterBuilder {
        ClusterBuilder::new(ClusterRole::Member)
    }

    /// A builder for the cache of a cluster client (near cache). Clients own no keys.
    #[cfg(not(all(target_family = "wasm", target_os = "unknown")))]
    pub fn client() -> ClusterBuilder {
        ClusterBuilder::new(ClusterRole::Client)
    }

    /// The state of this cache as a node of its cluster. `None` if it was not built for a cluster, or has not
    /// joined it yet.
    pub fn cluster_diagnostics(&self) -> Option<ClusterDiagnostics> {
        session(&self.engine)?.diagnostics()
    }

    /// The nodes that the discovery of this cache has found. `None` without a discovery.
    pub fn cluster_discovery_diagnostics(&self) -> Option<ClusterDiscoveryDiagnostics> {
        session(&self.engine)?.discovery_diagnostics()
    }

    /// How often owners of keys were looked up in the cluster. `None` if the cache was not built for a
    /// cluster.
    pub fn cluster_ownership_diagnostics(&self) -> Option<ClusterOwnershipDiagnostics> {
        Some(session(&self.engine)?.membership().ownership_diagnostics())
    }

    /// Subscribes to the nodes that join and leave from now on. `None` if the cache was not built for a
    /// cluster.
    ///
    /// ```
    /// # mod hydracache { pub use {hydracache_runtime as cluster, hydracache_runtime::*}; }
    /// use std::sync::Arc;
    /// use hydracache::HydraCache;
    /// use hydracache::cluster::{ClusterCandidate, ClusterChange, InMemoryCluster};
    ///
    /// # async fn example() -> Result<(), Box<dyn std::error::Error>> {
    /// let cluster = Arc::new(InMemoryCluster::new("orders"));
    /// let cache = HydraCache::member().shared_cluster(cluster.clone()).node_id("member-a").start().await?;
    /// let mut changes = cache.subscribe_cluster_membership().expect("it belongs to a cluster");
    /// cluster.join_member(ClusterCandidate::member("member-b"))?;
    /// let event = changes.recv().await?;
    /// assert_eq!((event.change, event.node.node_id()), (ClusterChange::Joined, "member-b"));
    /// # Ok(())
    /// # }
    /// ```
    pub fn subscribe_cluster_membership(&self) -> Option<ClusterMembershipEvents> {
        Some(session(&self.engine)?.membership().subscribe())
    }

    /// Leaves the cluster. Returns the node, or `None` if the cache belongs to no cluster, has left before,
    /// or was replaced by a newer generation.
    ///
    /// The cache keeps its entries. It still exchanges invalidations with the cluster, so that they do not
    /// become stale.
    ///
    /// # Errors
    ///
    /// Errors of the cluster and of the discovery. Call it again then.
    pub async fn leave_cluster(&self) -> CacheResult<Option<ClusterNode>> {
        match session(&self.engine) {
            None => Ok(None),
            Some(session) => session.leave().await,
        }
    }
}
