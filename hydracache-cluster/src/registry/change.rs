//! Changes of the registry, as log entries contain them.

use std::collections::BTreeSet;

use hydracache_runtime::{ClusterCandidate, ClusterGeneration};
use serde::{Deserialize, Serialize};

use super::ProcessId;

/// The first byte of a log entry with such a change. Entries with invalidations begin with 1.
const VERSION: u8 = 2;

/// A change of the [`Registry`](super::Registry).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum NodeChange {
    /// A node joins. It replaces a node with the same name.
    Join {
        /// Tells a repeated request from a new one.
        id: JoinId,
        /// The node. Its generation is the lowest that it accepts.
        candidate: ClusterCandidate,
    },
    /// A node can answer others. A member owns keys from now on.
    Ready(NodeStart),
    /// A node can run these annotated functions for others.
    SetLoaders(NodeStart, BTreeSet<String>),
    /// A node has left.
    Leave(NodeStart),
    /// The leader has not heard from a node for a long time.
    Evict(NodeStart),
}

/// A process has entered or left the registry.
#[derive(Debug)]
pub(crate) struct Turnover {
    pub(crate) node_id: String,
    pub(crate) process: ProcessId,
    pub(crate) how: Moved,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Moved {
    Joined,
    /// It has joined in place of a process that has not left.
    TookOver,
    Left,
    Evicted,
}

/// One attempt of a process to join.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinId {
    /// The process.
    pub process: ProcessId,
    /// The number of the attempt. The first is 1. A process that was evicted uses the next one.
    pub attempt: u32,
}

/// One start of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeStart {
    /// The name of the node.
    pub node_id: String,
    /// The generation with which it has joined.
    pub generation: ClusterGeneration,
}

impl NodeChange {
    /// The data of a log entry.
    pub(crate) fn to_entry(&self) -> Vec<u8> {
        postcard::serialize_with_flavor(self, vec![VERSION]).expect("a vector accepts any number of bytes")
    }

    /// Whether the data of a log entry is a change that this version knows.
    pub(crate) fn is_entry(data: &[u8]) -> bool {
        Self::from_entry(data).is_some()
    }

    /// Reads the data of a log entry. `None` if it contains something else.
    pub(crate) fn from_entry(data: &[u8]) -> Option<Self> {
        postcard::from_bytes(data.strip_prefix(&[VERSION])?).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_is_read_as_it_was_written() {
        let start = || NodeStart { node_id: "a".to_owned(), generation: ClusterGeneration::new(7) };
        let id = JoinId { process: ProcessId(u128::MAX), attempt: 1 };
        let candidate = ClusterCandidate::client("a").address("10.0.0.1:7000");
        let changes = [
            NodeChange::Join { id, candidate },
            NodeChange::Ready(start()),
            NodeChange::SetLoaders(start(), ["users.get".to_owned()].into()),
            NodeChange::Leave(start()),
            NodeChange::Evict(start()),
        ];
        for change in changes {
            assert_eq!(NodeChange::from_entry(&change.to_entry()), Some(change));
        }
        assert_eq!(NodeChange::from_entry(&[1, 0, 0]), None, "invalidations");
        assert_eq!(NodeChange::from_entry(&[VERSION, 99]), None, "a later version");
    }
}
