//! What raft leaves to its user: changes of the members, and lost snapshots.

use hydracache_cluster::raft::{MemberChange, SavedLog};

use super::stage::{LEADER, is_raft};
use crate::world::{MS, SECOND, Violation, World};

/// One of two voters is removed and switched off. The other one loses power, and must still know that it is
/// alone.
pub(super) fn power_failure_after_a_removal() -> World {
    let mut world = World::calm(2, 0, 0);
    world.change_at_leader(MemberChange::Remove(2));
    assert!(world.run_until(5 * SECOND, |world| world.members_settled(LEADER)));
    world.run_for(SECOND);
    world.kill(1, true);
    world.kill(LEADER, true);
    world.start(LEADER);
    world.write_confirmed(LEADER);
    world
}

/// A member is elected because it has not heard that its removal was committed. It must step down when it
/// hears.
pub(super) fn removed_member_is_elected() -> World {
    let mut world = World::calm(3, 0, 0);
    let now = world.clock(LEADER);
    // All have the entry, but the leader does not learn that, so it commits nothing.
    world.hold(|packet| packet.to == LEADER && is_raft(packet));
    world.member(LEADER).unwrap().change_members(now, MemberChange::Remove(2)).unwrap();
    world.take_commands(LEADER);
    world.run_for(50 * MS);
    // Node 2 hears of the commit, node 1 does not.
    world.separate(&[0], &[1]);
    world.deliver_held();
    world.run_for(50 * MS);
    world.kill(LEADER, false);
    assert!(world.run_until(10 * SECOND, |world| world.leader() == Some(1)));
    world.heal();
    world.start(LEADER);
    world.run_for(5 * SECOND);
    world.write_confirmed(2);
    world
}

/// One of four voters is removed and switched off. Then the leader is lost. The other two elect a leader if
/// they know of the removal; otherwise they need three votes.
pub(super) fn removed_member_is_switched_off() -> World {
    let mut world = World::calm(4, 0, 0);
    let now = world.clock(LEADER);
    world.hold(|packet| packet.to == LEADER && is_raft(packet));
    world.member(LEADER).unwrap().change_members(now, MemberChange::Remove(3)).unwrap();
    world.take_commands(LEADER);
    world.run_for(50 * MS);
    // The leader learns that the removal is committed, but nobody else does.
    world.lose(|packet| packet.from == LEADER && is_raft(packet));
    world.deliver_held();
    world.run_for(50 * MS);
    if !world.members_settled(LEADER) {
        world.heal();
        assert!(world.run_until(5 * SECOND, |world| world.members_settled(LEADER)));
    }
    world.kill(2, true);
    world.kill(LEADER, true);
    world.heal();
    world.run_for(5 * SECOND);
    world.write_confirmed(1);
    world
}

/// The first snapshot for a new member gets lost.
pub(super) fn lost_snapshot() -> World {
    let mut world = World::calm(1, 0, 0);
    world.write_confirmed(LEADER);
    let new = world.add_node(SavedLog::default(), false);
    world.start(new);
    world.lose(move |packet| packet.to == new && format!("{packet:?}").contains("MsgSnapshot"));
    world.change_at_leader(MemberChange::Learner(2));
    world.run_for(800 * MS);
    world.heal();
    let position = world.member(LEADER).unwrap().position();
    if !world.run_until(10 * SECOND, |world| world.member(new).unwrap().position() >= position) {
        world.violate(Violation::Stuck("the new member has no log after 10 s".to_owned()));
    }
    world
}
