//! A node that wants to join a cluster.

use std::fmt;

use serde::{Deserialize, Serialize};

/// What a node does in its cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum ClusterRole {
    /// Owns keys and answers other nodes.
    Member,
    /// Has a cache of its own (near cache), but owns no keys.
    Client,
}

impl fmt::Display for ClusterRole {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Member => "member",
            Self::Client => "client",
        })
    }
}

/// The number of one start of a node. Each restart gets a higher one.
///
/// So the cluster can tell a restarted process from the one that it replaces, even if the old process still
/// runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ClusterGeneration(u64);

impl ClusterGeneration {
    /// The generation with this number.
    pub const fn new(number: u64) -> Self {
        Self(number)
    }

    /// The number.
    pub const fn get(self) -> u64 {
        self.0
    }
}

impl fmt::Display for ClusterGeneration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// A node that wants to join a cluster, and how others can reach it.
///
/// ```
/// # mod hydracache { pub use hydracache_runtime as cluster; }
/// use hydracache::cluster::{ClusterCandidate, ClusterGeneration, ClusterRole};
///
/// let candidate = ClusterCandidate::member("member-a")
///     .generation(ClusterGeneration::new(1))
///     .peer_fetch_base_url("http://10.0.0.1:3000");
/// assert_eq!((candidate.node_id(), candidate.role()), ("member-a", ClusterRole::Member));
/// ```
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[must_use = "a candidate does nothing until it is passed to a cluster"]
pub struct ClusterCandidate {
    node_id: String,
    role: ClusterRole,
    pub(super) generation: Option<ClusterGeneration>,
    pub(super) weight: u32,
    pub(super) address: Option<String>,
    pub(super) peer_fetch_base_url: Option<String>,
    pub(super) diagnostics_endpoint: Option<String>,
}

impl ClusterCandidate {
    pub(crate) fn new(node_id: impl Into<String>, role: ClusterRole) -> Self {
        Self {
            node_id: node_id.into(),
            role,
            generation: None,
            weight: 1,
            address: None,
            peer_fetch_base_url: None,
            diagnostics_endpoint: None,
        }
    }

    pub(crate) fn with_node_id(self, node_id: impl Into<String>) -> Self {
        Self { node_id: node_id.into(), ..self }
    }

    /// A member with this node id. The id must be unique in the cluster and stay the same after a restart.
    pub fn member(node_id: impl Into<String>) -> Self {
        Self::new(node_id, ClusterRole::Member)
    }

    /// A client with this node id. The id must be unique in the cluster.
    pub fn client(node_id: impl Into<String>) -> Self {
        Self::new(node_id, ClusterRole::Client)
    }

    /// Sets the generation (default: the cluster chooses one that is higher than all before).
    pub fn generation(mut self, generation: ClusterGeneration) -> Self {
        self.generation = Some(generation);
        self
    }

    /// Sets the share of keys that a member owns, relative to other members (default 1). With 0 it owns none.
    pub fn weight(mut self, weight: u32) -> Self {
        self.weight = weight;
        self
    }

    /// Sets the address at which other nodes reach this one, such as `10.0.0.1:7000`.
    pub fn address(mut self, address: impl Into<String>) -> Self {
        self.address = Some(address.into());
        self
    }

    /// Sets the URL under which other nodes read values from this one.
    pub fn peer_fetch_base_url(mut self, url: impl Into<String>) -> Self {
        self.peer_fetch_base_url = Some(url.into());
        self
    }

    /// Sets the URL under which people find the diagnostics of this node.
    pub fn diagnostics_endpoint(mut self, url: impl Into<String>) -> Self {
        self.diagnostics_endpoint = Some(url.into());
        self
    }

    /// The generation that was asked for.
    pub fn requested_generation(&self) -> Option<ClusterGeneration> {
        self.generation
    }

    /// The name of the node.
    pub fn node_id(&self) -> &str {
        &self.node_id
    }

    /// The role of the node.
    pub fn role(&self) -> ClusterRole {
        self.role
    }
}
