//! Models of write intents: when several writers change one row, the cache contains the last value or none.

use std::sync::Arc;

use hydracache_runtime::Eviction;

use crate::world::{Entrance, Upset, World, join};

/// Writes the source with an intent, while all other writers use intents too. A value that another writer has
/// replaced must not be stored even for a moment.
fn write(world: &Arc<World>) {
    let intent = world.cache.write_intent(world.key()).unwrap();
    let row = world.bump();
    let source = world.read();
    let stored = intent.put(row, World::tags()).local().unwrap();
    assert!(!stored || source == row, "{row:?} was stored, but the source already had {source:?}");
    world.acknowledge(row);
    world.ask(World::get);
}

/// Writes the source with an intent, while others write without one.
fn write_beside_others(world: &Arc<World>) {
    let intent = world.cache.write_intent(world.key()).unwrap();
    let row = world.bump();
    intent.put(row, World::tags()).local().unwrap();
    world.acknowledge(row);
    world.ask(World::get);
}

/// Writes the source with an intent, and drops the intent without a put.
fn write_and_drop(world: &Arc<World>) {
    let intent = world.cache.write_intent(world.key()).unwrap();
    let row = world.bump();
    drop(intent);
    world.acknowledge(row);
}

/// One kind of access to the row.
type Role = fn(&Arc<World>);

fn load(world: &Arc<World>) {
    world.ask(|_| world.load());
}

fn remove(world: &Arc<World>) {
    world.change(Upset::Remove);
}

/// Runs all roles concurrently. Afterwards the cache must match the source or be empty.
fn race(roles: &'static [Role]) -> impl Fn() + Send + Sync + 'static {
    move || {
        let world = World::new(Entrance::Typed, Eviction::Clock);
        join(roles.iter().map(|role| world.spawn(role)));
        let (cached, source) = (world.get(), world.read());
        assert!(
            cached.is_none_or(|row| row == source),
            "the cache has {cached:?}, but the source has {source:?}"
        );
        world.ask(|_| world.load());
    }
}

hold! {
    two_writers_leave_the_later_value_or_none: race(&[write, write]);
    writers_overtake_a_load: race(&[write, load, write]);
    a_writer_overtakes_loads: race(&[load, write, load]);
    a_writer_and_a_remove_leave_the_later_value_or_none: race(&[write_beside_others, remove, load]);
    a_writer_that_says_nothing_leaves_nothing: race(&[write_and_drop, write, load]);
}

notice! {
    a_writer_without_the_fence_is_noticed: NoFence, race(&[load, write, load]);
    writers_without_the_fence_are_noticed: NoFence, race(&[write, load, write]);
}
