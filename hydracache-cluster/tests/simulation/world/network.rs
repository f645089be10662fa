//! The network: loss, delay, repetition, cut connections, and messages that a scenario holds back.

use std::collections::BTreeMap;

use bytes::Bytes;
use hydracache_cluster::core::{Message, Peer};

use super::{Event, Input, MS, SECOND, Time, World};

/// The cluster id of all messages.
const CLUSTER: u128 = 7;

/// A message on its way between two nodes.
#[derive(Debug, Clone)]
pub(crate) struct Packet {
    pub(crate) from: usize,
    pub(crate) to: usize,
    pub(crate) content: Content,
}

#[derive(Debug, Clone)]
pub(crate) enum Content {
    Protocol(Peer, Message),
    /// Asks a peer to load the key. It must have applied `position`.
    Load {
        load: u64,
        position: u64,
    },
    /// The answer, or `None` if the peer refuses.
    Loaded {
        load: u64,
        version: Option<u64>,
    },
}

type Filter = Box<dyn Fn(&Packet) -> bool>;

#[derive(Default)]
pub(crate) struct Network {
    /// Until when messages from one node to another are lost.
    cuts: BTreeMap<(usize, usize), Time>,
    loses: Vec<Filter>,
    holds: Vec<Filter>,
    held: Vec<Packet>,
}

impl World {
    pub(crate) fn send_message(&mut self, from: usize, to: Peer, message: Message) {
        let to = match to {
            Peer::Member(member) => usize::try_from(member).unwrap() - 1,
            // A new process takes the connection over.
            Peer::Client(process) => {
                let runs = |node: &usize| {
                    self.nodes[*node].process.as_ref().is_some_and(|running| running.id == process)
                };
                let Some(node) = (0..self.nodes.len()).rev().find(runs) else { return };
                node
            }
        };
        let Some(process) = &self.nodes[from].process else { return };
        let sender =
            if self.nodes[from].is_client { Peer::Client(process.id) } else { Peer::Member(from as u64 + 1) };
        let message = if self.conditions.encoded {
            let bytes = Bytes::from(message.encode(CLUSTER));
            Message::decode(CLUSTER, &bytes).expect("a message is decoded as it was encoded")
        } else {
            message
        };
        self.send(Packet { from, to, content: Content::Protocol(sender, message) });
    }

    pub(crate) fn send(&mut self, packet: Packet) {
        let Packet { from, to, .. } = packet;
        if to >= self.nodes.len() {
            return;
        }
        let cut = self.network.cuts.get(&(from, to)).is_some_and(|until| *until > self.now);
        if cut
            || self.network.loses.iter().any(|lose| lose(&packet))
            || self.random.chance(self.conditions.lost)
        {
            return;
        }
        if self.network.holds.iter().any(|hold| hold(&packet)) {
            self.network.held.push(packet);
            return;
        }
        let copies = if self.random.chance(self.conditions.doubled) { 2 } else { 1 };
        for _ in 0..copies {
            let slowest = if self.random.chance(self.conditions.slow) { 5 * SECOND } else { 4 * MS };
            let delay = self.random.range(100, slowest);
            self.after(delay, Event::Deliver(packet.clone()));
        }
    }

    pub(crate) fn deliver(&mut self, packet: Packet) {
        let Packet { from, to, content } = packet;
        match content {
            Content::Protocol(peer, message) => self.input(to, Input::Message(peer, message)),
            Content::Load { load, position } => self.asked_by_peer(to, from, load, position),
            Content::Loaded { load, version } => self.answered_by_peer(to, load, version),
        }
    }

    /// Loses the messages from one node to another for a time.
    pub(crate) fn cut(&mut self, from: usize, to: usize, time: Time) {
        self.network.cuts.insert((from, to), self.now.saturating_add(time));
    }

    /// From now on, loses messages for which `filter` is true.
    pub(crate) fn lose(&mut self, filter: impl Fn(&Packet) -> bool + 'static) {
        self.network.loses.push(Box::new(filter));
    }

    /// From now on, keeps messages for which `filter` is true until [`deliver_held`](Self::deliver_held).
    pub(crate) fn hold(&mut self, filter: impl Fn(&Packet) -> bool + 'static) {
        self.network.holds.push(Box::new(filter));
    }

    /// Stops holding back messages.
    pub(crate) fn hold_no_more(&mut self) {
        self.network.holds.clear();
    }

    /// Delivers the messages that were held back, in their order, and holds back no others.
    pub(crate) fn deliver_held(&mut self) {
        self.hold_no_more();
        for packet in std::mem::take(&mut self.network.held) {
            self.after(0, Event::Deliver(packet));
        }
    }

    /// Heals all cuts and losses. Messages that are held back remain.
    pub(crate) fn heal(&mut self) {
        self.network.cuts.clear();
        self.network.loses.clear();
    }
}
