//! Random simulations: writes, faults and changes of the members, all drawn from one seed.

mod faults;
mod operator;
mod plan;

use hydracache_cluster::raft::SavedLog;
use hydracache_runtime::ClusterNode;

use crate::random::Random;
use crate::world::{Event, Input, MS, SECOND, Time, Violation, World};
pub(crate) use plan::Plan;

/// The state of a random simulation beside its world.
#[derive(Debug)]
pub(crate) struct Chaos {
    pub(crate) plan: Plan,
    /// The newest version that was written after the end of all faults.
    last_write: u64,
}

#[derive(Debug)]
pub(crate) enum ChaosEvent {
    Write,
    Fault,
    Change,
    /// Cuts a node off for a time.
    Isolate(usize, Cut, Time),
    PowerFailure(usize),
    /// The end of all faults.
    Heal,
    /// A write after the end of all faults, which must be confirmed.
    LastWrite,
}

/// Which messages of a node are lost.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cut {
    Sent,
    Received,
    Both,
}

/// After the end of all faults, the cluster gets this time to recover, and then as much to confirm a write.
const RECOVERY: Time = 13 * SECOND;

/// Prepares the simulation of a seed.
pub(crate) fn world(seed: u64, traced: bool) -> World {
    let mut random = Random::new(seed);
    let plan = Plan::draw(&mut random);
    let mut world = World::new(random, plan.conditions.clone(), traced);
    if let Some(trace) = &mut world.trace {
        trace.push(format!("seed {seed}: {plan:?}"));
    }
    world.found(plan.voters, plan.learners);
    for _ in 0..plan.clients {
        let client = world.add_node(SavedLog::default(), true);
        world.start(client);
    }
    for node in 0..world.nodes.len() {
        let speed = world.random.pick(&[950, 1_000, 1_050]);
        world.set_clock_speed(node, speed);
    }
    world.after(plan.first_write, Event::Chaos(ChaosEvent::Write));
    world.after(SECOND, Event::Chaos(ChaosEvent::Fault));
    world.after(SECOND, Event::Chaos(ChaosEvent::Change));
    world.after(plan.faults_end, Event::Chaos(ChaosEvent::Heal));
    if plan.recovers {
        world.after(plan.faults_end + RECOVERY, Event::Chaos(ChaosEvent::LastWrite));
    }
    world.chaos = Some(Chaos { plan, last_write: 0 });
    world
}

/// Runs a prepared simulation to its end.
pub(crate) fn run(world: &mut World) {
    let plan = world.plan().clone();
    let end = plan.faults_end + if plan.recovers { 2 * RECOVERY } else { 0 };
    world.run_to(end);
    world.violation = world.violation.take().or(world.split.take());
    let last_write = world.chaos.as_ref().map_or(0, |chaos| chaos.last_write);
    if world.violation.is_none() && world.confirmed < last_write {
        world.stuck("nothing is confirmed");
    }
    if world.violation.is_none() && plan.recovers {
        world.check_nodes();
    }
}

impl World {
    fn plan(&self) -> &Plan {
        &self.chaos.as_ref().expect("a random simulation has a plan").plan
    }

    fn faults_are_over(&self) -> bool {
        self.now >= self.plan().faults_end
    }

    pub(crate) fn chaos(&mut self, event: ChaosEvent) {
        match event {
            ChaosEvent::Write => self.write_somewhere(),
            ChaosEvent::Fault => self.fault(),
            ChaosEvent::Change => self.change(),
            ChaosEvent::Isolate(node, cut, time) => self.isolate(node, cut, time),
            ChaosEvent::PowerFailure(node) => {
                if !self.faults_are_over() && self.nodes[node].process.is_some() {
                    self.kill(node, true);
                    let delay = self.random.range(50, 3_000) * MS;
                    self.after(delay, Event::Restart(node));
                }
            }
            ChaosEvent::Heal => self.end_faults(),
            ChaosEvent::LastWrite => self.write_last(),
        }
    }

    fn write_somewhere(&mut self) {
        let delay = self.random.range(50, 1_500) * MS;
        self.after(delay, Event::Chaos(ChaosEvent::Write));
        let node = self.any_node();
        for _ in 0..self.random.range(1, 4) {
            self.write(node);
        }
        let reader = self.any_node();
        self.after(0, Event::BeginRead(reader));
    }

    fn write_last(&mut self) {
        let Some(leader) = self.leader() else { return self.stuck("there is no leader") };
        let version = self.write(leader);
        self.chaos.iter_mut().for_each(|chaos| chaos.last_write = version);
    }

    /// Long after the end of all faults, the registry contains the nodes that run, and no others.
    fn check_nodes(&mut self) {
        let Some(leader) = self.leader() else { return self.stuck("there is no leader") };
        let leader = self.member(leader).expect("it leads");
        let (members, registry) = (leader.members().clone(), leader.registry().clone());
        for node in 0..self.nodes.len() {
            let process = self.nodes[node].process.as_ref().map(|process| process.id);
            let is_known =
                process.and_then(|process| registry.node_of(process)).is_some_and(ClusterNode::is_ready);
            // A removed member does not get the log, and neither does a client that follows it.
            let member = self.followed(node).unwrap_or(node) as u64 + 1;
            let name = self.name(node);
            if process.is_some() && members.contains(member) && !is_known {
                return self.stuck(&format!("{name} is not in the registry"));
            }
            if process.is_none() && registry.nodes().get(&name).is_some() {
                return self.stuck(&format!("{name} is gone and still in the registry"));
            }
        }
    }

    fn stuck(&mut self, how: &str) {
        for node in 0..self.nodes.len() {
            let state = self.member(node).map(|member| format!("{member:?}"));
            say!(self, "{}: {}", self.name(node), state.unwrap_or_default());
        }
        self.violate(Violation::Stuck(format!("all faults ended {} s ago, but {how}", RECOVERY / SECOND)));
    }

    fn any_node(&mut self) -> usize {
        usize::try_from(self.random.range(0, self.nodes.len() as u64)).unwrap()
    }

    /// Writes a new version to the source and invalidates it from this node. Returns the version.
    pub(crate) fn write(&mut self, node: usize) -> u64 {
        if self.nodes[node].process.is_some() && !self.nodes[node].paused {
            self.source += 1;
            let version = self.source;
            say!(self, "{} writes v{version}", self.name(node));
            self.nodes[node].process.iter_mut().for_each(|process| {
                process.unconfirmed.insert(version);
            });
            self.input(node, Input::Invalidate(version));
        }
        self.source
    }
}
