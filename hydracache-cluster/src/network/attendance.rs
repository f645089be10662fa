//! Which nodes do not answer, and how many more voters may fail. The protocol does not depend on it.
//!
//! Gossip takes a node for alive that can send but not receive. The leader knows better, because it exchanges
//! messages with each member all the time. So it tells the others.

use std::collections::{BTreeMap, BTreeSet};

use super::directory::Directory;
use crate::raft::{MemberId, Members};
use crate::registry::Registry;

/// As long as a lease. It counts ticks, so that a pause of this process is not the fault of the others.
const MISSING_AFTER: u32 = 30;

#[derive(Debug, Default)]
pub(super) struct Attendance {
    members: BTreeMap<MemberId, Record>,
    /// The nodes of the registry that gossip does not show, and for how many ticks. A new one takes a moment.
    unseen: BTreeMap<String, u32>,
}

#[derive(Debug, Default)]
struct Record {
    node_id: Option<String>,
    leaves: bool,
    silent_ticks: u32,
    /// For a voter that has not left: how many voters there were with it. It is missed until there are as
    /// many again, also after its removal.
    lost_among: usize,
}

impl Record {
    fn is_silent(&self) -> bool {
        self.silent_ticks >= MISSING_AFTER
    }
}

impl Attendance {
    /// Call it at each tick. `reported` are the members that the leader, if that is another node, finds
    /// silent.
    pub(super) fn observe(
        &mut self,
        members: &Members,
        directory: &Directory,
        reported: &[MemberId],
        answers: impl Fn(MemberId) -> bool,
    ) {
        for member in members.voters.iter().chain(&members.learners) {
            self.members.entry(*member).or_default();
        }
        self.members.retain(|&member, record| {
            if let Some(node) = directory.node(member) {
                record.node_id.get_or_insert_with(|| node.node_id.clone());
                record.leaves = node.said.leaves;
            }
            if reported.contains(&member) {
                record.silent_ticks = MISSING_AFTER;
            } else if answers(member) {
                (record.silent_ticks, record.lost_among) = (0, 0);
            } else {
                record.silent_ticks = record.silent_ticks.saturating_add(1);
            }
            let is_replaced = directory
                .nodes
                .iter()
                .any(|node| node.member != member && record.node_id.as_ref() == Some(&node.node_id));
            if record.leaves || is_replaced {
                record.lost_among = 0;
            } else if record.is_silent() && members.voters.contains(&member) {
                record.lost_among = members.voters.len();
            }
            members.contains(member) || record.lost_among > members.voters.len()
        });
    }

    /// Call it at each tick too. It covers clients, which are no members.
    pub(super) fn observe_registry(&mut self, registry: &Registry, directory: &Directory) {
        let unseen =
            registry.starts().map(|(_, start)| start.node_id).filter(|node| !directory.has_node(node));
        let ticks = |node: &String| self.unseen.get(node).map_or(1, |ticks| ticks.saturating_add(1));
        self.unseen = unseen.map(|node| (node.clone(), ticks(&node))).collect();
    }

    pub(super) fn silent(&self) -> Vec<MemberId> {
        self.members.iter().filter(|(_, record)| record.is_silent()).map(|(member, _)| *member).collect()
    }

    /// A node without a vote is missed only while it runs or the registry has it.
    pub(super) fn missing(&self, members: &Members, directory: &Directory) -> BTreeSet<String> {
        let is_missed = |(member, record): &(&MemberId, &Record)| {
            record.is_silent()
                && (members.voters.contains(member)
                    || record.lost_among > members.voters.len()
                    || directory.node(**member).is_some())
        };
        // It has no name here if it was lost before this node started.
        let name = |(member, record): (&MemberId, &Record)| {
            record.node_id.clone().unwrap_or_else(|| format!("member {member}"))
        };
        let dead =
            self.unseen.iter().filter(|(_, ticks)| **ticks >= MISSING_AFTER).map(|(node, _)| node.clone());
        self.members.iter().filter(is_missed).map(name).chain(dead).collect()
    }

    pub(super) fn spare_voters(&self, members: &Members) -> usize {
        let answers = |record: &&Record| !record.is_silent();
        let answering =
            members.voters.iter().filter_map(|voter| self.members.get(voter)).filter(answers).count();
        answering.saturating_sub(members.voters.len() / 2 + 1)
    }
}

#[cfg(test)]
mod tests {
    use super::super::directory::{Announcement, Found};
    use super::*;

    /// Who is missing after a while with these voters and live nodes, and how many more may fail.
    fn after(attendance: &mut Attendance, voters: &[MemberId], live: &[MemberId]) -> (String, usize) {
        let found = |&member: &MemberId| Found {
            node_id: format!("n{member}"),
            address: ([127, 0, 0, 1], 7_000).into(),
            member,
            said: Announcement::default(),
        };
        let directory = Directory { nodes: live.iter().map(found).collect(), has_seeds: true };
        let members = Members::founding(voters.iter().copied(), []);
        for _ in 0..MISSING_AFTER {
            attendance.observe(&members, &directory, &[], |member| live.contains(&member));
        }
        let missing = attendance.missing(&members, &directory);
        (missing.iter().cloned().collect(), attendance.spare_voters(&members))
    }

    #[test]
    fn a_lost_voter_is_missed_after_its_removal_until_another_one_votes() {
        let attendance = &mut Attendance::default();
        assert_eq!(after(attendance, &[1, 2, 3], &[1, 2, 3]), (String::new(), 1));
        assert_eq!(after(attendance, &[1, 2, 3], &[1, 2]), ("n3".to_owned(), 0));
        assert_eq!(after(attendance, &[1], &[1, 2]), ("n3".to_owned(), 0));
        assert_eq!(after(attendance, &[1, 2, 4], &[1, 2, 4]), (String::new(), 1));
        assert_eq!(after(attendance, &[1], &[1, 2]), (String::new(), 0), "it was removed while it answered");
    }
}
