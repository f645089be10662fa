//! One cache as a node of a cluster.

use std::sync::OnceLock;
use std::time::Duration;

use super::candidate::{ClusterCandidate, ClusterGeneration};
use super::control_plane::ClusterControlPlane;
use super::diagnostics::{
    ClusterDiagnostics, ClusterDiscoveryDiagnostics, ClusterLifecycle, ClusterLogStatus,
};
use super::discovery::ClusterDiscovery;
use super::loads::{ClusterLoads, PeerFunctions};
use super::membership::ClusterMembership;
use super::nodes::ClusterNode;
use super::slow_owners::SlowOwners;
use crate::base::error::{CacheResult, ErrorKind};
use crate::base::sync::Arc;
use crate::base::time::sleep::system_sleep;

/// The pause between two attempts to join in the background.
const JOIN_AGAIN: Duration = Duration::from_secs(1);

/// The connection of one cache to its cluster.
#[derive(Debug)]
pub(crate) struct Session {
    control_plane: Arc<dyn ClusterControlPlane>,
    discovery: Option<Arc<dyn ClusterDiscovery>>,
    bootstrap: Vec<String>,
    loads: Option<Arc<dyn ClusterLoads>>,
    pub(crate) slow_owners: SlowOwners,
    /// Set when the cache has joined.
    node: OnceLock<ClusterNode>,
}

impl Session {
    pub(crate) fn new(
        control_plane: Arc<dyn ClusterControlPlane>,
        discovery: Option<Arc<dyn ClusterDiscovery>>,
        bootstrap: Vec<String>,
    ) -> Self {
        let loads = control_plane.loads();
        Self {
            control_plane,
            discovery,
            bootstrap,
            loads,
            slow_owners: SlowOwners::default(),
            node: OnceLock::new(),
        }
    }

    /// How functions run at the owners of their keys, if the cluster can do that.
    pub(crate) fn loads(&self) -> Option<&Arc<dyn ClusterLoads>> {
        self.loads.as_ref()
    }

    pub(crate) fn log_status(&self) -> Option<ClusterLogStatus> {
        self.control_plane.log_status()
    }

    pub(crate) fn failure(&self) -> Option<String> {
        self.control_plane.failure()
    }

    pub(crate) fn missing_nodes(&self) -> Vec<String> {
        self.control_plane.missing_nodes()
    }

    pub(crate) fn spare_voters(&self) -> Option<usize> {
        self.control_plane.spare_voters()
    }

    pub(crate) fn serve(&self, functions: Arc<dyn PeerFunctions>) {
        self.control_plane.serve(functions);
    }

    pub(crate) fn membership(&self) -> &ClusterMembership {
        self.control_plane.membership()
    }

    /// Joins the cluster, then tells others about it. Leaves again if they cannot be told.
    pub(crate) async fn join(&self, candidate: ClusterCandidate) -> CacheResult<()> {
        let node = self.control_plane.join(candidate.clone()).await?;
        if let Some(discovery) = &self.discovery
            && let Err(error) = discovery.announce(candidate.generation(node.generation())).await
        {
            self.control_plane.leave(node.node_id(), node.generation()).await?;
            return Err(error);
        }
        // The builder joins once.
        let _ = self.node.set(node);
        Ok(())
    }

    /// As [`join`](Self::join), but tries again while the cluster cannot decide.
    pub(crate) async fn keep_joining(self: Arc<Self>, candidate: ClusterCandidate) {
        while let Err(error) = self.join(candidate.clone()).await {
            if error.kind() != ErrorKind::Backend {
                return tracing::error!(%error, "this node cannot join its cluster");
            }
            tracing::debug!(%error, "this node has not joined its cluster yet");
            system_sleep(JOIN_AGAIN).await;
        }
    }

    /// Leaves the cluster. Returns the node, unless it has left before or was replaced.
    pub(crate) async fn leave(&self) -> CacheResult<Option<ClusterNode>> {
        let Some(node) = self.node.get() else { return Ok(None) };
        // First, so that nobody who trusts the discovery admits the node again.
        let withdrawn = match &self.discovery {
            Some(discovery) => discovery.withdraw(node.node_id(), node.generation()).await,
            None => Ok(()),
        };
        let left = self.control_plane.leave(node.node_id(), self.generation(node)).await?;
        withdrawn.map(|()| left)
    }

    /// Read it after the membership, or the process could take itself for its successor.
    fn generation(&self, joined: &ClusterNode) -> ClusterGeneration {
        self.control_plane.own_generation().unwrap_or(joined.generation())
    }

    /// Returns an error if a newer generation has joined instead of this node.
    pub(super) fn check_current(&self) -> CacheResult<()> {
        match self.node.get() {
            None => Ok(()),
            Some(node) => self.membership().nodes().check_current(node.node_id(), self.generation(node)),
        }
    }

    pub(crate) fn diagnostics(&self) -> Option<ClusterDiagnostics> {
        let (node, nodes) = (self.node.get()?, self.membership().nodes());
        let lifecycle = match nodes.get(node.node_id()) {
            None => ClusterLifecycle::Stopped,
            Some(known) if known.generation() == self.generation(node) => ClusterLifecycle::Running,
            Some(_) => ClusterLifecycle::Replaced,
        };
        Some(ClusterDiagnostics {
            cluster: self.membership().cluster().to_owned(),
            role: node.role(),
            node_id: node.node_id().to_owned(),
            generation: self.generation(node),
            epoch: nodes.epoch(),
            bootstrap: self.bootstrap.clone(),
            member_count: nodes.members().count(),
            client_count: nodes.clients().count(),
            lifecycle,
        })
    }

    pub(crate) fn discovery_diagnostics(&self) -> Option<ClusterDiscoveryDiagnostics> {
        let discovery = self.discovery.as_ref()?;
        Some(ClusterDiscoveryDiagnostics { candidates: discovery.candidates() })
    }
}
