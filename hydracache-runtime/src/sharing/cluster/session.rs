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
use crate::base::error::{CacheResult, Error, ErrorKind};
use crate::base::secrets::masked;
use crate::base::sync::{Arc, PlainMutex};
use crate::base::time::sleep::system_sleep;
use crate::lease::ClusterLease;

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
    joining: PlainMutex<Joining>,
}

/// The state of a cache that joins in the background.
#[derive(Debug, Default)]
struct Joining {
    last_error: Option<Error>,
    /// `leave` was called, so an admission that comes later must be undone.
    must_leave: bool,
}

/// The lease of a cache that is used before it has joined.
#[derive(Debug)]
pub(crate) struct LeaseOnceJoined {
    pub(crate) session: Arc<Session>,
    /// The lease of the cluster, if it has leases.
    pub(crate) lease: Option<Arc<dyn ClusterLease>>,
}

impl ClusterLease for LeaseOnceJoined {
    fn is_valid(&self) -> bool {
        self.session.has_joined() && self.lease.as_ref().is_none_or(|lease| lease.is_valid())
    }

    fn is_current(&self) -> bool {
        self.session.has_joined() && self.lease.as_ref().is_none_or(|lease| lease.is_current())
    }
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
            joining: PlainMutex::default(),
        }
    }

    pub(crate) fn is_of(&self, node: &dyn ClusterControlPlane) -> bool {
        std::ptr::addr_eq(Arc::as_ptr(&self.control_plane), node)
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

    pub(crate) fn has_joined(&self) -> bool {
        self.node.get().is_some()
    }

    /// Why the last attempt to join in the background has failed.
    pub(crate) fn join_error(&self) -> Option<Error> {
        self.joining.lock().last_error.clone()
    }

    pub(crate) async fn join(&self, candidate: ClusterCandidate) -> CacheResult<()> {
        let node = self.get_admitted(candidate).await?;
        // This cannot fail, because the builder joins once.
        let _ = self.node.set(node);
        Ok(())
    }

    /// Joins the cluster, then tells others about it. Leaves again if they cannot be told.
    async fn get_admitted(&self, candidate: ClusterCandidate) -> CacheResult<ClusterNode> {
        let node = self.control_plane.join(candidate.clone()).await?;
        if let Some(discovery) = &self.discovery
            && let Err(error) = discovery.announce(candidate.generation(node.generation())).await
        {
            self.control_plane.leave(node.node_id(), node.generation()).await?;
            return Err(error);
        }
        Ok(node)
    }

    /// As [`join`](Self::join), but tries again while the cluster cannot decide. `on_admission` runs before
    /// the cache counts as joined.
    pub(crate) async fn keep_joining(
        self: Arc<Self>,
        candidate: ClusterCandidate,
        on_admission: impl FnOnce(),
    ) {
        let node = loop {
            let error = match self.get_admitted(candidate.clone()).await {
                Ok(node) => break node,
                Err(error) => error,
            };
            let is_first = self.joining.lock().last_error.replace(error.clone()).is_none();
            if error.kind() != ErrorKind::Backend {
                return tracing::error!(error = %masked(&error), "this node cannot join its cluster");
            }
            if is_first {
                tracing::warn!(error = %masked(&error), "this node has not joined its cluster yet, and keeps trying");
            }
            system_sleep(JOIN_AGAIN).await;
        };
        on_admission();
        let _ = self.node.set(node);
        // `leave` sets the flag and then looks for the node, and this does it in the other order. So at least
        // one of the two sees the other, and the node leaves.
        let must_leave = self.joining.lock().must_leave;
        if must_leave && let Err(error) = self.leave().await {
            tracing::warn!(error = %masked(&error), "this node was admitted after `leave_cluster`; call that again");
        }
    }

    /// Leaves the cluster. Returns the node, unless it has left before or was replaced.
    pub(crate) async fn leave(&self) -> CacheResult<Option<ClusterNode>> {
        // A request to join may be on its way. `keep_joining` then leaves as soon as it is admitted.
        self.joining.lock().must_leave = true;
        let Some(node) = self.node.get() else { return Ok(None) };
        // The node is withdrawn first, so that nobody who trusts the discovery admits it again. It leaves
        // even if that fails.
        let withdrawn = match &self.discovery {
            Some(discovery) => discovery.withdraw(node.node_id(), node.generation()).await,
            None => Ok(()),
        };
        let left = self.control_plane.leave(node.node_id(), self.generation(node)).await?;
        withdrawn.map(|()| left)
    }

    /// The generation that this process has now, which is a newer one if it has joined again by itself.
    ///
    /// Call it after reading the membership. Otherwise the membership could show that newer generation first,
    /// and the process would take itself for replaced.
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
        let node = self.node.get()?;
        let nodes = self.membership().nodes();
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
