//! What a member does while it leads: it grants leases and decides which invalidations are final.

use super::super::command::Command;
use super::super::failure_detector::FailureDetector;
use super::super::invalidations::Invalidations;
use super::super::lease_table::{LeaseTable, Waiting};
use super::super::message::{Message, Peer};
use super::Member;
use crate::fault_injection::{PlantedBug, planted};

impl Member {
    /// Each term in which this member leads has a table of its own.
    ///
    /// A former leader must not go on with its table: raft would forward its questions to the next leader,
    /// and it would grant leases that the next leader does not know.
    pub(super) fn watch_leadership(&mut self) {
        let term = self.replica.leads();
        if self.table.as_ref().map(LeaseTable::term) == term {
            return;
        }
        if term.is_some() || !planted(PlantedBug::FormerLeaderGrants) {
            self.table = term.map(|term| LeaseTable::new(term, self.now));
            self.recovery.begin_term();
            self.detector = term.map(|_| FailureDetector::new(self.now));
        }
    }

    /// Handles a request to the leader.
    pub(super) fn handle_as_leader(&mut self, from: Peer, message: Message) {
        let Some(table) = &mut self.table else { return };
        match message {
            Message::RequestLease { process, applied, sent_at } => {
                // A removed member does not get the log any more. It would only hold up invalidations.
                let known = match from {
                    Peer::Member(member) => self.replica.applied().members.contains(member),
                    Peer::Client(_) => true,
                };
                if known {
                    if let Some(detector) = &mut self.detector {
                        detector.heard(process, self.now);
                    }
                    self.recovery.applied(process, applied);
                    table.request(process, applied, sent_at, from, self.now);
                }
            }
            Message::Applied { process, applied } => {
                self.recovery.applied(process, applied);
                table.applied(process, applied);
            }
            Message::Release { process } => table.released(process),
            Message::ChangeNode(change) => {
                // If it gets lost, its process repeats it.
                let _ = self.replica.propose(change.to_entry());
            }
            Message::Invalidate { process, batch, invalidations } => {
                if !table.is_waiting(process, batch)
                    && let Some(position) = self.replica.propose(invalidations.to_entry())
                {
                    table.wait(Waiting { process, batch, position, peer: from });
                }
            }
            _ => {}
        }
    }

    /// Does what has become possible: asks the majority, grants leases, and tells which invalidations are
    /// final.
    pub(super) fn lead(&mut self) {
        let leads = self.leads();
        let Some(table) = &mut self.table else { return };
        let registry = &self.replica.applied().registry;
        let silent = self.detector.as_mut().map(|detector| detector.silent(registry, self.now));
        for change in silent.into_iter().flatten() {
            let _ = self.replica.propose(change.to_entry());
        }
        // Before that, the log may hold a flush that this leader has not applied.
        if leads && self.replica.can_read_index() {
            let propose = || self.replica.propose(Invalidations::Everything.to_entry()).is_some();
            self.lost_nodes.flush_if_due(table.term(), self.now, propose);
        }
        let mut answers = Vec::new();
        for request in table.take_granted(self.now) {
            self.recovery.worked_at(request.received_at);
            let answer = Message::GrantLease { process: request.process, sent_at: request.sent_at };
            answers.push((request.peer, answer));
        }
        if self.replica.can_read_index()
            && table.is_round_due(self.now)
            && self.recovery.advance(&mut self.replica, self.now)
        {
            self.replica.read_index(table.begin_round(self.process, self.now));
        }
        if leads {
            let epoch = self.replica.applied().members.epoch;
            if table.settled_epoch < epoch && self.replica.members_settled() {
                table.settled_epoch = epoch;
                self.commands.push(Command::MembersSettled { epoch });
            }
            let committed = !planted(PlantedBug::FinalBeforeCommit);
            let position =
                if committed { self.replica.applied().index } else { self.replica.log().last_index() };
            for Waiting { process, batch, position, peer } in table.take_final(position, self.now) {
                answers.push((peer, Message::Final { process, batch, position }));
            }
        }
        for (peer, answer) in answers {
            self.send(peer, answer);
        }
    }
}
