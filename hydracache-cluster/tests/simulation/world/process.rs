//! A simulated process: the protocol core, its cache, and a thread that executes commands in order.

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use bytes::Bytes;
use hydracache_cluster::core::{
    Client, Command, Invalidations, Member, MemberConfig, Message, Peer, ProcessId, ReadGate,
};
use hydracache_cluster::raft::SavedLog;
use hydracache_runtime::ClusterCandidate;

use super::cache::Cache;

/// The protocol core of a member or a client.
pub(crate) enum Core {
    Member(Box<Member>),
    Client(Box<Client>),
}

/// An event for the protocol core.
#[derive(Debug, Clone)]
pub(crate) enum Input {
    Tick,
    Message(Peer, Message),
    /// The source contains this version now.
    Invalidate(u64),
    Release,
    /// The process wants to belong to the cluster under this name.
    Join(ClusterCandidate),
    /// The process can answer other nodes.
    SetReady,
    /// The process wants to leave for good.
    Leave,
    /// Discovery has found a member.
    Discovered(u64),
}

/// What the protocol thread has to do.
#[derive(Debug)]
pub(crate) enum Step {
    Command(Command),
    /// The end of a write to the disk.
    Sync,
    /// The second part of `Command::Apply`.
    Invalidate(Invalidations),
    /// The last part of `Command::Apply`.
    Finish(u64),
}

pub(crate) struct Process {
    pub(crate) id: ProcessId,
    pub(crate) core: Core,
    pub(crate) gate: ReadGate,
    pub(crate) cache: Cache,
    pub(crate) steps: VecDeque<Step>,
    /// The thread waits for the disk, or is not scheduled. Something will wake it.
    pub(crate) busy: bool,
    /// Events that arrived while the thread was busy, and their times.
    pub(crate) inbox: VecDeque<(Duration, Input)>,
    /// The time at the last tick, for a planted bug.
    pub(crate) old_time: Duration,
    /// Versions whose invalidations are not confirmed.
    pub(crate) unconfirmed: BTreeSet<u64>,
    /// The latest epoch whose members are settled, as this process has heard.
    pub(crate) settled_epoch: u64,
    /// A hash of all invalidations so far, if it is known. See `checker.rs`.
    pub(crate) digest: Option<super::checker::Digest>,
}

impl Process {
    pub(crate) fn member(
        config: MemberConfig,
        log: SavedLog,
        now: Duration,
        digest: Option<super::checker::Digest>,
    ) -> Self {
        let id = config.process;
        let member = Member::start(config, log, now).expect("the disk has a good log");
        Self::new(id, Core::Member(Box::new(member)), now, digest)
    }

    pub(crate) fn client(id: ProcessId, members: Vec<u64>, now: Duration) -> Self {
        Self::new(id, Core::Client(Box::new(Client::start(id, members, now))), now, None)
    }

    fn new(id: ProcessId, core: Core, now: Duration, digest: Option<super::checker::Digest>) -> Self {
        let mut process = Self {
            id,
            core,
            gate: ReadGate::default(),
            cache: Cache::default(),
            steps: VecDeque::new(),
            busy: false,
            inbox: VecDeque::new(),
            old_time: now,
            unconfirmed: BTreeSet::new(),
            settled_epoch: 0,
            digest,
        };
        process.take_commands();
        process
    }

    pub(crate) fn as_member(&mut self) -> Option<&mut Member> {
        match &mut self.core {
            Core::Member(member) => Some(member),
            Core::Client(_) => None,
        }
    }

    pub(crate) fn handle(&mut self, now: Duration, input: Input) {
        if matches!(input, Input::Tick) {
            self.old_time = now;
        }
        match (&mut self.core, input) {
            (Core::Member(member), Input::Tick) => member.tick(now),
            (Core::Client(client), Input::Tick) => client.tick(now),
            (Core::Member(member), Input::Message(from, message)) => member.receive(now, from, message),
            (Core::Client(client), Input::Message(_, message)) => client.receive(now, message),
            (Core::Member(member), Input::Invalidate(version)) => {
                member.invalidate(now, version, payload(version));
            }
            (Core::Client(client), Input::Invalidate(version)) => {
                client.invalidate(now, version, payload(version));
            }
            (Core::Member(member), Input::Release) => member.release(now),
            (Core::Client(client), Input::Release) => client.release(now),
            (Core::Member(member), Input::Join(candidate)) => member.join(now, candidate),
            (Core::Client(client), Input::Join(candidate)) => client.join(now, candidate),
            (Core::Member(member), Input::SetReady) => member.set_ready(now, loaders()),
            (Core::Client(client), Input::SetReady) => client.set_ready(now, loaders()),
            (Core::Member(member), Input::Leave) => member.leave(now),
            (Core::Client(client), Input::Leave) => client.leave(now),
            (Core::Client(client), Input::Discovered(member)) => client.add_member(now, member),
            (Core::Member(_), Input::Discovered(_)) => {}
        }
        self.take_commands();
    }

    /// Appends the commands of the core to the steps of the thread.
    pub(crate) fn take_commands(&mut self) {
        let commands = match &mut self.core {
            Core::Member(member) => member.take_commands(),
            Core::Client(client) => client.take_commands(),
        };
        self.steps.extend(commands.into_iter().map(Step::Command));
    }
}

fn loaders() -> BTreeSet<String> {
    BTreeSet::from(["users.get".to_owned()])
}

fn payload(version: u64) -> Bytes {
    Bytes::copy_from_slice(&version.to_le_bytes())
}
