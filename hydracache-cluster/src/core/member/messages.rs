//! The messages of a member: what it does with those that arrive, and what it sends.

use super::super::command::Command;
use super::super::message::{Message, Peer};
use super::Member;

impl Member {
    pub(super) fn handle(&mut self, from: Peer, message: Message) {
        match message {
            Message::Raft(message) => {
                if let Err(error) = self.replica.step(message) {
                    self.stopped = Some(error.clone());
                    self.commands.push(Command::Stop(error));
                }
            }
            Message::GrantLease { process, sent_at } if process == self.process => {
                if let Some(until) = self.lease.granted(sent_at, self.now) {
                    self.recovery.worked_at(sent_at);
                    self.commands.push(Command::SetLease { until });
                }
            }
            Message::Final { process, batch, position } if process == self.process => {
                for ticket in self.publisher.confirmed(batch) {
                    self.commands.push(Command::Confirm { ticket, position });
                }
            }
            // For a client that has sent its request through this member.
            Message::GrantLease { process, .. } | Message::Final { process, .. } => {
                self.send(Peer::Client(process), message);
            }
            Message::Follow { process, applied, epoch, registry_epoch } => {
                self.followers.ask(process, applied, epoch, registry_epoch, self.now);
                self.handle(from, Message::Applied { process, applied });
            }
            Message::Followed { .. } => {}
            _ if self.table.is_some() => self.handle_as_leader(from, message),
            // Only client requests are forwarded, so none can loop.
            _ if matches!(from, Peer::Client(_)) => self.send_to_leader(message),
            _ => {}
        }
    }

    /// Requests the lease, changes of this node and invalidations when they are due.
    pub(super) fn renew(&mut self) {
        let Some(leader) = self.leader() else { return };
        let recipient = (leader, self.term());
        if self.lease.request(recipient, self.now) {
            let (process, applied) = (self.process, self.position());
            self.send_to_leader(Message::RequestLease { process, applied, sent_at: self.now });
        }
        let changes = self.registration.message(recipient, self.now);
        for message in changes.into_iter().chain(self.publisher.message(recipient, self.now)) {
            self.send_to_leader(message);
        }
    }

    pub(super) fn send_to_leader(&mut self, message: Message) {
        if let Some(leader) = self.leader() {
            self.send(Peer::Member(leader), message);
        }
    }

    pub(super) fn send(&mut self, to: Peer, message: Message) {
        if to == Peer::Member(self.id()) {
            self.to_self.push_back(message);
        } else {
            self.commands.push(Command::Send { to, message });
        }
    }
}
