//! The machines of the cluster: starts, crashes and pauses.

use std::collections::BTreeMap;
use std::time::Duration;

use hydracache_cluster::core::{Member, MemberConfig, ProcessId};
use hydracache_cluster::raft::{LogLimits, Members, SavedLog};
use hydracache_runtime::ClusterCandidate;

use super::disk::Disk;
use super::process::{Core, Process};
use super::{Event, Input, MS, SECOND, Start, Time, World};

/// A machine. Member `n` of the raft group is node `n - 1`.
pub(crate) struct Node {
    pub(crate) process: Option<Process>,
    pub(crate) disk: Disk,
    pub(crate) is_client: bool,
    starts: u64,
    /// The speed of the clock in per mille of real time.
    pub(super) clock_speed: u64,
    clock_start: Time,
    pub(crate) paused: bool,
    /// What happens when the node continues.
    pub(super) waiting: Vec<Event>,
    /// It never starts again, because its disk is lost or because it was removed.
    pub(crate) gone: bool,
}

impl World {
    /// Adds the founding members.
    pub(crate) fn found(&mut self, voters: u64, learners: u64) {
        let members = Members::founding(1..=voters, voters + 1..=voters + learners);
        for _ in 0..voters + learners {
            let node = self.add_node(SavedLog::founding(members.clone()), false);
            self.start(node);
        }
    }

    /// Adds a machine for a member or a client. Returns its place.
    pub(crate) fn add_node(&mut self, log: SavedLog, is_client: bool) -> usize {
        self.nodes.push(Node {
            process: None,
            disk: Disk::new(log),
            is_client,
            starts: 0,
            clock_speed: 1_000,
            clock_start: self.random.range(100, 200) * SECOND,
            paused: false,
            waiting: Vec::new(),
            gone: false,
        });
        self.nodes.len() - 1
    }

    pub(crate) fn start(&mut self, node: usize) {
        // Readable numbers: node 3 in its second start has the process id 302.
        let id = ProcessId((node as u128 + 1) * 100 + u128::from(self.nodes[node].starts) + 1);
        self.start_as(node, id);
    }

    /// Starts a node whose process has this id.
    pub(crate) fn start_as(&mut self, node: usize, id: ProcessId) {
        if self.nodes[node].gone || self.nodes[node].process.is_some() {
            return;
        }
        say!(self, "{} starts", self.name(node));
        let now = self.clock(node);
        let members = self.members();
        self.nodes[node].starts += 1;
        self.counts.starts += 1;
        let process = if self.nodes[node].is_client {
            Process::client(id, members, now)
        } else {
            let log = self.nodes[node].disk.read();
            let digest = self.history.digest(log.checkpoint.index);
            let log_limits =
                LogLimits { entries: self.conditions.log_entries.max(1), ..LogLimits::default() };
            let config = MemberConfig { log: log_limits, ..MemberConfig::new(node as u64 + 1, id) };
            Process::member(config, log, now, digest)
        };
        self.nodes[node].process = Some(process);
        if self.conditions.registers {
            self.register(node);
        }
        let at = self.at(node);
        let delay = self.random.range(0, 100 * MS);
        self.after(delay, Event::Tick(at));
        self.after(0, Event::Wake(at));
    }

    /// The process joins the cluster, and is ready a little later.
    fn register(&mut self, node: usize) {
        let name = self.name(node);
        let is_client = self.nodes[node].is_client;
        let candidate =
            if is_client { ClusterCandidate::client(name) } else { ClusterCandidate::member(name) };
        self.input(node, Input::Join(candidate));
        let delay = self.random.range(0, 500 * MS);
        self.after(delay, Event::SetReady(self.at(node)));
    }

    /// Kills the process of a node at once.
    pub(crate) fn kill(&mut self, node: usize, power_failure: bool) {
        say!(self, "{} {}", self.name(node), if power_failure { "loses power" } else { "is killed" });
        let node = &mut self.nodes[node];
        node.process = None;
        node.paused = false;
        node.waiting.clear();
        if power_failure {
            // The disk may already have some writes that nobody has synced.
            let unsynced = if self.chaos.is_some() { node.disk.unsynced() as u64 } else { 0 };
            node.disk.fail_power(usize::try_from(self.random.range(0, unsynced + 1)).unwrap());
        }
    }

    pub(crate) fn pause(&mut self, node: usize) {
        say!(self, "{} is paused", self.name(node));
        self.nodes[node].paused = true;
    }

    pub(crate) fn resume(&mut self, node: usize) {
        if std::mem::take(&mut self.nodes[node].paused) {
            say!(self, "{} continues", self.name(node));
            for event in std::mem::take(&mut self.nodes[node].waiting) {
                self.after(0, event);
            }
        }
    }

    /// The time on the clock of a node.
    pub(crate) fn clock(&self, node: usize) -> Duration {
        let node = &self.nodes[node];
        Duration::from_micros(node.clock_start + self.now * node.clock_speed / 1_000)
    }

    /// Changes the speed of a clock, but not its time.
    pub(crate) fn set_clock_speed(&mut self, node: usize, speed: u64) {
        let node = &mut self.nodes[node];
        let passed = |speed: u64| self.now * speed / 1_000;
        node.clock_start = node.clock_start + passed(node.clock_speed) - passed(speed);
        node.clock_speed = speed;
    }

    pub(crate) fn at(&self, node: usize) -> Start {
        Start { node, number: self.nodes[node].starts }
    }

    pub(super) fn is_running(&self, at: Start) -> bool {
        self.nodes[at.node].process.is_some() && self.nodes[at.node].starts == at.number
    }

    pub(crate) fn member(&mut self, node: usize) -> Option<&mut Member> {
        self.nodes[node].process.as_mut()?.as_member()
    }

    /// Whether the members of this leader are settled.
    pub(crate) fn members_settled(&mut self, leader: usize) -> bool {
        let epoch = self.member(leader).map(|member| member.members().epoch);
        self.nodes[leader].process.as_ref().map(|process| process.settled_epoch) == epoch
    }

    /// The member that leads in the newest term.
    pub(crate) fn leader(&mut self) -> Option<usize> {
        let terms: Vec<_> = (0..self.nodes.len())
            .filter_map(|node| self.member(node).filter(|it| it.leads()).map(|it| (it.term(), node)))
            .collect();
        terms.into_iter().max().map(|(_, node)| node)
    }

    /// The ids of the members, as the process knows them that has applied most.
    fn members(&mut self) -> Vec<u64> {
        let known: BTreeMap<_, _> = (0..self.nodes.len())
            .filter_map(|node| self.member(node).map(|it| (it.position(), it.members().clone())))
            .collect();
        let newest = known.into_values().next_back().unwrap_or_default();
        newest.voters.into_iter().chain(newest.learners).collect()
    }

    pub(crate) fn name(&self, node: usize) -> String {
        format!("{}{}", if self.nodes[node].is_client { 'c' } else { 'n' }, node + 1)
    }

    /// The member that a client follows.
    pub(crate) fn followed(&self, client: usize) -> Option<usize> {
        match &self.nodes[client].process.as_ref()?.core {
            Core::Client(client) => client.followed().map(|member| usize::try_from(member).unwrap() - 1),
            Core::Member(_) => None,
        }
    }
}
