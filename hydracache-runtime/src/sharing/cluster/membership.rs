//! The nodes of a running cluster, shared by everybody who needs them.

use std::sync::atomic::{AtomicU64, Ordering};

use super::candidate::{ClusterCandidate, ClusterGeneration};
use super::diagnostics::ClusterOwnershipDiagnostics;
use super::membership_events::{ClusterChange, ClusterMembershipEvent, ClusterMembershipEvents};
use super::nodes::{ClusterNode, ClusterNodes};
use super::ownership::RESOLVER;
use crate::base::error::CacheResult;
use crate::base::sync::{Arc, PlainMutex};
use crate::sharing::bus::Log;

/// How many changes a subscriber may be behind.
const KEPT_EVENTS: usize = 256;

/// The nodes of a running cluster: the part of a [`ClusterControlPlane`](crate::ClusterControlPlane) that
/// every implementation needs.
///
/// This applies changes, tells subscribers about them, finds the owners of keys and counts these look-ups. A
/// control plane owns one, and decides when a change is made.
///
/// ```
/// # mod hydracache { pub use hydracache_runtime as cluster; }
/// use hydracache::cluster::{ClusterCandidate, ClusterMembership};
///
/// # fn main() -> hydracache_runtime::CacheResult<()> {
/// let membership = ClusterMembership::new("orders");
/// let node = membership.join(ClusterCandidate::member("member-a"))?;
/// assert_eq!(membership.owner_for_key("order:7").owner, Some(node));
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct ClusterMembership {
    cluster: String,
    /// Replaced by each change, so that readers need the lock only for a moment.
    nodes: PlainMutex<Arc<ClusterNodes>>,
    events: Log<ClusterMembershipEvent>,
    resolutions: AtomicU64,
    without_owner: AtomicU64,
}

impl ClusterMembership {
    /// A cluster without nodes.
    pub fn new(cluster: impl Into<String>) -> Self {
        Self {
            cluster: cluster.into(),
            nodes: PlainMutex::default(),
            events: Log::new(KEPT_EVENTS),
            resolutions: AtomicU64::new(0),
            without_owner: AtomicU64::new(0),
        }
    }

    /// The name of the cluster.
    pub fn cluster(&self) -> &str {
        &self.cluster
    }

    /// The nodes at this moment.
    pub fn nodes(&self) -> Arc<ClusterNodes> {
        Arc::clone(&self.nodes.lock())
    }

    /// Subscribes to all changes from now on.
    pub fn subscribe(&self) -> ClusterMembershipEvents {
        ClusterMembershipEvents(self.events.subscribe())
    }

    /// Adds a node that is ready, in the next epoch. See [`ClusterNodes::join`].
    ///
    /// # Errors
    ///
    /// [`NodeReplaced`](crate::ErrorKind::NodeReplaced) if a node with this id and a higher generation has
    /// joined.
    pub fn join(&self, candidate: ClusterCandidate) -> CacheResult<ClusterNode> {
        self.change(ClusterChange::Joined, |nodes, epoch| {
            let joined = nodes.join(epoch, candidate)?;
            let node_id = joined.node_id().to_owned();
            let generation = joined.generation();
            nodes.set_ready(epoch, &node_id, generation);
            Ok(nodes.get(&node_id).expect("it has just joined").clone())
        })
    }

    /// Removes a node in the next epoch, and returns it. See [`ClusterNodes::leave`].
    pub fn leave(&self, node_id: &str, generation: ClusterGeneration) -> Option<ClusterNode> {
        self.change(ClusterChange::Left, |nodes, epoch| nodes.leave(epoch, node_id, generation).ok_or(()))
            .ok()
    }

    /// Replaces all nodes by those of a later epoch, and tells the subscribers who has joined and left. For
    /// control planes that get the nodes from elsewhere. Does nothing if `nodes` are not newer.
    pub fn replace(&self, nodes: ClusterNodes) {
        let mut current = self.nodes.lock();
        let epoch = nodes.epoch();
        if epoch <= current.epoch() {
            return;
        }
        for node in current.all() {
            // A node that was replaced by a newer generation has not left.
            if nodes.get(node.node_id()).is_none() {
                self.record(epoch, ClusterChange::Left, node);
            }
        }
        for node in nodes.all() {
            let before = current.get(node.node_id());
            let is_new = before.is_none_or(|before| before.generation() != node.generation());
            if is_new {
                self.record(epoch, ClusterChange::Joined, node);
            }
        }
        *current = Arc::new(nodes);
        drop(current);
        self.events.wake_readers();
    }

    /// Adds an event for the subscribers. Call it under the lock of the nodes, so that the events have the
    /// order of the changes. Wake the readers after that lock is released.
    fn record(&self, epoch: u64, change: ClusterChange, node: &ClusterNode) {
        self.events.append(None, ClusterMembershipEvent::new(epoch, change, node.clone()));
    }

    /// Makes a change and tells the subscribers, unless it has changed nothing.
    fn change<E>(
        &self,
        change: ClusterChange,
        make: impl FnOnce(&mut ClusterNodes, u64) -> Result<ClusterNode, E>,
    ) -> Result<ClusterNode, E> {
        let mut nodes = self.nodes.lock();
        let epoch = nodes.epoch() + 1;
        let node = make(Arc::make_mut(&mut nodes), epoch)?;
        let has_changed = nodes.epoch() == epoch;
        if has_changed {
            self.record(epoch, change, &node);
        }
        drop(nodes);
        self.events.wake_readers();
        Ok(node)
    }

    /// Finds the member that owns `key`. O(members).
    pub fn owner_for_key(&self, key: impl Into<String>) -> ClusterOwner {
        let key = key.into();
        let nodes = self.nodes();
        let owner = nodes.owner(&key).cloned();
        self.resolutions.fetch_add(1, Ordering::Relaxed);
        if owner.is_none() {
            self.without_owner.fetch_add(1, Ordering::Relaxed);
        }
        ClusterOwner {
            key,
            owner,
            member_count: nodes.owners().count(),
            epoch: nodes.epoch(),
            resolver: RESOLVER,
        }
    }

    /// The counters of [`owner_for_key`](Self::owner_for_key).
    pub fn ownership_diagnostics(&self) -> ClusterOwnershipDiagnostics {
        // `owner_found` subtracts the two, so `without_owner` must never be the higher one. It is read first,
        // and the maximum makes up for the relaxed ordering.
        let without_owner = self.without_owner.load(Ordering::Relaxed);
        let resolutions = self.resolutions.load(Ordering::Relaxed).max(without_owner);
        ClusterOwnershipDiagnostics { resolver: RESOLVER, resolutions, without_owner }
    }
}

/// The owner of a key, as [`ClusterMembership::owner_for_key`] has found it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ClusterOwner {
    /// The key.
    pub key: String,
    /// The member that owns the key. `None` if the cluster has no members that own keys.
    pub owner: Option<ClusterNode>,
    /// The number of members among which it was chosen.
    pub member_count: usize,
    /// The epoch of the cluster in which this is true.
    pub epoch: u64,
    /// The name of the algorithm: `rendezvous`.
    pub resolver: &'static str,
}

impl ClusterOwner {
    /// Whether a member owns the key.
    pub fn has_owner(&self) -> bool {
        self.owner.is_some()
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    #[test]
    fn subscribers_hear_who_has_joined_and_left_when_all_nodes_are_replaced() {
        let candidate = |node_id: &str, generation| {
            ClusterCandidate::member(node_id).generation(ClusterGeneration::new(generation))
        };
        let membership = ClusterMembership::new("orders");
        let mut nodes = ClusterNodes::default();
        nodes.join(1, candidate("a", 1)).unwrap();
        nodes.join(2, candidate("b", 2)).unwrap();
        membership.replace(nodes.clone());
        let mut events = membership.subscribe();
        let next = nodes.join(3, candidate("b", 3)).map(drop).and_then(|()| nodes.join(4, candidate("c", 4)));
        next.unwrap();
        nodes.leave(5, "a", ClusterGeneration::new(1)).unwrap();
        for _ in 0..2 {
            membership.replace(nodes.clone());
        }
        let mut heard = Vec::new();
        while let Some(event) = events.recv().now_or_never() {
            let event = event.unwrap();
            heard.push((event.epoch, event.change, event.node.node_id().to_owned()));
        }
        let expected =
            [(ClusterChange::Left, "a"), (ClusterChange::Joined, "b"), (ClusterChange::Joined, "c")];
        assert_eq!(heard, expected.map(|(change, node_id)| (5, change, node_id.to_owned())));
        assert_eq!(*membership.nodes(), nodes);
    }
}
