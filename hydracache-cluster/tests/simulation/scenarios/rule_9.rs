//! Rule 9: voters keep their votes and their log on disk, and sync before they answer.

use super::stage::LEADER;
use crate::world::{SECOND, World};

/// A write is confirmed by nodes 0 and 1. Node 0 is lost, and node 1 loses power. Node 2 has never heard of
/// the write.
pub(super) fn power_failure_after_the_commit() -> World {
    let mut world = World::calm(3, 0, 0);
    world.fill(2);
    world.separate(&[2], &[0, 1]);
    world.write_confirmed(LEADER);
    fail_power_and_read(world)
}

/// Node 1 is killed between the write of an entry and its sync, and loses power after the commit.
pub(super) fn power_failure_after_a_crash() -> World {
    let mut world = World::calm(3, 0, 0);
    world.fill(2);
    world.separate(&[2], &[0, 1]);
    let version = world.write(LEADER);
    assert!(world.run_until(SECOND, |world| world.nodes[1].disk.unsynced() > 0));
    world.kill(1, false);
    world.start(1);
    assert!(world.run_until(10 * SECOND, |world| world.confirmed >= version));
    fail_power_and_read(world)
}

fn fail_power_and_read(mut world: World) -> World {
    world.kill(LEADER, true);
    world.kill(1, true);
    world.heal();
    world.run_for(SECOND);
    world.start(1);
    world.run_for(8 * SECOND);
    world.read(2);
    world.run_for(SECOND);
    world
}
