//! The trait that admits nodes to a cluster.

use std::fmt;
use std::time::Duration;

use async_trait::async_trait;

use super::candidate::{ClusterCandidate, ClusterGeneration};
use super::diagnostics::ClusterLogStatus;
use super::loads::{ClusterLoads, PeerFunctions};
use super::membership::ClusterMembership;
use super::nodes::ClusterNode;
use crate::base::error::CacheResult;
use crate::base::sync::Arc;
use crate::lease::ClusterLease;
use crate::sharing::bus::CacheInvalidationBus;

/// Decides which nodes belong to a cluster, and connects their caches.
///
/// [`InMemoryCluster`](crate::InMemoryCluster) implements it within one process.
#[async_trait]
pub trait ClusterControlPlane: fmt::Debug + Send + Sync + 'static {
    /// Admits a member or a client. Returns it with the generation that it got.
    ///
    /// # Errors
    ///
    /// [`NodeReplaced`](crate::ErrorKind::NodeReplaced) if a node with this id and a higher generation has
    /// joined. [`Backend`](crate::ErrorKind::Backend) if the cluster cannot decide now.
    ///
    /// # Cancellation
    ///
    /// If the future is dropped early, the node may or may not have joined.
    async fn join(&self, candidate: ClusterCandidate) -> CacheResult<ClusterNode>;

    /// Removes a node, and returns it. Returns `None` if it is not there, or was replaced by a newer
    /// generation.
    ///
    /// # Errors
    ///
    /// [`Backend`](crate::ErrorKind::Backend) if the cluster cannot decide now.
    ///
    /// # Cancellation
    ///
    /// If the future is dropped early, the node may or may not have left.
    async fn leave(&self, node_id: &str, generation: ClusterGeneration) -> CacheResult<Option<ClusterNode>>;

    /// Returns why the other nodes refuse the login of this one, if they do so within `limit`.
    #[doc(hidden)]
    async fn refused_login(&self, limit: Duration) -> Option<String> {
        let _ = limit;
        None
    }

    /// The nodes that this process knows of.
    fn membership(&self) -> &ClusterMembership;

    /// The bus that carries the invalidations of all caches in the cluster.
    fn invalidation_bus(&self) -> Arc<dyn CacheInvalidationBus>;

    /// The lease without which a cache of this node may not answer. Called once, when the cache is built.
    ///
    /// The default implementation returns `None`: the cache always answers. An invalidation by another node
    /// then takes effect when its message arrives.
    fn lease(&self) -> Option<Arc<dyn ClusterLease>> {
        None
    }

    /// How functions with `loader` run at the owners of their keys. Called once, when the cache has joined.
    ///
    /// The default implementation returns `None`: each node loads for itself.
    fn loads(&self) -> Option<Arc<dyn ClusterLoads>> {
        None
    }

    /// This process can run these functions for other nodes from now on.
    /// [`Runtime::serve_peers`](crate::Runtime::serve_peers) calls it.
    ///
    /// The default implementation does nothing.
    fn serve(&self, functions: Arc<dyn PeerFunctions>) {
        drop(functions);
    }

    /// How far this node has followed the log of the cluster.
    ///
    /// The default implementation returns `None`, for clusters without a log.
    fn log_status(&self) -> Option<ClusterLogStatus> {
        None
    }

    /// Why this node cannot work until somebody acts, with the fix. The default implementation returns
    /// `None`.
    fn failure(&self) -> Option<String> {
        None
    }

    /// The ids of the nodes that do not answer, and have neither left nor been replaced. The default
    /// implementation returns none.
    fn missing_nodes(&self) -> Vec<String> {
        Vec::new()
    }

    /// How many more voters may fail before the cluster stops. The default implementation returns `None`, for
    /// clusters without votes.
    fn spare_voters(&self) -> Option<usize> {
        None
    }

    /// The generation that this process has now, if it joins again by itself after it was evicted.
    ///
    /// The default implementation returns `None`: the generation from [`join`](Self::join) stays.
    fn own_generation(&self) -> Option<ClusterGeneration> {
        None
    }

    /// Same as [`join`](Self::join).
    async fn join_member(&self, candidate: ClusterCandidate) -> CacheResult<ClusterNode> {
        self.join(candidate).await
    }
}
