//! Rule 10: after an outage, the leader has all caches flushed before it grants a lease.
//!
//! 1. The leader appends an empty entry, and waits until every node has applied it. Such a node knows that
//!    there is a leader, so its writes wait for their confirmation again.
//! 2. The leader appends a flush. It covers each write that has returned unconfirmed on those nodes.
//! 3. When the flush is committed, rule 4 makes every holder of a lease apply it.

use std::collections::BTreeSet;
use std::time::Duration;

use super::invalidations::Invalidations;
use super::timing::{LEASE_OVER, OUTAGE};
use crate::fault_injection::{PlantedBug, planted};
use crate::raft::Replica;
use crate::registry::ProcessId;

#[derive(Debug, Default)]
pub(super) struct Recovery {
    /// When this member last knew that the cluster grants leases. `None` after its start.
    worked_at: Option<Duration>,
    step: Option<Step>,
}

#[derive(Debug)]
enum Step {
    WaitingForNodes { position: u64, until: Duration, answered: BTreeSet<ProcessId> },
    Flushing { position: u64 },
}

impl Recovery {
    /// Records that a request for a lease from this time was granted.
    pub(super) fn worked_at(&mut self, time: Duration) {
        self.worked_at = self.worked_at.max(Some(time));
    }

    /// The entries of an earlier term may be lost.
    pub(super) fn begin_term(&mut self) {
        self.step = None;
    }

    /// A process has applied the log up to this position.
    pub(super) fn applied(&mut self, process: ProcessId, applied: u64) {
        if let Some(Step::WaitingForNodes { position, answered, .. }) = &mut self.step
            && applied >= *position
        {
            answered.insert(process);
        }
    }

    /// Takes the next step. Returns whether the leader may grant leases.
    pub(super) fn advance(&mut self, replica: &mut Replica, now: Duration) -> bool {
        match &self.step {
            None if !self.was_outage(replica, now) => return true,
            None => {
                // A node that is silent for so long counts as cut off.
                let (until, answered) = (now + LEASE_OVER, BTreeSet::new());
                let position = replica.propose(Invalidations::NONE.to_entry());
                self.step = position.map(|position| Step::WaitingForNodes { position, until, answered });
            }
            Some(Step::WaitingForNodes { until, answered, .. }) => {
                let registry = &replica.applied().registry;
                if now >= *until || registry.starts().all(|(process, _)| answered.contains(&process)) {
                    let position = replica.propose(Invalidations::Everything.to_entry());
                    self.step = position.map(|position| Step::Flushing { position });
                }
            }
            Some(Step::Flushing { position }) if replica.applied().index >= *position => {
                (self.step, self.worked_at) = (None, Some(now));
                return true;
            }
            Some(Step::Flushing { .. }) => {}
        }
        false
    }

    /// A new cluster has no nodes, and so no caches.
    fn was_outage(&self, replica: &Replica, now: Duration) -> bool {
        self.worked_at.is_none_or(|at| now >= at + OUTAGE)
            && replica.applied().registry.starts().next().is_some()
            && !planted(PlantedBug::OutageKeepsValues)
    }
}
