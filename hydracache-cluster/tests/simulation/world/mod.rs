//! The simulated world: time, clocks, nodes, network and disks. One seed determines everything.
//!
//! | file | contains |
//! |---|---|
//! | `nodes.rs` | starts, crashes and pauses of machines |
//! | `process.rs`, `thread.rs` | a process, and the thread that executes the commands of its protocol core |
//! | `reads.rs`, `cache.rs` | reads, loads from the source and loads at peers |
//! | `network.rs`, `disk.rs` | messages and writes, and what can happen to them |
//! | `checker.rs` | what must hold |

/// Adds a line to the trace.
macro_rules! say {
    ($world:expr, $($text:tt)*) => {
        if $world.trace.is_some() {
            let text = format!($($text)*);
            $world.write_trace(text);
        }
    };
}

mod cache;
mod checker;
mod disk;
mod network;
mod nodes;
mod process;
mod reads;
mod thread;

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use hydracache_cluster::core::TICK;

use crate::chaos::{Chaos, ChaosEvent};
use crate::random::Random;
pub(crate) use cache::Read;
pub(crate) use checker::{Counts, Violation};
pub(crate) use network::{Content, Packet};
use nodes::Node;
pub(crate) use process::Input;

/// Microseconds since the beginning of the simulation.
pub(crate) type Time = u64;

pub(crate) const MS: Time = 1_000;
pub(crate) const SECOND: Time = 1_000 * MS;

/// How reliable network, disks and threads are. Numbers without a unit are per mille.
#[derive(Debug, Clone, Default)]
#[allow(clippy::struct_excessive_bools, reason = "the conditions are independent")]
pub(crate) struct Conditions {
    /// Messages that are lost.
    pub(crate) lost: u64,
    /// Messages that arrive twice.
    pub(crate) doubled: u64,
    /// Messages that take up to 5 s instead of 4 ms.
    pub(crate) slow: u64,
    /// Syncs that take up to 1.5 s instead of 10 ms.
    pub(crate) slow_disk: u64,
    /// Steps of a protocol thread before which it is not scheduled for a while.
    pub(crate) stalls: u64,
    /// Loads that ask a peer first.
    pub(crate) at_peers: u64,
    /// How long the source takes to answer. Zero stands for different times.
    pub(crate) load_time: Time,
    /// The protocol core handles events while commands are waiting.
    pub(crate) pipelined: bool,
    /// The clock is read when an event arrives, and not when the thread gets to it.
    pub(crate) early_times: bool,
    /// Messages are encoded and decoded.
    pub(crate) encoded: bool,
    /// Processes join the registry when they start. Scenarios about other things are shorter without that.
    pub(crate) registers: bool,
    /// How much of the log members keep.
    pub(crate) log_entries: u64,
}

/// One start of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Start {
    pub(crate) node: usize,
    number: u64,
}

#[derive(Debug)]
pub(crate) enum Event {
    Tick(Start),
    SetReady(Start),
    Deliver(Packet),
    /// The protocol thread continues.
    Wake(Start),
    BeginRead(usize),
    LookUp(Start, Read),
    AnswerPeer {
        at: Start,
        from: usize,
        load: u64,
        allowed: bool,
    },
    BeginLoad(Start, u64),
    FinishLoad(Start, u64),
    /// A peer has not answered in time.
    PeerTimeout(Start, u64),
    Restart(usize),
    Resume(usize),
    Chaos(ChaosEvent),
}

impl Event {
    /// The node on which this happens. It must not be paused.
    fn node(&self) -> Option<usize> {
        match self {
            Self::Tick(at)
            | Self::SetReady(at)
            | Self::Wake(at)
            | Self::LookUp(at, _)
            | Self::AnswerPeer { at, .. }
            | Self::BeginLoad(at, _)
            | Self::FinishLoad(at, _)
            | Self::PeerTimeout(at, _) => Some(at.node),
            Self::Deliver(packet) => Some(packet.to),
            Self::BeginRead(node) => Some(*node),
            Self::Restart(_) | Self::Resume(_) | Self::Chaos(_) => None,
        }
    }
}

pub(crate) struct World {
    pub(crate) now: Time,
    pub(crate) random: Random,
    pub(crate) conditions: Conditions,
    pub(crate) nodes: Vec<Node>,
    pub(crate) chaos: Option<Chaos>,
    /// The newest version in the source.
    pub(crate) source: u64,
    /// The newest version whose invalidation is confirmed.
    pub(crate) confirmed: u64,
    pub(crate) counts: Counts,
    pub(crate) violation: Option<Violation>,
    /// The members disagree. This counts if there is no other violation.
    pub(crate) split: Option<Violation>,
    pub(crate) trace: Option<Vec<String>>,
    /// The protocol thread of this node stops after its next invalidation, for scenarios.
    pub(crate) stop_after_invalidation: Option<usize>,
    /// The peer that loads ask, for scenarios.
    pub(crate) peer: Option<usize>,
    network: network::Network,
    history: checker::History,
    /// The events in the order of their times, as places in `events`.
    order: BinaryHeap<Reverse<(Time, u64, usize)>>,
    events: Vec<Option<Event>>,
    free: Vec<usize>,
    events_so_far: u64,
}

impl World {
    /// A world without faults, and without nodes.
    pub(crate) fn new(random: Random, conditions: Conditions, traced: bool) -> Self {
        Self {
            now: 0,
            random,
            conditions,
            nodes: Vec::new(),
            chaos: None,
            source: 0,
            confirmed: 0,
            counts: Counts::default(),
            violation: None,
            split: None,
            trace: traced.then(Vec::new),
            stop_after_invalidation: None,
            peer: None,
            network: network::Network::default(),
            history: checker::History::default(),
            order: BinaryHeap::new(),
            events: Vec::new(),
            free: Vec::new(),
            events_so_far: 0,
        }
    }

    pub(crate) fn after(&mut self, delay: Time, event: Event) {
        let place = self.free.pop().unwrap_or_else(|| {
            self.events.push(None);
            self.events.len() - 1
        });
        self.events[place] = Some(event);
        self.events_so_far += 1;
        self.order.push(Reverse((self.now + delay, self.events_so_far, place)));
    }

    /// Runs until `end`, or until something is wrong.
    pub(crate) fn run_to(&mut self, end: Time) {
        while self.violation.is_none() {
            match self.order.peek() {
                Some(Reverse((time, ..))) if *time <= end => {}
                _ => break,
            }
            let Reverse((time, _, place)) = self.order.pop().unwrap();
            self.free.push(place);
            let event = self.events[place].take().unwrap();
            self.now = time;
            match event.node() {
                Some(node) if self.nodes[node].paused => self.nodes[node].waiting.push(event),
                _ => self.handle(event),
            }
        }
        self.now = self.now.max(end);
    }

    fn handle(&mut self, event: Event) {
        match event {
            Event::Tick(at) => self.tick(at),
            Event::SetReady(at) => {
                if self.is_running(at) {
                    self.input(at.node, Input::SetReady);
                }
            }
            Event::Deliver(packet) => self.deliver(packet),
            Event::Wake(at) => self.wake(at),
            Event::BeginRead(node) => {
                if let Some(read) = self.begin_read(node) {
                    let delay = if self.random.chance(50) { self.random.range(1, 100) * MS } else { 0 };
                    self.after(delay, Event::LookUp(self.at(node), read));
                }
            }
            Event::LookUp(at, read) => self.look_up(at, read),
            Event::AnswerPeer { at, from, load, allowed } => self.answer_peer(at, from, load, allowed),
            Event::BeginLoad(at, load) => self.begin_load(at, load),
            Event::FinishLoad(at, load) => self.finish_load(at, load),
            Event::PeerTimeout(at, load) => self.load_from_source(at, load, true),
            Event::Restart(node) => self.start(node),
            Event::Resume(node) => self.resume(node),
            Event::Chaos(event) => self.chaos(event),
        }
    }

    fn tick(&mut self, at: Start) {
        if self.is_running(at) {
            let speed = self.nodes[at.node].clock_speed;
            self.after(Time::try_from(TICK.as_micros()).unwrap() * 1_000 / speed, Event::Tick(at));
            self.input(at.node, Input::Tick);
        }
    }

    /// The trace as one string.
    pub(crate) fn story(&self) -> String {
        self.trace.as_ref().map_or_else(String::new, |lines| lines.join("\n"))
    }

    pub(crate) fn write_trace(&mut self, text: String) {
        let (seconds, rest) = (self.now / SECOND, self.now % SECOND / 100);
        let line = format!("{seconds:3}.{rest:04} {text}");
        self.trace.iter_mut().for_each(|trace| trace.push(line.clone()));
    }
}
