//! The protocol core of a node: a member, or a client that follows the log through a member.

use std::time::Duration;

use super::directory::Directory;
use crate::core::{Client, Command, LEASE, Member, Message, Peer, ProcessId};
use crate::raft::{MemberId, Members};

pub(super) enum Role {
    Member(Box<Member>),
    Client(Box<Following>),
}

/// Calls a method that members and clients have alike.
macro_rules! in_any_role {
    ($role:expr, $($call:tt)*) => {
        match $role {
            Role::Member(member) => member.$($call)*,
            Role::Client(following) => following.client.$($call)*,
        }
    };
}

pub(super) use in_any_role;

impl Role {
    pub(super) fn member(&self) -> Option<&Member> {
        match self {
            Self::Member(member) => Some(member),
            Self::Client(_) => None,
        }
    }

    pub(super) fn members(&self) -> &Members {
        match self {
            Self::Member(member) => member.members(),
            Self::Client(following) => &following.members,
        }
    }

    pub(super) fn leads(&self) -> bool {
        self.member().is_some_and(Member::leads)
    }

    pub(super) fn leader(&self) -> Option<MemberId> {
        match self {
            Self::Member(member) => member.leader(),
            Self::Client(following) => following.leader,
        }
    }

    /// Handles a message. Returns whether it shows that there is a leader.
    pub(super) fn receive(&mut self, now: Duration, from: Peer, message: Message) -> bool {
        match self {
            Self::Member(member) => {
                member.receive(now, from, message);
                member.leader().map(Peer::Member) == Some(from)
            }
            Self::Client(following) => following.receive(now, message),
        }
    }

    pub(super) fn take_commands(&mut self, now: Duration) -> Vec<Command> {
        match self {
            Self::Member(member) => member.take_commands(),
            Self::Client(following) => following.take_commands(now),
        }
    }
}

/// A client, and what it knows of the members.
pub(super) struct Following {
    pub(super) client: Client,
    members: Members,
    /// The leader according to the gossip.
    leader: Option<MemberId>,
    /// When a member has last reached this node.
    heard_at: Option<Duration>,
    /// If no lease arrives until then, the followed member may be cut off from the leader.
    patient_until: Duration,
}

impl Following {
    pub(super) fn start(process: ProcessId, cluster: u128, directory: &Directory, now: Duration) -> Self {
        let client = Client::start(process, with_the_log(cluster, directory), now);
        Self { client, members: Members::default(), leader: None, heard_at: None, patient_until: now + LEASE }
    }

    /// Turns to the next member if the followed one is gone, leaves, or gets no lease for this node.
    pub(super) fn choose_member(&mut self, cluster: u128, directory: &Directory, now: Duration) {
        let found = with_the_log(cluster, directory);
        for member in &found {
            self.client.add_member(now, *member);
        }
        if let Some(followed) = self.client.followed()
            && (now >= self.patient_until || !(found.is_empty() || found.contains(&followed)))
        {
            self.client.unreachable(now, followed);
            self.patient_until = now + LEASE;
        }
        let leader =
            directory.nodes.iter().find(|node| node.said.leads && node.said.cluster == Some(cluster));
        self.leader = leader.map(|node| node.member);
    }

    fn receive(&mut self, now: Duration, message: Message) -> bool {
        let is_lease = matches!(message, Message::GrantLease { .. });
        if is_lease {
            self.patient_until = now + LEASE;
        }
        self.heard_at = Some(now);
        let position = self.client.position();
        self.client.receive(now, message);
        // Only a leader extends the log. The first answer may be old.
        is_lease || (position > 0 && self.client.position() > position)
    }

    fn take_commands(&mut self, now: Duration) -> Vec<Command> {
        let is_reached = self.heard_at.is_some_and(|at| now < at + LEASE);
        let mut commands = self.client.take_commands();
        commands.retain(|command| match command {
            // Invalidations would wait for a node that cannot receive them.
            Command::Send { message: Message::RequestLease { .. }, .. } => is_reached,
            Command::SetMembers(members) => {
                self.members = members.clone();
                true
            }
            _ => true,
        });
        commands
    }
}

/// The members that a client can follow.
fn with_the_log(cluster: u128, directory: &Directory) -> Vec<MemberId> {
    directory.staying(cluster).filter(|node| node.said.cluster.is_some()).map(|node| node.member).collect()
}

#[cfg(test)]
mod tests {
    use super::super::directory::{Announcement, Found};
    use super::*;

    const CLUSTER: u128 = 7;
    const PROCESS: ProcessId = ProcessId(0);

    fn directory(members: &[MemberId]) -> Directory {
        let found = members.iter().map(|&member| Found {
            node_id: member.to_string(),
            address: ([127, 0, 0, 1], 7_000).into(),
            member,
            started: 0,
            said: Announcement { cluster: Some(CLUSTER), ..Announcement::default() },
        });
        Directory { nodes: found.collect(), has_seeds: true, successor: None }
    }

    #[test]
    fn a_client_leaves_a_member_that_is_gone_or_brings_no_lease() {
        let mut following = Following::start(PROCESS, CLUSTER, &directory(&[1, 2, 3]), Duration::ZERO);
        for (now, followed) in [(Duration::ZERO, 2), (LEASE / 2, 2), (LEASE, 3)] {
            following.choose_member(CLUSTER, &directory(&[2, 3]), now);
            assert_eq!(following.client.followed(), Some(followed));
        }
    }

    #[test]
    fn a_client_asks_for_a_lease_only_while_members_reach_it() {
        let asks = |following: &mut Following, now| {
            following.client.tick(now);
            let commands = following.take_commands(now);
            commands
                .iter()
                .any(|command| matches!(command, Command::Send { message: Message::RequestLease { .. }, .. }))
        };
        let mut following = Following::start(PROCESS, CLUSTER, &directory(&[1]), Duration::ZERO);
        assert!(!asks(&mut following, Duration::ZERO));
        following.receive(LEASE, Message::GrantLease { process: PROCESS, sent_at: Duration::ZERO });
        assert!(asks(&mut following, LEASE));
        assert!(!asks(&mut following, 2 * LEASE));
    }
}
