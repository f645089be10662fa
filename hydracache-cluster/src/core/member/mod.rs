//! A member: it has the log, and leads the cluster when it is elected.

mod leader;
mod messages;

use std::collections::{BTreeSet, VecDeque};
use std::fmt;
use std::time::Duration;

use bytes::Bytes;
use hydracache_runtime::ClusterCandidate;

use super::command::Command;
use super::failure_detector::FailureDetector;
use super::followers::Followers;
use super::invalidations::Invalidations;
use super::lease::Lease;
use super::lease_table::LeaseTable;
use super::lost_nodes::LostNodes;
use super::message::{Message, Peer};
use super::publisher::Publisher;
use super::recovery::Recovery;
use super::registration::Registration;
use crate::error::Error;
use crate::fault_injection::{PlantedBug, planted};
use crate::raft::{LogLimits, MemberChange, MemberId, Members, Output, Replica, SavedLog};
use crate::registry::{ProcessId, Registry};

/// The protocol of one member, as a state machine without a clock, a thread or I/O.
///
/// Its methods are the events. Each one gets the time on the clock of this process, which must be read
/// **after** the event has happened, for example after a message has arrived. The clock must go on while the
/// machine is suspended (`CLOCK_BOOTTIME` on Linux). After each event, execute what
/// [`take_commands`](Self::take_commands) returns.
///
/// The state that the other methods return is for diagnostics. It may be ahead of commands that are not
/// executed yet.
///
/// ```
/// use std::time::Duration;
///
/// use bytes::Bytes;
/// use hydracache_cluster::core::{Command, Member, MemberConfig, ProcessId};
/// use hydracache_cluster::raft::{Members, SavedLog};
///
/// // A cluster with one member, which elects itself.
/// let log = SavedLog::founding(Members::founding([1], []));
/// let mut now = Duration::ZERO;
/// let mut member = Member::start(MemberConfig::new(1, ProcessId(7)), log, now)?;
/// member.invalidate(now, 42, Bytes::from_static(b"user:1"));
/// let mut confirmed = false;
/// while !confirmed {
///     now += Duration::from_millis(100);
///     member.tick(now);
///     for command in member.take_commands() {
///         confirmed |= matches!(command, Command::Confirm { ticket: 42, .. });
///     }
/// }
/// # Ok::<(), hydracache_cluster::Error>(())
/// ```
pub struct Member {
    process: ProcessId,
    now: Duration,
    replica: Replica,
    /// Exists while this member leads.
    table: Option<LeaseTable>,
    /// Exists while this member leads.
    detector: Option<FailureDetector>,
    recovery: Recovery,
    lost_nodes: LostNodes,
    lease: Lease,
    publisher: Publisher,
    registration: Registration,
    followers: Followers,
    /// Requests to the leader that it has sent to itself.
    to_self: VecDeque<Message>,
    commands: Vec<Command>,
    /// Commands that a planted bug executes too late.
    delayed: Vec<Command>,
    /// Why this member has stopped.
    stopped: Option<Error>,
}

/// The settings of a [`Member`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MemberConfig {
    /// The id of the member in the raft group. It belongs to one disk; see [`MemberId`].
    pub id: MemberId,
    /// The id of this process, a new random number at each start.
    pub process: ProcessId,
    /// How much of the log to keep.
    pub log: LogLimits,
}

impl MemberConfig {
    /// The default settings.
    pub fn new(id: MemberId, process: ProcessId) -> Self {
        Self { id, process, log: LogLimits::default() }
    }
}

impl fmt::Debug for Member {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Member")
            .field("id", &self.id())
            .field("term", &self.term())
            .field("leader", &self.leader())
            .field("position", &self.position())
            .field("last", &self.replica.log().last_index())
            .field("members", self.members())
            .finish_non_exhaustive()
    }
}

impl Member {
    /// Starts a member from the log on its disk: [`SavedLog::founding`] for the first start of a founding
    /// member, the empty log for the first start of any other.
    ///
    /// The cache must be empty. Returns an error of kind
    /// [`ErrorKind::DamagedLog`](crate::ErrorKind::DamagedLog) if the log contradicts itself.
    ///
    /// # Panics
    ///
    /// If the id is 0.
    pub fn start(config: MemberConfig, saved: SavedLog, now: Duration) -> Result<Self, Error> {
        let mut member = Self {
            process: config.process,
            now,
            replica: Replica::start(config.id, saved, config.log)?,
            table: None,
            detector: None,
            recovery: Recovery::default(),
            lost_nodes: LostNodes::default(),
            lease: Lease::default(),
            publisher: Publisher::new(config.process),
            registration: Registration::new(config.process),
            followers: Followers::default(),
            to_self: VecDeque::new(),
            commands: Vec::new(),
            delayed: Vec::new(),
            stopped: None,
        };
        member.settle();
        Ok(member)
    }

    /// Time has passed. Call this every [`TICK`](super::TICK). After a pause, call it once and not for each
    /// missed tick, or a leader would step down.
    pub fn tick(&mut self, now: Duration) {
        self.event(now, |member| {
            member.commands.append(&mut member.delayed);
            member.replica.tick();
            for ticket in member.publisher.expired(member.now) {
                member.commands.push(Command::NotConfirmed { ticket });
            }
        });
    }

    /// A message has arrived. `from` must be authenticated.
    pub fn receive(&mut self, now: Duration, from: Peer, message: Message) {
        self.event(now, |member| member.handle(from, message));
    }

    /// Invalidates on all nodes.
    ///
    /// Invalidate in the local cache first, so that reads in this process see the change at once. The
    /// protocol itself does not need that.
    ///
    /// The answer is [`Command::Confirm`], or [`Command::NotConfirmed`] after
    /// [`CONFIRM_WITHIN`](super::CONFIRM_WITHIN), each with the same `ticket`.
    pub fn invalidate(&mut self, now: Duration, ticket: u64, invalidation: Bytes) {
        self.event(now, |member| member.publisher.add(ticket, invalidation, member.now));
    }

    /// The process has a cache and wants to belong to the cluster under the node id of `candidate`. It
    /// replaces an older process with this id.
    ///
    /// [`Command::SetRegistry`] contains the node when it has joined: [`Registry::node_of`] finds it. If the
    /// leader evicts the node, it joins again by itself. If another process has replaced it, it does not.
    pub fn join(&mut self, now: Duration, candidate: ClusterCandidate) {
        self.event(now, |member| member.registration.join(candidate, &member.replica.applied().registry));
    }

    /// The process can answer other nodes, and run these annotated functions for them. From now on it owns
    /// keys, if its role is to be a member. Call it again if the functions change.
    pub fn set_ready(&mut self, now: Duration, loaders: BTreeSet<String>) {
        self.event(now, |member| member.registration.set_ready(loaders, &member.replica.applied().registry));
    }

    /// The process wants to leave the cluster for good. Go on until [`Command::SetRegistry`] contains no node
    /// of it.
    pub fn leave(&mut self, now: Duration) {
        self.event(now, |member| member.registration.leave(&member.replica.applied().registry));
    }

    /// The process is about to stop, and no read is running any more. Later reads get no lease, and
    /// invalidations need not wait until the current one expires.
    pub fn release(&mut self, now: Duration) {
        self.event(now, |member| {
            member.lease.release();
            member.commands.push(Command::SetLease { until: Duration::ZERO });
            member.send_to_leader(Message::Release { process: member.process });
        });
    }

    /// Starts to change the members. Only the leader can do it, and only one change at a time.
    ///
    /// [`Command::SetMembers`] tells when the change is applied. Do not switch off a removed member before
    /// the leader has executed [`Command::MembersSettled`]: the others may still need its vote.
    ///
    /// Returns an error of kind [`ErrorKind::NotLeader`](crate::ErrorKind::NotLeader),
    /// [`ErrorKind::ChangePending`](crate::ErrorKind::ChangePending) or
    /// [`ErrorKind::LastVoter`](crate::ErrorKind::LastVoter). A leader that should remove itself hands over
    /// first, so ask the next leader.
    pub fn change_members(&mut self, now: Duration, change: MemberChange) -> Result<(), Error> {
        let mut result = self.stopped.clone().map_or(Ok(()), Err);
        self.event(now, |member| result = member.replica.change_members(change));
        result
    }

    /// Hands the leadership to another voter, if this member leads. Call it before a planned stop of the
    /// leader.
    pub fn transfer_leadership(&mut self, now: Duration, to: MemberId) {
        self.event(now, |member| member.replica.transfer_leadership(to));
    }

    /// Takes the commands of all events since the last call. Execute them in order.
    pub fn take_commands(&mut self) -> Vec<Command> {
        std::mem::take(&mut self.commands)
    }

    /// The id of this member.
    pub fn id(&self) -> MemberId {
        self.replica.id()
    }

    /// Whether this member leads, as far as it knows.
    pub fn leads(&self) -> bool {
        self.replica.leads().is_some()
    }

    /// The leader, as far as this member knows.
    pub fn leader(&self) -> Option<MemberId> {
        self.replica.leader()
    }

    /// The latest term that this member has seen. Each election begins a new one.
    pub fn term(&self) -> u64 {
        self.replica.term()
    }

    /// The position up to which this member has applied the log.
    pub fn position(&self) -> u64 {
        self.replica.applied().index
    }

    /// The members at that position.
    pub fn members(&self) -> &Members {
        &self.replica.applied().members
    }

    /// The nodes at that position.
    pub fn registry(&self) -> &Registry {
        &self.replica.applied().registry
    }

    /// Whether a change of the members may be under way. While it is, the leader refuses the next one.
    pub fn change_pending(&self) -> bool {
        self.replica.change_pending()
    }

    fn event(&mut self, now: Duration, handle: impl FnOnce(&mut Self)) {
        if self.stopped.is_some() {
            return;
        }
        self.now = self.now.max(now);
        handle(self);
        self.settle();
    }

    /// The end of each event: continues until nothing is left to do.
    fn settle(&mut self) {
        while self.stopped.is_none() {
            for output in self.replica.drive() {
                self.execute(output);
            }
            self.watch_leadership();
            self.renew();
            self.lead();
            self.answer_followers();
            match self.to_self.pop_front() {
                Some(message) => self.handle(Peer::Member(self.id()), message),
                None if !self.replica.has_work() => return,
                None => {}
            }
        }
    }

    fn execute(&mut self, output: Output) {
        match output {
            Output::Save(write) => self.commands.push(Command::Save(write)),
            Output::Send(message) => self.send(Peer::Member(message.to()), Message::Raft(message)),
            Output::Apply { index, data } => {
                let mut invalidations = Invalidations::NONE;
                let entries: Vec<_> = data.iter().map(|entry| Invalidations::from_entry(entry)).collect();
                self.lost_nodes.applied(&entries, self.now);
                for entry in entries {
                    invalidations.extend(entry);
                }
                self.apply(index, invalidations);
            }
            Output::Skip { index } => {
                let ignored = planted(PlantedBug::SkippedEntriesAreIgnored);
                self.apply(index, if ignored { Invalidations::NONE } else { Invalidations::Everything });
            }
            Output::Members(members) => {
                if let Some(table) = &mut self.table {
                    table.members_changed(&members);
                }
                self.commands.push(Command::SetMembers(members));
            }
            Output::Registry(registry) => {
                self.registration.compare(&registry);
                self.commands.push(Command::SetRegistry(registry));
            }
            Output::Turnover { turnover, after } => self.lost_nodes.record(turnover, after),
            Output::ReadIndex { context, index } => {
                if let Some(table) = &mut self.table {
                    table.end_round(self.process, &context, index);
                }
            }
        }
    }

    /// Rule 1: invalidates first, then reports.
    fn apply(&mut self, position: u64, invalidations: Invalidations) {
        let command = Command::Apply { position, invalidations };
        if planted(PlantedBug::ReportBeforeInvalidation) {
            self.delayed.push(command);
        } else {
            self.commands.push(command);
        }
        self.send_to_leader(Message::Applied { process: self.process, applied: position });
    }

    fn answer_followers(&mut self) {
        let (own, log) = (self.replica.applied(), self.replica.log());
        for answer in self.followers.answers(own, log, self.now) {
            if let Message::Followed { process, .. } = answer {
                self.send(Peer::Client(process), answer);
            }
        }
    }
}
