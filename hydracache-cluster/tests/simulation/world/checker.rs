//! What must hold: no stale read, one log, and one leader in each term.

use std::collections::BTreeMap;

use hydracache_cluster::Error;
use hydracache_cluster::core::Invalidations;
use hydracache_cluster::raft::Members;
use hydracache_cluster::registry::Registry;
use hydracache_runtime::ClusterNode;

use super::cache::Read;
use super::{Event, MS, World};

/// What went wrong.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Violation {
    /// A read returned an older version than one whose invalidation was confirmed before.
    StaleRead(String),
    /// Two members disagree about the log, the members or the leader.
    Split(String),
    /// All faults are healed, but nothing is confirmed.
    Stuck(String),
    /// A member found that its disk had lost entries.
    LostEntries(String),
}

/// What has happened in a simulation.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Counts {
    pub(crate) reads: u64,
    pub(crate) hits: u64,
    pub(crate) loads: u64,
    /// Values that a peer has returned.
    pub(crate) from_peers: u64,
    pub(crate) confirmed: u64,
    pub(crate) elections: u64,
    pub(crate) changes: u64,
    pub(crate) starts: u64,
    /// Times at which a member or a client has skipped log entries.
    pub(crate) skips: u64,
}

impl Counts {
    pub(crate) fn add(&mut self, more: Self) {
        self.reads += more.reads;
        self.hits += more.hits;
        self.loads += more.loads;
        self.from_peers += more.from_peers;
        self.confirmed += more.confirmed;
        self.elections += more.elections;
        self.changes += more.changes;
        self.starts += more.starts;
        self.skips += more.skips;
    }
}

/// The position of a flush, and a hash of all invalidations since. A flush hides the entries that are applied
/// together with it, so only hashes from the same position can be compared.
pub(crate) type Digest = (u64, u64);

/// What the members have agreed on so far.
#[derive(Debug, Default)]
pub(crate) struct History {
    /// A hash of all invalidations up to a position. Every node that reaches the position must have the same
    /// one.
    digests: BTreeMap<u64, Digest>,
    members: BTreeMap<u64, Members>,
    leaders: BTreeMap<u64, usize>,
    /// The registry in each epoch.
    registries: BTreeMap<u64, Registry>,
}

impl History {
    pub(crate) fn digest(&self, position: u64) -> Option<Digest> {
        if position <= 1 { Some((0, 0)) } else { self.digests.get(&position).copied() }
    }
}

impl World {
    pub(crate) fn answer(&mut self, node: usize, read: &Read, version: u64, how: &str) {
        self.counts.reads += 1;
        let must_see = read.must_see;
        say!(
            self,
            "{} returns v{version} {how}; v{must_see} was confirmed when the read began",
            self.name(node)
        );
        if version < must_see {
            let text = format!(
                "{} returned v{version} {how}, but v{must_see} was confirmed before",
                self.name(node)
            );
            self.violate(Violation::StaleRead(text));
        }
    }

    /// `invalidate` returns successfully in this process.
    pub(crate) fn confirm(&mut self, node: usize, version: u64) {
        say!(self, "{} CONFIRMS v{version}", self.name(node));
        self.counts.confirmed += 1;
        self.confirmed = self.confirmed.max(version);
        if self.chaos.is_none() {
            return;
        }
        for node in 0..self.nodes.len() {
            self.after(0, Event::BeginRead(node));
            let later = self.random.range(1, 3_000) * MS;
            self.after(later, Event::BeginRead(node));
        }
    }

    /// A node applies the log up to `position`.
    pub(crate) fn check_log(&mut self, node: usize, position: u64, invalidations: &Invalidations) {
        let Some(process) = &mut self.nodes[node].process else { return };
        let known = self.history.digest(position);
        match invalidations {
            Invalidations::Everything => {
                self.counts.skips += 1;
                process.digest = known.or(Some((position, 0)));
            }
            Invalidations::Listed(list) => {
                let add = |digest: u64, invalidation: &bytes::Bytes| {
                    let version = u64::from_le_bytes(invalidation.as_ref().try_into().unwrap());
                    (digest ^ version).wrapping_mul(0x100_0000_01B3).wrapping_add(1)
                };
                let own = process.digest.map(|(since, hash)| (since, list.iter().fold(hash, add)));
                process.digest = own.filter(|own| known.is_none_or(|known| known.0 == own.0)).or(known);
            }
        }
        let digest = process.digest;
        say!(self, "{} applies {position}{}", self.name(node), describe(invalidations));
        match (digest, known) {
            (Some(digest), Some(known)) if digest != known => {
                self.split(format!("{} has another log up to {position}", self.name(node)));
            }
            (Some(digest), None) => drop(self.history.digests.insert(position, digest)),
            _ => {}
        }
    }

    /// The newest term in which a member has led.
    pub(crate) fn newest_term(&self) -> Option<u64> {
        self.history.leaders.keys().next_back().copied()
    }

    /// Whether the node has been a member at some time.
    pub(crate) fn was_member(&self, member: u64) -> bool {
        self.history.members.values().any(|members| members.contains(member))
    }

    pub(crate) fn check_members(&mut self, node: usize, members: Members) {
        say!(self, "{} knows {members:?}", self.name(node));
        let known = self.history.members.entry(members.epoch).or_insert_with(|| members.clone());
        if *known != members {
            self.split(format!("{} has other members in epoch {}", self.name(node), members.epoch));
        }
        if self.chaos.is_some() {
            self.disturb_change(node);
        }
    }

    /// All nodes with the same epoch must know the same nodes, and the generation of a node must never fall.
    pub(crate) fn check_registry(&mut self, node: usize, registry: &Registry) {
        let epoch = registry.nodes().epoch();
        say!(self, "{} knows in epoch {epoch}: {}", self.name(node), names(registry));
        if let Some(known) = self.history.registries.get(&epoch) {
            if known != registry {
                self.split(format!("{} has another registry in epoch {epoch}", self.name(node)));
            }
            return;
        }
        let generation =
            |registry: &Registry, name: &str| registry.nodes().get(name).map(ClusterNode::generation);
        let (before, after) = (
            self.history.registries.range(..epoch).next_back(),
            self.history.registries.range(epoch..).next(),
        );
        let has_fallen = (0..self.nodes.len()).map(|node| self.name(node)).any(|name| {
            let now = generation(registry, &name);
            let falls = |older: Option<_>, newer: Option<_>| {
                older.zip(newer).is_some_and(|(older, newer)| older > newer)
            };
            before.is_some_and(|(_, before)| falls(generation(before, &name), now))
                || after.is_some_and(|(_, after)| falls(now, generation(after, &name)))
        });
        if has_fallen {
            self.split(format!("a generation has fallen in epoch {epoch}"));
        }
        self.history.registries.insert(epoch, registry.clone());
    }

    pub(crate) fn check_leader(&mut self, node: usize) {
        let Some(term) = self.member(node).filter(|member| member.leads()).map(|member| member.term()) else {
            return;
        };
        match self.history.leaders.get(&term) {
            None => {
                self.history.leaders.insert(term, node);
                self.counts.elections += 1;
                say!(self, "{} LEADS in term {term}", self.name(node));
            }
            Some(leader) if *leader != node => {
                self.split(format!("{} and {} lead in term {term}", self.name(*leader), self.name(node)));
            }
            Some(_) => {}
        }
    }

    pub(crate) fn check_stop(&mut self, node: usize, error: Error) {
        self.violate(Violation::LostEntries(format!("{} stops: {error}", self.name(node))));
    }

    /// The simulation goes on, to see whether somebody reads an old value.
    fn split(&mut self, text: String) {
        say!(self, "SPLIT: {text}");
        self.split.get_or_insert(Violation::Split(text));
    }

    pub(crate) fn violate(&mut self, violation: Violation) {
        say!(self, "VIOLATION: {violation:?}");
        self.violation.get_or_insert(violation);
    }
}

/// The nodes with their generations. Those that are not ready have a question mark.
fn names(registry: &Registry) -> String {
    let nodes = registry.nodes();
    let each = nodes.members().chain(nodes.clients()).map(|node| {
        let mark = if node.is_ready() { "" } else { "?" };
        format!("{}/{}{mark}", node.node_id(), node.generation())
    });
    each.collect::<Vec<_>>().join(" ")
}

fn describe(invalidations: &Invalidations) -> String {
    match invalidations {
        Invalidations::Everything => ", invalidates everything".to_owned(),
        Invalidations::Listed(list) if list.is_empty() => String::new(),
        Invalidations::Listed(list) => {
            let versions =
                list.iter().map(|it| format!(" v{}", u64::from_le_bytes(it.as_ref().try_into().unwrap())));
            format!(", invalidates{}", versions.collect::<String>())
        }
    }
}
