//! Changes of the members, one at a time.

use raft::eraftpb::{ConfChange, ConfChangeType};

use super::replica::Replica;
use super::saved_log::{MemberId, Members};
use crate::error::{Error, ErrorKind};
use crate::fault_injection::{PlantedBug, planted};

/// A change of the members of the raft group.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MemberChange {
    /// Adds a learner, or turns a voter into one.
    Learner(MemberId),
    /// Adds a voter, or turns a learner into one.
    Voter(MemberId),
    /// Removes a member.
    Remove(MemberId),
}

impl Replica {
    /// Starts one change of the members.
    ///
    /// A leader does not remove itself. It starts to hand over and returns an error of kind
    /// [`ErrorKind::NotLeader`].
    pub(crate) fn change_members(&mut self, change: MemberChange) -> Result<(), Error> {
        let not_leader = |text: &str| Err(Error::new(ErrorKind::NotLeader, text));
        if self.leads().is_none() {
            return not_leader("only the leader can change the members; ask it");
        }
        if !self.members_settled() {
            let text = "the previous change of members is not known to a majority yet; try again in a second";
            return Err(Error::new(ErrorKind::ChangePending, text));
        }
        let (kind, member) = match change {
            MemberChange::Learner(member) => (ConfChangeType::AddLearnerNode, member),
            MemberChange::Voter(member) => (ConfChangeType::AddNode, member),
            MemberChange::Remove(member) => (ConfChangeType::RemoveNode, member),
        };
        let voters = &self.applied().members.voters;
        if kind != ConfChangeType::AddNode && voters.contains(&member) {
            let Some(heir) = voters.iter().copied().find(|voter| *voter != member) else {
                let text = format!("member {member} is the only voter; add another voter first");
                return Err(Error::new(ErrorKind::LastVoter, text));
            };
            if member == self.id() {
                self.transfer_leadership(heir);
                return not_leader("the leader cannot remove itself; it hands over, so ask the next leader");
            }
        }
        let mut entry = ConfChange::default();
        entry.set_change_type(kind);
        entry.node_id = member;
        self.raft.propose_conf_change(Vec::new(), entry).map_err(|error| {
            let text =
                format!("raft does not accept a change of members now ({error}); try again in a second");
            Error::new(ErrorKind::ChangePending, text)
        })
    }

    /// Whether the log may contain a change that is not applied yet.
    pub(crate) fn change_pending(&self) -> bool {
        self.raft.raft.has_pending_conf()
    }

    /// Whether a majority of the current voters has applied the latest change of the members.
    ///
    /// Only then may a removed member be switched off, and only then may the next change begin. A voter that
    /// has not learned of a removal still needs the vote of the removed member.
    pub(crate) fn members_settled(&self) -> bool {
        let raft = &self.raft.raft;
        let Members { epoch, voters, .. } = &self.applied().members;
        let knows = |voter: &&MemberId| {
            raft.prs().get(**voter).is_some_and(|progress| progress.committed_index >= *epoch)
        };
        let majority = voters.iter().filter(knows).count() * 2 > voters.len();
        let enough = majority || planted(PlantedBug::ChangeSettlesTooEarly);
        self.leads().is_some() && !self.change_pending() && enough
    }
}
