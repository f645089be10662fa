//! The rules of membership: who joins a cluster, who replaces whom, and who leaves.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::candidate::{ClusterCandidate, ClusterGeneration, ClusterRole};
use super::ownership::{self, Rank};
use crate::base::error::{CacheResult, Error, ErrorKind};

/// A node that has joined a cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterNode {
    generation: ClusterGeneration,
    is_ready: bool,
    loaders: BTreeSet<String>,
    details: ClusterCandidate,
}

impl ClusterNode {
    /// The name of the node.
    pub fn node_id(&self) -> &str {
        self.details.node_id()
    }

    /// The role of the node.
    pub fn role(&self) -> ClusterRole {
        self.details.role()
    }

    /// The generation with which the cluster has admitted the node.
    pub fn generation(&self) -> ClusterGeneration {
        self.generation
    }

    /// Whether it can answer other nodes. A member owns no keys before.
    pub fn is_ready(&self) -> bool {
        self.is_ready
    }

    /// The names of the annotated functions that it can run for other nodes.
    pub fn loaders(&self) -> &BTreeSet<String> {
        &self.loaders
    }

    /// Its share of the keys, relative to other members.
    pub fn weight(&self) -> u32 {
        self.details.weight
    }

    /// The address at which other nodes reach it.
    pub fn address(&self) -> Option<&str> {
        self.details.address.as_deref()
    }

    /// The URL under which other nodes read its values.
    pub fn peer_fetch_base_url(&self) -> Option<&str> {
        self.details.peer_fetch_base_url.as_deref()
    }

    /// The URL of its diagnostics, for people.
    pub fn diagnostics_endpoint(&self) -> Option<&str> {
        self.details.diagnostics_endpoint.as_deref()
    }
}

impl Rank for ClusterNode {
    fn name(&self) -> &str {
        self.node_id()
    }

    fn weight(&self) -> u32 {
        self.details.weight
    }
}

/// The nodes of a cluster in one epoch.
///
/// The epoch rises with each change. Nodes in the same epoch find the same owner for each key.
///
/// This is a value without locks. Every copy that goes through the same changes in the same order is equal.
/// [`ClusterMembership`](super::ClusterMembership) is the shared form for a running cluster.
///
/// ```
/// # mod hydracache { pub use hydracache_runtime as cluster; }
/// use hydracache::cluster::{ClusterCandidate, ClusterNodes};
///
/// # fn main() -> hydracache_runtime::CacheResult<()> {
/// let mut nodes = ClusterNodes::default();
/// nodes.join(1, ClusterCandidate::member("member-a"))?;
/// assert_eq!(nodes.owner("user:42"), None);
/// let generation = nodes.get("member-a").expect("it has joined").generation();
/// nodes.set_ready(2, "member-a", generation);
/// assert_eq!(nodes.owner("user:42").map(|owner| owner.node_id()), Some("member-a"));
/// assert_eq!(nodes.epoch(), 2);
/// # Ok(())
/// # }
/// ```
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterNodes {
    epoch: u64,
    /// The highest generation of any node so far, also of those that have left.
    last_generation: u64,
    nodes: BTreeMap<String, ClusterNode>,
}

impl ClusterNodes {
    /// The number of the last change.
    pub fn epoch(&self) -> u64 {
        self.epoch
    }

    /// All nodes, by name.
    pub fn all(&self) -> impl Iterator<Item = &ClusterNode> {
        self.nodes.values()
    }

    /// The nodes that own keys, by name.
    pub fn members(&self) -> impl Iterator<Item = &ClusterNode> {
        self.nodes.values().filter(|node| node.role() == ClusterRole::Member)
    }

    /// The nodes with only a near cache, by name.
    pub fn clients(&self) -> impl Iterator<Item = &ClusterNode> {
        self.nodes.values().filter(|node| node.role() == ClusterRole::Client)
    }

    /// The node with this id.
    pub fn get(&self, node_id: &str) -> Option<&ClusterNode> {
        self.nodes.get(node_id)
    }

    /// The members that own keys: those that are ready.
    pub fn owners(&self) -> impl Iterator<Item = &ClusterNode> {
        self.members().filter(|member| member.is_ready)
    }

    /// The member that owns `key`, by rendezvous hashing. `None` without ready members. O(members).
    pub fn owner(&self, key: &str) -> Option<&ClusterNode> {
        ownership::owner(&crate::key::stored::of(key), self.owners())
    }

    /// A generation that is higher than that of every node so far, also of those that have left.
    pub fn next_generation(&self) -> ClusterGeneration {
        ClusterGeneration::new(self.last_generation + 1)
    }

    /// Adds a node, which is not ready yet. `epoch` is the number of this change, and higher than all before.
    ///
    /// A node with the same id and a lower generation is replaced. Joining again with the same generation
    /// changes nothing.
    ///
    /// # Errors
    ///
    /// [`NodeReplaced`](ErrorKind::NodeReplaced) if a node with this id and a higher generation has joined.
    pub fn join(&mut self, epoch: u64, candidate: ClusterCandidate) -> CacheResult<&ClusterNode> {
        let node_id = candidate.node_id().to_owned();
        let generation = candidate.generation.unwrap_or_else(|| self.next_generation());
        self.check_current(&node_id, generation)?;
        let is_new = self.get(&node_id).is_none_or(|known| known.generation < generation);
        if is_new {
            self.epoch = epoch;
            self.last_generation = self.last_generation.max(generation.get());
            self.nodes.insert(
                node_id.clone(),
                ClusterNode { generation, is_ready: false, loaders: BTreeSet::new(), details: candidate },
            );
        }
        Ok(&self.nodes[&node_id])
    }

    /// Makes a node ready, so that it owns keys if it is a member. Does nothing if it is ready, has left or
    /// was replaced.
    pub fn set_ready(&mut self, epoch: u64, node_id: &str, generation: ClusterGeneration) {
        let Some(node) = self.current(node_id, generation) else { return };
        if !node.is_ready {
            node.is_ready = true;
            self.epoch = epoch;
        }
    }

    /// Replaces the [loaders](ClusterNode::loaders) of a node. Does nothing if it has them, has left or was
    /// replaced.
    pub fn set_loaders(
        &mut self,
        epoch: u64,
        node_id: &str,
        generation: ClusterGeneration,
        loaders: BTreeSet<String>,
    ) {
        let Some(node) = self.current(node_id, generation) else { return };
        if node.loaders != loaders {
            node.loaders = loaders;
            self.epoch = epoch;
        }
    }

    /// The node with this id, unless it has another generation.
    fn current(&mut self, node_id: &str, generation: ClusterGeneration) -> Option<&mut ClusterNode> {
        self.nodes.get_mut(node_id).filter(|node| node.generation == generation)
    }

    /// Removes a node, and returns it. Does nothing if it has left, or was replaced by a newer generation.
    pub fn leave(&mut self, epoch: u64, node_id: &str, generation: ClusterGeneration) -> Option<ClusterNode> {
        // A process that was replaced must not remove its successor.
        self.current(node_id, generation)?;
        self.epoch = epoch;
        self.nodes.remove(node_id)
    }

    /// Returns an error if a node with this id and a higher generation has joined.
    pub(super) fn check_current(&self, node_id: &str, generation: ClusterGeneration) -> CacheResult<()> {
        match self.get(node_id) {
            Some(newer) if newer.generation > generation => Err(Error::new(
                ErrorKind::NodeReplaced,
                format!(
                    "generation {generation} of the node `{node_id}` was replaced by generation {}; if these are two \
                     different nodes, give each its own `node_id`",
                    newer.generation
                ),
            )),
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn member(generation: u64) -> ClusterCandidate {
        ClusterCandidate::member("a").generation(ClusterGeneration::new(generation))
    }

    #[test]
    fn a_newer_generation_replaces_an_older_one() {
        let mut nodes = ClusterNodes::default();
        nodes.join(1, member(3)).unwrap();
        nodes.join(2, member(5)).unwrap();
        assert_eq!(nodes.get("a").unwrap().generation().get(), 5);
        assert_eq!(nodes.join(3, member(4)).unwrap_err().kind(), ErrorKind::NodeReplaced);
        assert_eq!(
            nodes.leave(3, "a", ClusterGeneration::new(3)),
            None,
            "the replaced process cannot remove the new one"
        );
        assert_eq!((nodes.epoch(), nodes.members().count()), (2, 1));
        assert!(nodes.leave(3, "a", ClusterGeneration::new(5)).is_some());
        assert_eq!((nodes.epoch(), nodes.members().count()), (3, 0));
    }

    #[test]
    fn joining_again_with_the_same_generation_changes_nothing() {
        let mut nodes = ClusterNodes::default();
        nodes.join(1, member(3)).unwrap();
        let before = nodes.clone();
        nodes.join(2, member(3).weight(9)).unwrap();
        assert_eq!(nodes, before);
    }

    #[test]
    fn a_chosen_generation_is_higher_than_all_before() {
        let mut nodes = ClusterNodes::default();
        nodes.join(1, member(7)).unwrap();
        nodes.leave(2, "a", ClusterGeneration::new(7));
        assert_eq!(nodes.join(3, ClusterCandidate::member("a")).unwrap().generation().get(), 8);
        assert_eq!(nodes.join(4, ClusterCandidate::client("b")).unwrap().generation().get(), 9);
    }

    #[test]
    fn only_members_that_are_ready_own_keys() {
        let mut nodes = ClusterNodes::default();
        nodes.join(1, member(1)).unwrap();
        nodes.join(2, ClusterCandidate::client("c").generation(ClusterGeneration::new(1))).unwrap();
        nodes.set_ready(3, "c", ClusterGeneration::new(1));
        assert_eq!(nodes.owner("key"), None);
        nodes.set_ready(4, "a", ClusterGeneration::new(2));
        assert_eq!((nodes.owner("key"), nodes.epoch()), (None, 3), "another generation");
        nodes.set_ready(4, "a", ClusterGeneration::new(1));
        assert_eq!(nodes.owner("key").unwrap().node_id(), "a");
        nodes.set_ready(5, "a", ClusterGeneration::new(1));
        assert_eq!(nodes.epoch(), 4, "nothing has changed");
    }

    #[test]
    fn a_new_generation_begins_without_loaders() {
        let mut nodes = ClusterNodes::default();
        let loaders = BTreeSet::from(["users.get".to_owned()]);
        nodes.join(1, member(1)).unwrap();
        for epoch in [2, 3] {
            nodes.set_loaders(epoch, "a", ClusterGeneration::new(1), loaders.clone());
        }
        assert_eq!((nodes.get("a").unwrap().loaders(), nodes.epoch()), (&loaders, 2));
        nodes.join(4, member(2)).unwrap();
        assert!(nodes.get("a").unwrap().loaders().is_empty());
    }
}
