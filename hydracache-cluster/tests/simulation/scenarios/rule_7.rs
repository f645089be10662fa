//! Rule 7: a load at a peer names a position, and the peer needs a lease and that position.
//!
//! In these scenarios node 2 asks node 3, which has the old value.

use super::stage::{LEADER, is_raft};
use crate::world::{MS, SECOND, World};

fn world_with_a_full_peer() -> World {
    let mut world = World::calm(3, 1, 0);
    world.fill(3);
    world.conditions.at_peers = 1_000;
    world.peer = Some(3);
    world
}

/// Neither of the two nodes has heard of a write.
pub(super) fn peer_without_a_lease() -> World {
    let mut world = world_with_a_full_peer();
    world.separate(&[2, 3], &[0, 1]);
    world.write_confirmed(LEADER);
    world.read(2);
    world.run_for(SECOND);
    world
}

/// The asking node has applied a write that its peer does not know yet. It must not store the old value: its
/// own invalidation is over.
pub(super) fn peer_that_is_behind() -> World {
    let mut world = world_with_a_full_peer();
    world.hold(|packet| packet.to == 3 && is_raft(packet));
    let version = world.write(LEADER);
    world.run_for(100 * MS);
    world.fill(2);
    confirm_and_read(world, version)
}

/// The asking node has invalidated, but does not count the entry as applied yet.
pub(super) fn load_while_an_entry_is_applied() -> World {
    let mut world = world_with_a_full_peer();
    world.hold(|packet| packet.to == 3 && is_raft(packet));
    world.stop_after_invalidation = Some(2);
    let version = world.write(LEADER);
    world.run_for(100 * MS);
    world.fill(2);
    world.continue_thread(2);
    confirm_and_read(world, version)
}

/// The asking node applies a write after it has read its position, and before it registers the load.
pub(super) fn invalidation_before_the_load_is_registered() -> World {
    let mut world = world_with_a_full_peer();
    world.hold(|packet| packet.to == 3 && is_raft(packet));
    let read = world.begin_read(2).unwrap();
    let version = world.write(LEADER);
    world.run_for(100 * MS);
    let at = world.at(2);
    world.look_up(at, read);
    world.run_for(100 * MS);
    confirm_and_read(world, version)
}

/// Node 3 gets the entry, which makes the write final. Then node 2 reads.
fn confirm_and_read(mut world: World, version: u64) -> World {
    assert!(world.confirmed < version, "node 3 has a lease");
    world.deliver_held();
    assert!(world.run_until(SECOND, |world| world.confirmed >= version));
    world.read(2);
    world.run_for(SECOND);
    world
}
