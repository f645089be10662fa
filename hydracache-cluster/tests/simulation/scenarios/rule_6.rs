//! Rule 6: a new leader waits until the leases of its predecessor have expired.

use super::stage::LEADER;
use crate::world::{SECOND, World};

/// The leader dies. A node that is cut off from the others still has a lease from it.
pub(super) fn lease_of_a_dead_leader() -> World {
    let mut world = World::calm(3, 1, 0);
    world.fill(3);
    world.separate(&[3], &[0, 1, 2]);
    world.kill(LEADER, false);
    world.run_until(5 * SECOND, |world| world.leader().is_some());
    let leader = world.leader().unwrap();
    world.write_confirmed(leader);
    world.read(3);
    world.run_for(SECOND);
    world
}
