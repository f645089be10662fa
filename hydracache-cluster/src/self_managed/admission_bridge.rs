//! [`ClusterAdmissionBridge`]: admits the nodes that discovery finds.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use hydracache_runtime::{
    CacheResult, ClusterCandidate, ClusterControlPlane, ClusterDiscovery, ClusterNode, ErrorKind,
};

/// Connects discovery and a control plane: each new node that discovery finds joins the cluster.
///
/// ```
/// # mod hydracache { pub use hydracache_runtime as cluster; }
/// use std::sync::Arc;
///
/// use hydracache_cluster::ClusterAdmissionBridge;
/// use hydracache::cluster::{ClusterCandidate, ClusterDiscovery, InMemoryCluster, InMemoryClusterDiscovery};
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> hydracache_runtime::CacheResult<()> {
/// let (discovery, cluster) =
///     (Arc::new(InMemoryClusterDiscovery::new()), Arc::new(InMemoryCluster::new("orders")));
/// let bridge = ClusterAdmissionBridge::new(discovery.clone(), cluster);
/// discovery.announce(ClusterCandidate::member("member-a")).await?;
/// assert_eq!(bridge.poll().await?.len(), 1);
/// assert_eq!(bridge.poll().await?.len(), 0, "it has joined before");
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct ClusterAdmissionBridge {
    discovery: Arc<dyn ClusterDiscovery>,
    control_plane: Arc<dyn ClusterControlPlane>,
    /// The last candidate of each node that was passed on.
    admitted: Mutex<BTreeMap<String, ClusterCandidate>>,
}

impl ClusterAdmissionBridge {
    /// Admits what `discovery` finds to the cluster of `control_plane`.
    pub fn new(discovery: Arc<dyn ClusterDiscovery>, control_plane: Arc<dyn ClusterControlPlane>) -> Self {
        Self { discovery, control_plane, admitted: Mutex::default() }
    }

    /// Admits the nodes that are new since the last call, and returns them. Call it regularly.
    ///
    /// A candidate that a later start of its node has replaced is ignored.
    ///
    /// # Errors
    ///
    /// Those of the control plane. The next call tries the remaining nodes again.
    pub async fn poll(&self) -> CacheResult<Vec<ClusterNode>> {
        let mut joined = Vec::new();
        for candidate in self.discovery.candidates() {
            let admitted = || self.admitted.lock().unwrap_or_else(PoisonError::into_inner);
            if admitted().get(candidate.node_id()) == Some(&candidate) {
                continue;
            }
            match self.control_plane.join(candidate.clone()).await {
                Ok(node) => joined.push(node),
                Err(error) if error.kind() == ErrorKind::NodeReplaced => {}
                Err(error) => return Err(error),
            }
            admitted().insert(candidate.node_id().to_owned(), candidate);
        }
        Ok(joined)
    }
}
