//! The stream of changes in a cluster.

use std::fmt;

use super::nodes::ClusterNode;
use crate::event::CacheEventRecvError;
use crate::sharing::bus::{Next, Tail};

/// A node has joined or left a cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ClusterMembershipEvent {
    /// The number of the change.
    pub epoch: u64,
    /// What has happened.
    pub change: ClusterChange,
    /// The node that has joined or left.
    pub node: ClusterNode,
}

impl ClusterMembershipEvent {
    pub(super) fn new(epoch: u64, change: ClusterChange, node: ClusterNode) -> Self {
        Self { epoch, change, node }
    }
}

/// What has happened to a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum ClusterChange {
    /// The node has joined. It replaces an older generation with the same node id, if there was one.
    Joined,
    /// The node has left, or was removed.
    Left,
}

/// A subscription to the changes in a cluster, in the order of their epochs.
///
/// The cluster never waits for a subscriber. It keeps the last 256 changes. A slower subscriber is told how
/// many it has missed. It can then read all nodes from
/// [`ClusterMembership::nodes`](crate::ClusterMembership::nodes).
pub struct ClusterMembershipEvents(pub(super) Tail<ClusterMembershipEvent>);

impl ClusterMembershipEvents {
    /// Waits for the next change.
    ///
    /// Cancel safe: no change is lost if the future is dropped.
    ///
    /// # Errors
    ///
    /// [`Lagged`](CacheEventRecvError::Lagged) if changes were missed. The next call returns the oldest
    /// change that is left. [`Closed`](CacheEventRecvError::Closed) if the cluster was dropped and all
    /// changes were read.
    pub async fn recv(&mut self) -> Result<ClusterMembershipEvent, CacheEventRecvError> {
        match self.0.next().await {
            Next::Record(event) => Ok(event),
            Next::Lagged(missed) => Err(CacheEventRecvError::Lagged(missed)),
            Next::Closed => Err(CacheEventRecvError::Closed),
        }
    }
}

impl fmt::Debug for ClusterMembershipEvents {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ClusterMembershipEvents").finish_non_exhaustive()
    }
}
