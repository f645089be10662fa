//! Rule 10: after an outage, all caches are flushed before the first lease.

use hydracache_cluster::core::Message;

use crate::world::{Content, SECOND, World};

pub(super) fn writes_without_a_majority() -> World {
    outage(World::calm(3, 1, 0), 1, 3)
}

pub(super) fn client_reads_after_an_outage() -> World {
    outage(World::calm(3, 0, 1), 3, 1)
}

pub(super) fn client_writes_in_an_outage() -> World {
    outage(World::calm(3, 0, 1), 1, 3)
}

/// No node reaches another, and one writes. When they meet again, its invalidation is slower than the leases.
fn outage(mut world: World, reader: usize, writer: usize) -> World {
    // A cluster in which nobody has joined counts as new.
    world.conditions.registers = true;
    for node in [reader, writer] {
        world.kill(node, false);
        world.start(node);
    }
    world.run_for(4 * SECOND);
    world.fill(reader);
    world.lose(|_| true);
    let version = world.write(writer);
    world.run_for(9 * SECOND);
    // The write has returned unconfirmed, and counts all the same.
    world.confirmed = version;
    world.heal();
    world.lose(|packet| matches!(packet.content, Content::Protocol(_, Message::Invalidate { .. })));
    // A client must first find a member again.
    let limit = if world.nodes[3].is_client { 6 * SECOND } else { 3 * SECOND };
    assert!(world.run_until(limit, |world| world.has_lease_for(reader, 0)), "{}", world.story());
    world.fill(reader);
    world
}
