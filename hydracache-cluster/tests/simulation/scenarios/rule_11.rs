//! Rule 11: all caches are flushed after a node was evicted or replaced without having left.

use super::stage::LEADER;
use crate::world::{SECOND, World};

/// It writes after its eviction, so it takes a second flush. The leader dies while that is owed.
pub(super) fn restart_of_a_writer_that_is_cut_off() -> World {
    let mut world = World::calm(3, 1, 0);
    world.conditions.registers = true;
    world.kill(3, false);
    world.start(3);
    world.run_for(4 * SECOND);
    world.separate(&[3], &[0, 1, 2]);
    world.run_for(20 * SECOND);
    world.fill(1);
    let version = world.write(3);
    world.run_for(SECOND);
    world.kill(3, false);
    world.heal();
    world.start(3);
    world.run_for(4 * SECOND);
    world.kill(LEADER, false);
    world.run_for(60 * SECOND);
    // The write has returned unconfirmed, and counts all the same.
    world.confirmed = version;
    world.fill(1);
    world
}
