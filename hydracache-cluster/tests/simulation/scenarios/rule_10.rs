//! Rule 10: after an outage, all caches are flushed before the first lease.

use hydracache_cluster::core::Message;

use crate::world::{Content, SECOND, World};

/// No node reaches another, and one writes. When they meet again, its invalidation is slower than the leases.
pub(super) fn writes_without_a_majority() -> World {
    let mut world = World::calm(3, 1, 0);
    // A cluster in which nobody has joined counts as new.
    world.conditions.registers = true;
    for node in [1, 3] {
        world.kill(node, false);
        world.start(node);
    }
    world.run_for(4 * SECOND);
    world.fill(1);
    world.lose(|_| true);
    let version = world.write(3);
    world.run_for(9 * SECOND);
    // The write has returned unconfirmed, and counts all the same.
    world.confirmed = version;
    world.heal();
    world.lose(|packet| matches!(packet.content, Content::Protocol(_, Message::Invalidate { .. })));
    assert!(world.run_until(3 * SECOND, |world| world.has_lease_for(1, 0)), "{}", world.story());
    world.fill(1);
    world
}
