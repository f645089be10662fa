//! A client: it has a cache and leases, but follows the log through a member.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use hydracache_runtime::ClusterCandidate;

use super::command::Command;
use super::invalidations::Invalidations;
use super::lease::Lease;
use super::message::{Message, Peer};
use super::publisher::Publisher;
use super::registration::Registration;
use super::timing::FOLLOW_TIMEOUT;
use crate::fault_injection::{PlantedBug, planted};
use crate::raft::{MemberId, Members};
use crate::registry::{ProcessId, Registry};

/// The protocol of one client, as a state machine without a clock, a thread or I/O.
///
/// It works like a [`Member`](super::Member): its methods are the events, and
/// [`take_commands`](Self::take_commands) returns what to do. A member's rules for the time and for the
/// commands apply here too.
#[derive(Debug)]
pub struct Client {
    process: ProcessId,
    now: Duration,
    /// The members that the client can ask, and the place of the one that it follows.
    members: Vec<MemberId>,
    followed: usize,
    epoch: u64,
    applied: u64,
    /// When the client asked for the log, if there is no answer yet.
    asked_at: Option<Duration>,
    lease: Lease,
    publisher: Publisher,
    registration: Registration,
    registry: Arc<Registry>,
    commands: Vec<Command>,
    /// Commands that a planted bug executes too late.
    delayed: Vec<Command>,
}

impl Client {
    /// Starts a client with an empty cache. `members` are some members that it can ask. It learns the others
    /// from them.
    pub fn start(process: ProcessId, members: Vec<MemberId>, now: Duration) -> Self {
        let mut client = Self {
            process,
            now,
            // Clients that know the same members start with different ones.
            followed: usize::try_from(process.0 % members.len().max(1) as u128).unwrap_or_default(),
            members,
            epoch: 0,
            applied: 0,
            asked_at: None,
            lease: Lease::default(),
            publisher: Publisher::new(process),
            registration: Registration::new(process),
            registry: Arc::default(),
            commands: Vec::new(),
            delayed: Vec::new(),
        };
        client.settle();
        client
    }

    /// Time has passed. Call this every [`TICK`](super::TICK).
    pub fn tick(&mut self, now: Duration) {
        self.now = self.now.max(now);
        self.commands.append(&mut self.delayed);
        for ticket in self.publisher.expired(self.now) {
            self.commands.push(Command::NotConfirmed { ticket });
        }
        if self.asked_at.is_some_and(|at| self.now >= at + FOLLOW_TIMEOUT) {
            self.ask_next_member();
        }
        self.settle();
    }

    /// A member cannot be reached. If the client follows it, it asks the next one at once instead of after 2
    /// s.
    pub fn unreachable(&mut self, now: Duration, member: MemberId) {
        self.now = self.now.max(now);
        if self.followed() == Some(member) {
            self.ask_next_member();
        }
        self.settle();
    }

    /// Discovery has found a member. The client needs that only if it cannot reach any member that it knows.
    /// It is the next one that the client asks.
    pub fn add_member(&mut self, now: Duration, member: MemberId) {
        self.now = self.now.max(now);
        if !self.members.contains(&member) {
            self.members.insert((self.followed + 1).min(self.members.len()), member);
        }
        self.settle();
    }

    /// A message of a member has arrived.
    pub fn receive(&mut self, now: Duration, message: Message) {
        self.now = self.now.max(now);
        match message {
            Message::GrantLease { process, sent_at } if process == self.process => {
                if let Some(until) = self.lease.granted(sent_at, self.now) {
                    self.commands.push(Command::SetLease { until });
                }
            }
            Message::Final { process, batch, position } if process == self.process => {
                for ticket in self.publisher.confirmed(batch) {
                    self.commands.push(Command::Confirm { ticket, position });
                }
            }
            Message::Followed { process, from, to, invalidations, members, registry }
                if process == self.process =>
            {
                let is_next = self.follow(from, to, invalidations);
                if is_next {
                    self.set_members(members);
                    self.set_registry(registry);
                }
            }
            _ => {}
        }
        self.settle();
    }

    /// Invalidates on all nodes; see [`Member::invalidate`](super::Member::invalidate).
    pub fn invalidate(&mut self, now: Duration, ticket: u64, invalidation: Bytes) {
        self.now = self.now.max(now);
        self.publisher.add(ticket, invalidation, self.now);
        self.settle();
    }

    /// The process wants to belong to the cluster; see [`Member::join`](super::Member::join).
    pub fn join(&mut self, now: Duration, candidate: ClusterCandidate) {
        self.now = self.now.max(now);
        self.registration.join(candidate, &self.registry);
        self.settle();
    }

    /// The process can answer other nodes; see [`Member::set_ready`](super::Member::set_ready).
    pub fn set_ready(&mut self, now: Duration, loaders: BTreeSet<String>) {
        self.now = self.now.max(now);
        self.registration.set_ready(loaders, &self.registry);
        self.settle();
    }

    /// The process wants to leave for good; see [`Member::leave`](super::Member::leave).
    pub fn leave(&mut self, now: Duration) {
        self.now = self.now.max(now);
        self.registration.leave(&self.registry);
        self.settle();
    }

    /// The process is about to stop; see [`Member::release`](super::Member::release).
    pub fn release(&mut self, now: Duration) {
        self.now = self.now.max(now);
        self.lease.release();
        self.commands.push(Command::SetLease { until: Duration::ZERO });
        self.send(Message::Release { process: self.process });
    }

    /// Takes the commands of all events since the last call. Execute them in order.
    pub fn take_commands(&mut self) -> Vec<Command> {
        std::mem::take(&mut self.commands)
    }

    /// The position up to which this client has applied the log.
    pub fn position(&self) -> u64 {
        self.applied
    }

    /// The nodes of the cluster, as this client knows them.
    pub fn registry(&self) -> &Registry {
        &self.registry
    }

    /// The member that this client follows.
    pub fn followed(&self) -> Option<MemberId> {
        self.members.get(self.followed).copied()
    }

    fn ask_next_member(&mut self) {
        self.followed = (self.followed + 1) % self.members.len().max(1);
        self.asked_at = None;
    }

    /// Rule 8: continues exactly where the client is, and never goes back. The leader counts on what it has
    /// reported. Returns whether the answer was used.
    fn follow(&mut self, from: u64, to: u64, invalidations: Invalidations) -> bool {
        if from != self.applied || (to < from && !planted(PlantedBug::ClientGoesBack)) {
            return false;
        }
        self.asked_at = None;
        if to != from {
            self.applied = to;
            let ignored =
                invalidations == Invalidations::Everything && planted(PlantedBug::SkippedEntriesAreIgnored);
            let invalidations = if ignored { Invalidations::NONE } else { invalidations };
            let command = Command::Apply { position: to, invalidations };
            if planted(PlantedBug::ReportBeforeInvalidation) {
                self.delayed.push(command);
            } else {
                self.commands.push(command);
            }
        }
        true
    }

    fn set_members(&mut self, members: Option<Members>) {
        if let Some(members) = members.filter(|members| members.epoch > self.epoch) {
            self.epoch = members.epoch;
            let followed = self.followed();
            self.members = members.voters.iter().chain(&members.learners).copied().collect();
            let place = self.members.iter().position(|member| Some(*member) == followed);
            self.followed = place.unwrap_or_default();
            self.commands.push(Command::SetMembers(members));
        }
    }

    fn set_registry(&mut self, registry: Option<Arc<Registry>>) {
        let epoch = self.registry.nodes().epoch();
        if let Some(registry) = registry.filter(|registry| registry.nodes().epoch() > epoch) {
            self.registration.compare(&registry);
            self.registry = Arc::clone(&registry);
            self.commands.push(Command::SetRegistry(registry));
        }
    }

    /// The end of each event: sends what is due. The question for more of the log reports the position, too.
    fn settle(&mut self) {
        let Some(member) = self.followed() else { return };
        if self.asked_at.is_none() {
            self.asked_at = Some(self.now);
            let (process, applied, epoch) = (self.process, self.applied, self.epoch);
            let registry_epoch = self.registry.nodes().epoch();
            self.send(Message::Follow { process, applied, epoch, registry_epoch });
        }
        // A client does not know the leader. Its requests are repeated, and the member forwards them.
        let recipient = (member, 0);
        if self.lease.request(recipient, self.now) {
            let (process, applied) = (self.process, self.applied);
            self.send(Message::RequestLease { process, applied, sent_at: self.now });
        }
        let changes = self.registration.message(recipient, self.now);
        for message in changes.into_iter().chain(self.publisher.message(recipient, self.now)) {
            self.send(message);
        }
    }

    fn send(&mut self, message: Message) {
        if let Some(member) = self.followed() {
            self.commands.push(Command::Send { to: Peer::Member(member), message });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: Duration = Duration::from_secs(1);
    const PROCESS: ProcessId = ProcessId(0);

    fn followed(from: u64, to: u64, invalidations: Invalidations) -> Message {
        Message::Followed { process: PROCESS, from, to, invalidations, members: None, registry: None }
    }

    /// The positions that the client applies, and the members that it asks for more of the log.
    fn commands(client: &mut Client) -> (Vec<u64>, Vec<MemberId>) {
        let (mut applied, mut asked) = (Vec::new(), Vec::new());
        for command in client.take_commands() {
            match command {
                Command::Apply { position, .. } => applied.push(position),
                Command::Send { to: Peer::Member(member), message: Message::Follow { .. } } => {
                    asked.push(member);
                }
                _ => {}
            }
        }
        (applied, asked)
    }

    #[test]
    fn it_continues_where_it_is_and_ignores_repeated_answers() {
        let mut client = Client::start(PROCESS, vec![1], START);
        assert_eq!(commands(&mut client), (vec![], vec![1]));
        for _ in 0..2 {
            client.receive(START, followed(0, 5, Invalidations::Everything));
        }
        assert_eq!(commands(&mut client), (vec![5], vec![1]));
        client.receive(START, followed(5, 4, Invalidations::Everything));
        assert_eq!(commands(&mut client), (vec![], vec![]), "it never goes back");
    }

    #[test]
    fn it_asks_another_member_if_one_does_not_answer() {
        let mut client = Client::start(PROCESS, vec![1, 3], START);
        client.add_member(START, 2);
        client.tick(START + FOLLOW_TIMEOUT / 2);
        assert_eq!(commands(&mut client), (vec![], vec![1]));
        client.tick(START + FOLLOW_TIMEOUT);
        assert_eq!(commands(&mut client), (vec![], vec![2]));
        client.unreachable(START + FOLLOW_TIMEOUT, 1);
        client.unreachable(START + FOLLOW_TIMEOUT, 2);
        client.unreachable(START + FOLLOW_TIMEOUT, 3);
        assert_eq!(commands(&mut client), (vec![], vec![3, 1]));
    }
}
