//! Rule 8: a client is a holder like any other, and never goes back to an earlier position.

use hydracache_cluster::core::ProcessId;
use hydracache_cluster::raft::SavedLog;

use super::stage::{LEADER, is_raft_type};
use crate::world::{MS, SECOND, World};

/// The client changes from a member that has a write to one that does not. If it went back to the position of
/// the second member, it could load the old value from a peer with that position, although it has reported
/// the write.
pub(super) fn client_changes_to_a_member_that_is_behind() -> World {
    let mut world = World::calm(3, 0, 0);
    let client = world.add_node(SavedLog::default(), true);
    // With this id, the client follows node 1. Its next member is node 2.
    world.start_as(client, ProcessId(400));
    let next = 2;
    world.run_for(2 * SECOND);
    assert_eq!(world.followed(client), Some(1));
    world.fill(next);
    world.conditions.at_peers = 1_000;
    world.peer = Some(next);
    // The client changes its member after 2 s. Both must still have their leases then.
    let fresh = |world: &mut World| [client, next].iter().all(|node| world.has_lease_for(*node, 2_500 * MS));
    assert!(world.run_until(5 * SECOND, fresh));
    world.hold(move |packet| packet.to == next && is_raft_type(packet, "MsgAppend"));
    let version = world.write(LEADER);
    world.run_for(100 * MS);
    world.separate(&[client], &[1]);
    world.run_until(3 * SECOND, |world| world.followed(client) == Some(next));
    world.run_for(20 * MS);
    world.fill(client);
    world.separate(&[client], &[0, 1, 2]);
    world.deliver_held();
    world.run_until(5 * SECOND, |world| world.confirmed >= version);
    world.read(client);
    world.run_for(SECOND);
    world
}
