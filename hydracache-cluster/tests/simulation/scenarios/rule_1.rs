//! Rule 1: apply, then report.

use hydracache_cluster::{PlantedBug, planted};

use super::stage::{LEADER, is_raft};
use crate::world::{MS, SECOND, World};

/// A slow load has read the source before the write. A later read must not get its value.
pub(super) fn load_overtaken_by_invalidation() -> World {
    let mut world = World::calm(3, 0, 0);
    world.conditions.load_time = SECOND;
    world.read(1);
    world.run_for(100 * MS);
    world.write_confirmed(LEADER);
    world.read(1);
    world.run_for(2 * SECOND);
    world
}

/// A process that reports an entry must not answer with the old value afterwards.
pub(super) fn read_after_report() -> World {
    let mut world = World::calm(3, 0, 0);
    world.fill(1);
    world.write_confirmed(LEADER);
    world.read(1);
    world
}

/// A learner misses more entries than the others keep, so it never gets their invalidations.
pub(super) fn value_cached_before_skipped_entries() -> World {
    let mut world = World::calm(3, 1, 0);
    world.fill(3);
    skip_entries(&mut world);
    world.read(3);
    world
}

/// A learner skips entries while it is still loading the old value.
pub(super) fn load_overtaken_by_skipped_entries() -> World {
    let mut world = World::calm(3, 1, 0);
    world.conditions.load_time = 20 * SECOND;
    world.read(3);
    world.run_for(100 * MS);
    skip_entries(&mut world);
    world.read(3);
    world.run_for(20 * SECOND);
    world
}

/// A member starts from a checkpoint that includes a write, and asks a peer that does not know the write yet.
/// It must not store the old value: its invalidation will not come again.
pub(super) fn load_after_a_restart() -> World {
    let mut world = World::calm(3, 1, 0);
    keep_short_logs(&mut world);
    world.kill(2, false);
    world.run_for(5 * SECOND);
    for _ in 0..6 {
        world.write_confirmed(LEADER);
    }
    world.fill(3);
    world.conditions.at_peers = 1_000;
    world.peer = Some(3);
    assert!(world.run_until(2 * SECOND, |world| world.has_lease_for(3, 2_450 * MS)));
    world.hold(|packet| packet.to == 3 && is_raft(packet));
    let version = world.write(LEADER);
    world.run_for(50 * MS);
    // Node 2 gets a checkpoint, and restarts from it.
    world.start(2);
    let position = world.member(LEADER).unwrap().position();
    assert!(world.run_until(2 * SECOND, |world| world.member(2).unwrap().position() == position));
    world.run_for(20 * MS);
    world.kill(2, false);
    world.start(2);
    world.run_for(MS);
    world.fill(2);
    world.deliver_held();
    assert!(world.run_until(5 * SECOND, |world| world.confirmed >= version));
    assert!(world.run_until(5 * SECOND, |world| world.has_lease_for(2, MS)));
    world.read(2);
    world.run_for(SECOND);
    world
}

/// The members keep only a few entries. The limit applies after a restart.
fn keep_short_logs(world: &mut World) {
    world.conditions.log_entries = 2;
    for node in 0..3 {
        world.kill(node, false);
        world.start(node);
    }
    world.run_for(5 * SECOND);
    assert_eq!(world.leader(), Some(LEADER));
}

/// Node 3 gets a checkpoint instead of the entries that it lacks, and a new lease.
fn skip_entries(world: &mut World) {
    world.lose(|packet| packet.to == 3 && is_raft(packet));
    keep_short_logs(world);
    for _ in 0..6 {
        world.write_confirmed(LEADER);
    }
    let skips = world.counts.skips;
    world.heal();
    world.run_for(4 * SECOND);
    assert!(
        planted(PlantedBug::SkippedEntriesAreIgnored) || world.counts.skips > skips,
        "node 3 must skip entries"
    );
}
