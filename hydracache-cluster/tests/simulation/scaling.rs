//! The traffic of the leader in large clusters. `benches/README.md` has the figures and the command.
//!
//! For each invalidation, the leader handles five messages per member. Concurrent invalidations of one node
//! share them.
//!
//! Unlike in `world`, messages keep their order, as on a connection. Computing and disks take no time, so the
//! figures say what a load demands, not what a machine achieves.

use std::time::Duration;

use bytes::Bytes;
use hydracache_cluster::core::{Client, Command, Member, MemberConfig, Message, Peer, ProcessId, TICK};
use hydracache_cluster::raft::{Members, SavedLog};

/// The time that each message takes.
const STEP: Duration = Duration::from_micros(500);
const STEPS_A_SECOND: usize = 2_000;
const VOTERS: usize = 3;

#[derive(Debug, Clone, Copy)]
struct Load {
    nodes: usize,
    /// Whether the nodes that do not vote are clients.
    clients: bool,
    /// The nodes that take turns to invalidate.
    writers: usize,
    per_second: usize,
}

/// What the leader sends and receives in a second, and the longest time until an invalidation is final.
#[derive(Debug, Default)]
struct Figures {
    messages: usize,
    bytes: usize,
    final_after: Duration,
}

#[test]
fn an_invalidation_costs_the_leader_five_messages_for_each_member() {
    let load = Load { nodes: 30, clients: false, writers: 30, per_second: 100 };
    let figures = measure(load);
    assert_eq!(figures.messages / load.per_second / (load.nodes - 1), 5, "{figures:?}");
    assert_eq!(figures.final_after, 6 * STEP);
}

#[test]
fn the_invalidations_of_one_node_share_their_messages() {
    let sizes = std::env::var("HYDRACACHE_NODES").unwrap_or_else(|_| "30".to_owned());
    for nodes in sizes.split(',').map(|size| size.parse().expect("`HYDRACACHE_NODES` must be like `30,300`"))
    {
        for clients in [false, true] {
            let [of_all, of_one] =
                [nodes, 1].map(|writers| measure(Load { nodes, clients, writers, per_second: 10_000 }));
            assert!(2 * of_one.messages < of_all.messages);
        }
    }
}

fn measure(load: Load) -> Figures {
    let mut cluster = Cluster::found(load);
    // The time of 200 invalidations, after the same time to warm up.
    let steps = 200 * STEPS_A_SECOND / load.per_second;
    cluster.write(load, steps);
    cluster.figures = Figures::default();
    cluster.write(load, steps);
    let [messages, bytes] =
        [cluster.figures.messages, cluster.figures.bytes].map(|count| count * STEPS_A_SECOND / steps);
    cluster.wait_until_final();
    let figures = Figures { messages, bytes, ..cluster.figures };
    println!("{load:?}: {figures:?}");
    figures
}

enum Node {
    Member(Box<Member>),
    Client(Box<Client>),
}

/// Calls a method that both kinds of nodes have.
macro_rules! call {
    ($node:expr, $($call:tt)*) => {
        match $node {
            Node::Member(member) => member.$($call)*,
            Node::Client(client) => client.$($call)*,
        }
    };
}

/// The node at place `n` has the member id and the process id `n + 1`.
#[derive(Default)]
struct Cluster {
    nodes: Vec<Node>,
    now: Duration,
    /// When the invalidation of each ticket began.
    began: Vec<Duration>,
    confirmed: usize,
    figures: Figures,
}

impl Cluster {
    fn found(load: Load) -> Self {
        let (voters, last_member) = (VOTERS as u64, if load.clients { VOTERS } else { load.nodes } as u64);
        let log = SavedLog::founding(Members::founding(1..=voters, voters + 1..=last_member));
        let start = |id: u64| {
            let (process, now) = (ProcessId(id.into()), Duration::ZERO);
            if id > last_member {
                return Node::Client(Box::new(Client::start(process, (1..=voters).collect(), now)));
            }
            Node::Member(Box::new(Member::start(MemberConfig::new(id, process), log.clone(), now).unwrap()))
        };
        let mut cluster = Self { nodes: (1..=load.nodes as u64).map(start).collect(), ..Self::default() };
        // When the first invalidation is final, there is a leader and all nodes have leases.
        cluster.invalidate(0);
        cluster.wait_until_final();
        cluster
    }

    fn write(&mut self, load: Load, steps: usize) {
        let due = |step| step * load.per_second / STEPS_A_SECOND;
        for step in 0..steps {
            for _ in due(step)..due(step + 1) {
                self.invalidate(load.nodes - 1 - self.began.len() % load.writers);
            }
            self.step();
        }
    }

    fn invalidate(&mut self, node: usize) {
        let ticket = self.began.len() as u64;
        self.began.push(self.now);
        call!(&mut self.nodes[node], invalidate(self.now, ticket, Bytes::from_static(&[1; 64])));
    }

    fn wait_until_final(&mut self) {
        while self.confirmed < self.began.len() {
            self.step();
        }
    }

    fn step(&mut self) {
        let sent = self.execute_commands();
        self.now += STEP;
        let leader =
            self.nodes.iter().position(|node| matches!(node, Node::Member(member) if member.leads()));
        for (from, to, message) in sent {
            if [from, to].iter().any(|peer| Some(place(*peer)) == leader) {
                self.figures.messages += 1;
                self.figures.bytes += message.encode(u128::MAX).len();
            }
            match &mut self.nodes[place(to)] {
                Node::Member(member) => member.receive(self.now, from, message),
                Node::Client(client) => client.receive(self.now, message),
            }
        }
        if self.now.as_micros().is_multiple_of(TICK.as_micros()) {
            self.nodes.iter_mut().for_each(|node| call!(node, tick(self.now)));
        }
    }

    /// Returns the messages with their senders and recipients.
    fn execute_commands(&mut self) -> Vec<(Peer, Peer, Message)> {
        let mut sent = Vec::new();
        for (node, id) in self.nodes.iter_mut().zip(1_u64..) {
            let from = match node {
                Node::Member(_) => Peer::Member(id),
                Node::Client(_) => Peer::Client(ProcessId(id.into())),
            };
            for command in call!(node, take_commands()) {
                match command {
                    Command::Send { to, message } => sent.push((from, to, message)),
                    Command::Confirm { ticket, .. } => {
                        let took = self.now.saturating_sub(self.began[usize::try_from(ticket).unwrap()]);
                        self.figures.final_after = self.figures.final_after.max(took);
                        self.confirmed += 1;
                    }
                    Command::NotConfirmed { .. } | Command::Stop(_) => panic!("{from:?}: {command:?}"),
                    _ => {}
                }
            }
        }
        sent
    }
}

fn place(peer: Peer) -> usize {
    let id = match peer {
        Peer::Member(member) => member.into(),
        Peer::Client(process) => process.0,
    };
    usize::try_from(id).unwrap() - 1
}
