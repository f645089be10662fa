//! Rule 4: the leader records the holder, then asks a majority whether it still leads, and then grants the
//! lease.
//!
//! In most scenarios node 0 is a former leader that does not know it, and node 3 hears only node 0.

use hydracache_cluster::core::Message;

use super::stage::{LEADER, is_raft, is_raft_type};
use crate::world::{Content, MS, SECOND, World};

/// The old leader is paused. The others elect a new one, which confirms a write.
fn replace_leader(world: &mut World) {
    world.pause(LEADER);
    world.separate(&[0, 3], &[1, 2]);
    assert!(world.run_until(5 * SECOND, |world| matches!(world.leader_of_others(), Some(1 | 2))));
    let leader = world.leader_of_others().unwrap();
    world.write_confirmed(leader);
}

impl World {
    fn leader_of_others(&mut self) -> Option<usize> {
        self.leader().filter(|leader| *leader != LEADER)
    }
}

/// The former leader continues, and a lease request arrives.
pub(super) fn request_to_a_former_leader() -> World {
    let mut world = World::calm(3, 1, 0);
    world.fill(3);
    replace_leader(&mut world);
    world.resume(LEADER);
    world.run_for(600 * MS);
    world.read(3);
    world.run_for(SECOND);
    world
}

/// The former leader requests a lease from itself. Then it gets the answer to a question that it asked while
/// it was the leader.
pub(super) fn answer_to_an_earlier_question() -> World {
    let mut world = World::calm(3, 1, 0);
    world.fill(LEADER);
    world.hold(|packet| packet.to == LEADER && is_raft_type(packet, "MsgHeartbeatResponse"));
    world.run_for(300 * MS);
    replace_leader(&mut world);
    world.resume(LEADER);
    world.run_for(10 * MS);
    world.deliver_held();
    world.run_for(10 * MS);
    world.read(LEADER);
    world.run_for(SECOND);
    world
}

/// A write becomes final while the leader waits for the majority.
pub(super) fn write_during_a_lease_request() -> World {
    let mut world = World::calm(3, 1, 0);
    world.fill(3);
    world.separate(&[3], &[0, 1, 2]);
    world.run_for(5 * SECOND);
    world.heal();
    // Node 3 is heard again, but it does not get the log.
    world.lose(|packet| packet.to == 3 && is_raft(packet));
    world.hold(|packet| packet.to == LEADER && is_raft_type(packet, "MsgHeartbeatResponse"));
    world.run_for(700 * MS);
    let version = world.write(LEADER);
    world.run_for(100 * MS);
    world.deliver_held();
    world.run_for(100 * MS);
    world.read(3);
    world.run_for(SECOND);
    assert!(world.violation.is_some() || world.run_until(10 * SECOND, |world| world.confirmed >= version));
    world
}

/// A node has missed a write that was final without it, and asks for a lease before it has the log.
pub(super) fn request_of_a_node_that_is_behind() -> World {
    let mut world = World::calm(3, 1, 0);
    world.fill(3);
    world.separate(&[3], &[0, 1, 2]);
    world.write_confirmed(LEADER);
    world.heal();
    world.lose(|packet| packet.to == 3 && is_raft(packet));
    world.run_for(2 * SECOND);
    world.read(3);
    world.run_for(SECOND);
    world
}

/// The leader has handed over and follows its successor. A client still asks it.
pub(super) fn client_of_a_former_leader() -> World {
    let mut world = World::calm(3, 0, 1);
    // The client follows the leader.
    world.separate(&[3], &[1, 2]);
    world.run_for(5 * SECOND);
    world.fill(3);
    let now = world.clock(LEADER);
    world.member(LEADER).unwrap().transfer_leadership(now, 2);
    world.take_commands(LEADER);
    // The new leader waits until the leases of its predecessor have expired.
    world.run_for(5 * SECOND);
    assert_eq!(world.leader(), Some(1));
    let granted = |world: &mut World| world.begin_read(3).unwrap().lease;
    world.run_until(2 * SECOND, granted);
    world.fill(3);
    world.lose(|packet| {
        packet.to == 3 && !matches!(packet.content, Content::Protocol(_, Message::Final { .. }))
    });
    world.write_confirmed(1);
    world.read(3);
    world.run_for(SECOND);
    world
}
