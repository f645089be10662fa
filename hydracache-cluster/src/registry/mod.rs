//! Internals: who belongs to the cluster, as the log orders it. Every member that has applied the log up to a
//! position has the same registry.
//!
//! The members of the [raft group](crate::raft::Members) are not the same: that is who keeps the log. The
//! registry contains all nodes with a cache, and the owners of keys are chosen among them.

mod change;

use std::collections::{BTreeMap, VecDeque};
use std::fmt;

use hydracache_runtime::{ClusterNode, ClusterNodes};
use serde::{Deserialize, Serialize};

use crate::fault_injection::{PlantedBug, planted};
pub use change::{JoinId, NodeChange, NodeStart};
pub(crate) use change::{Moved, Turnover};

/// How many joins are remembered after their nodes have left.
const REMEMBERED: usize = 256;

/// The id of a process: a random number, drawn at each start.
///
/// Leases belong to processes, not to nodes. A paused process may still have a lease when another process has
/// taken its place.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ProcessId(pub u128);

impl ProcessId {
    /// An id that no other process gets, also no other child of the same `fork`.
    pub(crate) fn random() -> Self {
        Self(u128::from_le_bytes(*hydracache_runtime::Marker::random().as_bytes()))
    }
}

impl fmt::Debug for ProcessId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:x}", self.0)
    }
}

/// The nodes of the cluster at one position of the log, and the processes behind them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Registry {
    /// The id of the cluster.
    cluster: u128,
    /// Their epoch is the index of the log entry with the last change.
    nodes: ClusterNodes,
    /// How each node has joined.
    joins: BTreeMap<String, JoinId>,
    /// The latest joins whose nodes were replaced or have left. A message with such a join may still be under
    /// way.
    ended: VecDeque<JoinId>,
}

impl Registry {
    /// The registry of a new cluster.
    pub(crate) fn founding(cluster: u128) -> Self {
        Self { cluster, ..Self::default() }
    }

    /// The id of the cluster, a random number from its founder. 0 before the first log entry, and in clusters
    /// that set none.
    pub fn cluster(&self) -> u128 {
        self.cluster
    }

    /// The nodes. [`ClusterNodes::owner`] finds the owner of a key.
    pub fn nodes(&self) -> &ClusterNodes {
        &self.nodes
    }

    /// The node of a process. `None` if the process has not joined, has left or was replaced.
    pub fn node_of(&self, process: ProcessId) -> Option<&ClusterNode> {
        let (node_id, _) = self.joins.iter().find(|(_, join)| join.process == process)?;
        self.nodes.get(node_id)
    }

    /// The process in which a node runs.
    pub fn process_of(&self, node_id: &str) -> Option<ProcessId> {
        self.joins.get(node_id).map(|join| join.process)
    }

    /// The last finished join attempt of a process. 0 if there is none.
    pub(crate) fn last_attempt(&self, process: ProcessId) -> u32 {
        let attempts = self.ended.iter().filter(|join| join.process == process).map(|join| join.attempt);
        attempts.max().unwrap_or(0)
    }

    /// Who comes or goes if the change takes effect. Ask it before [`apply`](Self::apply).
    pub(crate) fn turnover(&self, change: &NodeChange) -> Option<Turnover> {
        let (node_id, process, how) = match change {
            NodeChange::Join { id, candidate } => {
                let is_taken = self.joins.contains_key(candidate.node_id());
                (candidate.node_id(), id.process, if is_taken { Moved::TookOver } else { Moved::Joined })
            }
            NodeChange::Leave(start) => (&*start.node_id, self.process_of(&start.node_id)?, Moved::Left),
            NodeChange::Evict(start) => (&*start.node_id, self.process_of(&start.node_id)?, Moved::Evicted),
            NodeChange::Ready(_) | NodeChange::SetLoaders(..) => return None,
        };
        Some(Turnover { node_id: node_id.to_owned(), process, how })
    }

    /// Applies the change in the log entry with this index. Returns whether it has changed something.
    ///
    /// A repeated change does nothing. A node that joins again gets a higher generation.
    pub(crate) fn apply(&mut self, index: u64, change: NodeChange) -> bool {
        match change {
            NodeChange::Join { id, candidate } => {
                let is_repeated = id.attempt <= self.last_attempt(id.process)
                    && !planted(PlantedBug::RepeatedJoinCounts)
                    || self.node_of(id.process).is_some();
                if is_repeated {
                    return false;
                }
                let next = self.nodes.next_generation();
                let generation = candidate.requested_generation().map_or(next, |lowest| lowest.max(next));
                let node_id = candidate.node_id().to_owned();
                self.nodes
                    .join(index, candidate.generation(generation))
                    .expect("the generation is higher than all others");
                let replaced = self.joins.insert(node_id, id);
                self.end(replaced);
            }
            NodeChange::Ready(NodeStart { node_id, generation }) => {
                self.nodes.set_ready(index, &node_id, generation);
            }
            NodeChange::SetLoaders(NodeStart { node_id, generation }, loaders) => {
                self.nodes.set_loaders(index, &node_id, generation, loaders);
            }
            NodeChange::Leave(start) | NodeChange::Evict(start) => self.remove(index, &start),
        }
        self.nodes.epoch() == index
    }

    fn remove(&mut self, index: u64, NodeStart { node_id, generation }: &NodeStart) {
        if self.nodes.leave(index, node_id, *generation).is_some() {
            let left = self.joins.remove(node_id);
            self.end(left);
        }
    }

    fn end(&mut self, join: Option<JoinId>) {
        self.ended.extend(join);
        if self.ended.len() > REMEMBERED {
            self.ended.pop_front();
        }
    }

    /// All nodes with their processes.
    pub(crate) fn starts(&self) -> impl Iterator<Item = (ProcessId, NodeStart)> {
        self.joins.iter().filter_map(|(node_id, join)| {
            let generation = self.nodes.get(node_id)?.generation();
            Some((join.process, NodeStart { node_id: node_id.clone(), generation }))
        })
    }
}

#[cfg(test)]
mod tests {
    use hydracache_runtime::{ClusterCandidate, ClusterGeneration};

    use super::*;

    fn join(process: u128, attempt: u32) -> NodeChange {
        let id = JoinId { process: ProcessId(process), attempt };
        NodeChange::Join { id, candidate: ClusterCandidate::member("a") }
    }

    fn start(generation: u64) -> NodeStart {
        NodeStart { node_id: "a".to_owned(), generation: ClusterGeneration::new(generation) }
    }

    /// The index of each change that has changed something.
    fn effective(changes: impl IntoIterator<Item = NodeChange>) -> (Registry, Vec<u64>) {
        let mut registry = Registry::default();
        let applied =
            (1..).zip(changes).filter_map(|(index, change)| registry.apply(index, change).then_some(index));
        let applied = applied.collect();
        (registry, applied)
    }

    #[test]
    fn the_log_chooses_the_generation() {
        let lowest = ClusterCandidate::member("b").generation(ClusterGeneration::new(9));
        let id = JoinId { process: ProcessId(2), attempt: 1 };
        let (registry, _) = effective([join(1, 1), NodeChange::Join { id, candidate: lowest }, join(3, 1)]);
        let generation = |node_id| registry.nodes().get(node_id).unwrap().generation().get();
        assert_eq!((generation("a"), generation("b")), (10, 9), "process 3 has replaced process 1");
        assert_eq!(registry.process_of("a"), Some(ProcessId(3)));
        assert_eq!(registry.node_of(ProcessId(1)), None);
    }

    #[test]
    fn a_repeated_change_does_nothing() {
        let once = [join(1, 1), NodeChange::Ready(start(1)), NodeChange::Leave(start(1))];
        let twice = once.iter().flat_map(|change| [change.clone(), change.clone()]);
        assert_eq!(effective(twice).1, [1, 3, 5]);
    }

    #[test]
    fn a_late_join_of_a_replaced_process_does_not_replace_its_successor() {
        let (registry, applied) = effective([join(1, 1), join(2, 1), join(1, 1)]);
        assert_eq!((registry.process_of("a"), applied), (Some(ProcessId(2)), vec![1, 2]));
    }

    #[test]
    fn an_evicted_process_can_join_again_with_its_next_attempt() {
        let (registry, applied) =
            effective([join(1, 1), NodeChange::Evict(start(1)), join(1, 1), join(1, 2)]);
        assert_eq!((registry.process_of("a"), applied), (Some(ProcessId(1)), vec![1, 2, 4]));
        assert_eq!(registry.last_attempt(ProcessId(1)), 1);
    }
}
