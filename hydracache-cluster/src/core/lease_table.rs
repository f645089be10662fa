//! The table of the leader: which processes may answer from their caches, and which invalidations wait for
//! them.

use std::collections::BTreeMap;
use std::time::Duration;

use super::message::Peer;
use super::timing::{LEASE, LEASE_OVER, ROUND};
use crate::fault_injection::{PlantedBug, planted};
use crate::raft::Members;
use crate::registry::ProcessId;

/// The table of one leader in one term. The next leader starts with an empty one.
#[derive(Debug)]
pub(super) struct LeaseTable {
    term: u64,
    elected_at: Duration,
    /// Every process that may have a lease.
    holders: BTreeMap<ProcessId, Holder>,
    requests: Vec<Request>,
    invalidations: Vec<Waiting>,
    /// The number of the latest round. In a round, the leader asks a majority whether it still leads.
    round: u64,
    round_began: Duration,
    /// The read index of the latest answered round.
    read_index: u64,
    /// Everything up to this position is final.
    final_position: u64,
    /// The epoch for which the leader has announced that the members are settled.
    pub(super) settled_epoch: u64,
}

#[derive(Debug)]
struct Holder {
    requested_at: Duration,
    applied: u64,
    /// Where its latest request came from.
    peer: Peer,
}

/// A request for a lease that is not granted yet.
#[derive(Debug)]
pub(super) struct Request {
    pub(super) process: ProcessId,
    /// Where the request came from, and where the answer goes.
    pub(super) peer: Peer,
    /// On the clock of the process.
    pub(super) sent_at: Duration,
    /// On the clock of the leader.
    pub(super) received_at: Duration,
    applied: u64,
    /// The first round that began after the request had arrived.
    round: u64,
    /// The answer to that round.
    read_index: Option<u64>,
}

/// Invalidations that are in the log, but not final yet.
#[derive(Debug)]
pub(super) struct Waiting {
    pub(super) process: ProcessId,
    pub(super) batch: u64,
    pub(super) position: u64,
    /// Where the answer goes.
    pub(super) peer: Peer,
}

impl LeaseTable {
    pub(super) fn new(term: u64, now: Duration) -> Self {
        Self {
            term,
            elected_at: now,
            holders: BTreeMap::new(),
            requests: Vec::new(),
            invalidations: Vec::new(),
            round: 0,
            round_began: Duration::ZERO,
            read_index: 0,
            final_position: 0,
            settled_epoch: 0,
        }
    }

    pub(super) fn term(&self) -> u64 {
        self.term
    }

    /// Rule 4: records the process first, so that from now on every invalidation waits for it.
    pub(super) fn request(
        &mut self,
        process: ProcessId,
        applied: u64,
        sent_at: Duration,
        peer: Peer,
        now: Duration,
    ) {
        // The process needs more of the log before it can get a lease. If it were recorded, a process that is
        // heard but hears nothing would hold up all invalidations.
        if applied < self.read_index && !planted(PlantedBug::HolderMayLag) {
            return;
        }
        if !planted(PlantedBug::HolderIsRecordedLate) {
            self.record(process, applied, peer, now);
        }
        let round = self.round + u64::from(!planted(PlantedBug::EarlierAnswerCounts));
        let request = Request { process, peer, sent_at, received_at: now, applied, round, read_index: None };
        self.requests.push(request);
    }

    fn record(&mut self, process: ProcessId, applied: u64, peer: Peer, now: Duration) {
        let holder = self.holders.entry(process).or_insert(Holder { requested_at: now, applied, peer });
        holder.requested_at = holder.requested_at.max(now);
        holder.applied = holder.applied.max(applied);
        holder.peer = peer;
    }

    /// A process has applied the log up to this position.
    pub(super) fn applied(&mut self, process: ProcessId, applied: u64) {
        if let Some(holder) = self.holders.get_mut(&process) {
            holder.applied = holder.applied.max(applied);
        }
        for request in self.requests.iter_mut().filter(|request| request.process == process) {
            request.applied = request.applied.max(applied);
        }
    }

    /// A process has stopped answering from its cache.
    pub(super) fn released(&mut self, process: ProcessId) {
        self.holders.remove(&process);
        self.requests.retain(|request| request.process != process);
    }

    /// Removing a member does not revoke its lease: it may be paused, and not know of its removal.
    pub(super) fn members_changed(&mut self, members: &Members) {
        if planted(PlantedBug::RemovalEndsLeases) {
            self.holders.retain(|_, holder| match holder.peer {
                Peer::Member(member) => members.contains(member),
                Peer::Client(_) => true,
            });
        }
    }

    pub(super) fn is_round_due(&self, now: Duration) -> bool {
        let waits = self.requests.iter().any(|request| request.read_index.is_none());
        waits && (self.round == 0 || now >= self.round_began + ROUND)
    }

    /// Begins a round, and returns what identifies it. The caller asks the majority.
    pub(super) fn begin_round(&mut self, process: ProcessId, now: Duration) -> Vec<u8> {
        self.round += 1;
        self.round_began = now;
        self.context(process, self.round)
    }

    /// The answer to a round: a majority has confirmed that this member leads, and every final invalidation
    /// is at or before `read_index`.
    pub(super) fn end_round(&mut self, process: ProcessId, context: &[u8], read_index: u64) {
        let Some((_, round)) = context.split_last_chunk() else { return };
        let round = u64::from_le_bytes(*round);
        if context != self.context(process, round) {
            return;
        }
        self.read_index = self.read_index.max(read_index);
        for request in self.requests.iter_mut().filter(|request| request.round <= round) {
            request.read_index.get_or_insert(read_index);
        }
    }

    /// Unique among all processes and terms, so that the answer to another leader is never taken for ours.
    fn context(&self, process: ProcessId, round: u64) -> Vec<u8> {
        [&process.0.to_le_bytes()[..], &self.term.to_le_bytes(), &round.to_le_bytes()].concat()
    }

    /// Rule 4: takes the requests that can be granted now.
    pub(super) fn take_granted(&mut self, now: Duration) -> Vec<Request> {
        // A lease of an older request would be over.
        self.requests.retain(|request| now < request.received_at + LEASE);
        let granted: Vec<Request> = self
            .requests
            .extract_if(.., |request| {
                let needed = request.read_index;
                needed.is_some_and(|index| request.applied >= index || planted(PlantedBug::HolderMayLag))
            })
            .collect();
        if planted(PlantedBug::HolderIsRecordedLate) {
            for request in &granted {
                self.record(request.process, request.applied, request.peer, request.received_at);
            }
        }
        granted
    }

    /// Whether this batch is in the log already. Its process repeats it until it is final.
    pub(super) fn is_waiting(&self, process: ProcessId, batch: u64) -> bool {
        self.invalidations.iter().any(|waiting| waiting.process == process && waiting.batch == batch)
    }

    /// Remembers who must know when the invalidations at a position are final.
    pub(super) fn wait(&mut self, waiting: Waiting) {
        self.invalidations.push(waiting);
    }

    /// Rules 5 and 6: takes the invalidations that are final now. `applied` is the position of the leader
    /// itself.
    pub(super) fn take_final(&mut self, applied: u64, now: Duration) -> Vec<Waiting> {
        let over = if planted(PlantedBug::NoMarginForClockDrift) { LEASE } else { LEASE_OVER };
        if now <= self.elected_at + over && !planted(PlantedBug::NewLeaderDoesNotWait) {
            return Vec::new();
        }
        self.holders.retain(|_, holder| now <= holder.requested_at + over);
        let mut position = applied;
        if !planted(PlantedBug::FinalBeforeHolders) {
            position = self.holders.values().map(|holder| holder.applied).fold(position, u64::min);
        }
        self.final_position = self.final_position.max(position);
        let last = self.final_position;
        self.invalidations.extract_if(.., |waiting| waiting.position <= last).collect()
    }
}
