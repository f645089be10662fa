//! What a cache reports about its cluster.

use std::time::Duration;

use super::candidate::{ClusterCandidate, ClusterGeneration, ClusterRole};

/// A cache as a node of its cluster, from
/// [`HydraCache::cluster_diagnostics`](crate::HydraCache::cluster_diagnostics).
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ClusterDiagnostics {
    /// The name of the cluster.
    pub cluster: String,
    /// The role of this node.
    pub role: ClusterRole,
    /// The name of this node.
    pub node_id: String,
    /// The generation with which this node has joined.
    pub generation: ClusterGeneration,
    /// The number of the last change in the cluster that this node knows of.
    pub epoch: u64,
    /// The addresses that this node was given to find others.
    pub bootstrap: Vec<String>,
    /// The number of members in the cluster.
    pub member_count: usize,
    /// The number of clients in the cluster.
    pub client_count: usize,
    /// Whether this node belongs to the cluster.
    pub lifecycle: ClusterLifecycle,
}

/// How far a node has followed the log of its cluster, for operators. From
/// [`ClusterControlPlane::log_status`](crate::ClusterControlPlane::log_status).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClusterLogStatus {
    /// The position in the log up to which this node has executed all invalidations.
    pub position: u64,
    /// The node id of the leader. Without one, no invalidation becomes final.
    pub leader: Option<String>,
    /// How long this node may still answer from its caches if it is isolated.
    pub lease: Duration,
}

impl ClusterDiagnostics {
    /// The number of members and clients.
    pub fn participant_count(&self) -> usize {
        self.member_count + self.client_count
    }

    /// The number of [`bootstrap`](Self::bootstrap) addresses.
    pub fn bootstrap_count(&self) -> usize {
        self.bootstrap.len()
    }

    /// Whether this node is a client.
    pub fn is_client_role(&self) -> bool {
        self.role == ClusterRole::Client
    }

    /// Whether this node is a member.
    pub fn is_member_role(&self) -> bool {
        self.role == ClusterRole::Member
    }

    /// Whether the cluster has members.
    pub fn has_members(&self) -> bool {
        self.member_count > 0
    }

    /// Whether the cluster has clients.
    pub fn has_clients(&self) -> bool {
        self.client_count > 0
    }

    /// Whether there are [`bootstrap`](Self::bootstrap) addresses.
    pub fn has_bootstrap(&self) -> bool {
        !self.bootstrap.is_empty()
    }

    /// Whether the cluster has more than one node.
    pub fn has_multiple_participants(&self) -> bool {
        self.participant_count() > 1
    }

    /// Whether this node belongs to the cluster, and the cluster has members.
    pub fn is_operational(&self) -> bool {
        self.lifecycle.is_running() && self.has_members()
    }
}

/// Whether a node belongs to its cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum ClusterLifecycle {
    /// The node belongs to the cluster.
    Running,
    /// The node has left, or was removed.
    Stopped,
    /// A newer generation with the same node id has joined instead. Other caches no longer get the
    /// invalidations of this one.
    Replaced,
}

impl ClusterLifecycle {
    /// Whether the node belongs to the cluster.
    pub fn is_running(self) -> bool {
        self == Self::Running
    }

    /// Whether the node has left the cluster or was removed.
    pub fn is_stopped(self) -> bool {
        self == Self::Stopped
    }
}

/// What the discovery of a cache has found.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ClusterDiscoveryDiagnostics {
    /// The nodes that were found.
    pub candidates: Vec<ClusterCandidate>,
}

impl ClusterDiscoveryDiagnostics {
    /// The number of nodes that were found.
    pub fn candidate_count(&self) -> usize {
        self.candidates.len()
    }

    /// Whether any node was found.
    pub fn has_candidates(&self) -> bool {
        !self.candidates.is_empty()
    }
}

/// How often owners of keys were looked up.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct ClusterOwnershipDiagnostics {
    /// The name of the algorithm: `rendezvous`.
    pub resolver: &'static str,
    /// The number of look-ups.
    pub resolutions: u64,
    /// How many of them found no member.
    pub without_owner: u64,
}

impl ClusterOwnershipDiagnostics {
    /// How many look-ups found an owner.
    pub fn owner_found(&self) -> u64 {
        self.resolutions - self.without_owner
    }
}
