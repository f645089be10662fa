//! Rule 2: a look-up needs a live lease.

use super::stage::LEADER;
use crate::world::{MS, SECOND, World};

/// An isolated node misses an invalidation.
pub(super) fn read_of_a_node_that_is_cut_off() -> World {
    let mut world = World::calm(3, 0, 0);
    world.fill(2);
    world.separate(&[2], &[0, 1]);
    world.write_confirmed(LEADER);
    world.read(2);
    world.run_for(SECOND);
    world
}

/// The node returns between the two parts of a read, and gets a new lease. That lease must not excuse the old
/// value.
pub(super) fn lease_renewed_during_a_read() -> World {
    let mut world = World::calm(3, 0, 0);
    world.fill(2);
    world.separate(&[2], &[0, 1]);
    world.write_confirmed(LEADER);
    let read = world.begin_read(2).unwrap();
    world.heal();
    world.run_for(4 * SECOND);
    let at = world.at(2);
    world.look_up(at, read);
    world.run_for(SECOND);
    world
}

/// Without a lease, a load that is running may have read the source before the write.
pub(super) fn load_joined_without_a_lease() -> World {
    let mut world = World::calm(3, 0, 0);
    world.separate(&[2], &[0, 1]);
    world.conditions.load_time = 10 * SECOND;
    world.read(2);
    world.run_for(100 * MS);
    world.write_confirmed(LEADER);
    world.read(2);
    world.run_for(20 * SECOND);
    world
}

/// A process that continues after a pause must not trust a time that it read before.
pub(super) fn read_right_after_a_pause() -> World {
    let mut world = World::calm(3, 0, 0);
    world.fill(2);
    world.pause(2);
    world.write_confirmed(LEADER);
    world.resume(2);
    world.read(2);
    world.run_for(SECOND);
    world
}
