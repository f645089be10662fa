//! What the thread of the protocol shares with the caches and the server.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use hydracache_runtime::{ClusterLease, ClusterMembership};
use tokio::sync::watch;

use super::clock;
use super::directory::Announcement;
use super::leader_contact::LeaderContact;
use super::log_bus::Subscriptions;
use super::status::NodeStatus;
use crate::core::{ProcessId, ReadGate};
use crate::registry::Registry;

/// Answers of a node that has lost its cluster.
#[derive(Debug)]
pub(super) struct StaleAnswers {
    /// How long after the end of the lease they are allowed.
    pub(super) limit: Duration,
    pub(super) answers: AtomicU64,
}

impl StaleAnswers {
    pub(super) fn new(limit: Duration) -> Self {
        Self { limit, answers: AtomicU64::new(0) }
    }
}

#[derive(Debug)]
pub(super) struct Shared {
    pub(super) node_id: String,
    pub(super) process: ProcessId,
    pub(super) gate: ReadGate,
    pub(super) leader_contact: Arc<LeaderContact>,
    pub(super) stale: StaleAnswers,
    pub(super) membership: ClusterMembership,
    pub(super) subscriptions: Arc<Subscriptions>,
    /// The nodes and their processes, as the log contains them.
    pub(super) registry: watch::Sender<Arc<Registry>>,
    pub(super) status: watch::Sender<NodeStatus>,
    pub(super) said: watch::Sender<Announcement>,
}

impl Shared {
    /// Whether the caches may answer although the lease has expired. Counts each answer.
    fn serves_stale(&self, now: Duration) -> bool {
        let serves = !self.stale.limit.is_zero()
            && self.gate.ended_since(now).is_some_and(|since| since < self.stale.limit);
        if serves && self.stale.answers.fetch_add(1, Ordering::Relaxed) == 0 {
            tracing::warn!(
                "this node has lost its cluster, and may return values that other nodes have invalidated"
            );
        }
        serves
    }
}

impl ClusterLease for Shared {
    fn is_valid(&self) -> bool {
        let now = clock::now();
        self.gate.has_lease(now) || self.serves_stale(now)
    }

    fn is_current(&self) -> bool {
        self.gate.has_lease(clock::now())
    }
}
