//! Models of the sweeper: it removes expired and invalidated entries, and never their successors.

use hydracache_runtime::Eviction;

use crate::world::{Entrance, Upset, World, join};

/// A row is invalidated and stored again during a sweep.
fn put_beside_a_sweep(eviction: Eviction) -> impl Fn() + Send + Sync + 'static {
    move || {
        let world = World::new(Entrance::Typed, eviction);
        world.upset(Upset::Put, world.read());
        let tasks = [
            world.spawn(|world| {
                world.change(Upset::Tag);
                let row = world.bump();
                world.upset(Upset::Put, row);
                assert_eq!(world.get(), Some(row), "no later write");
            }),
            world.spawn(|world| _ = world.cache.sweep()),
            world.spawn(|world| _ = world.cache.sweep()),
        ];
        join(tasks);
        assert_eq!(world.get(), Some(world.read()), "no later write");
        assert_eq!(world.cache.sweep(), 0, "all entries are valid");
        world.upset(Upset::Tag, world.read());
        assert_eq!(world.cache.sweep(), 1, "all entries are invalid");
    }
}

/// A sweep forgets invalidated tags, beside a load and a reader. A model remembers only one tag after that.
fn forget_tags() {
    let world = World::new(Entrance::Typed, Eviction::Clock);
    let tasks = [
        world.spawn(|world| {
            world.load();
            world.ask(World::get);
        }),
        world.spawn(move |world| {
            world.change(Upset::Tag);
            for tag in ["one", "two", "three"] {
                world.cache.invalidate_tag(tag).fire();
            }
            world.cache.sweep();
        }),
    ];
    join(tasks);
    world.ask(World::get);
}

/// Sweeps beside an entry that none of the tags concerns. No reader may lose it.
fn keep_others() {
    let world = World::new(Entrance::Typed, Eviction::Clock);
    let row = world.load();
    let invalidate = |world: &std::sync::Arc<World>| {
        for tag in ["one", "two", "three"] {
            world.cache.invalidate_tag(tag).fire();
        }
        world.cache.sweep();
    };
    let read = move |world: &std::sync::Arc<World>| assert_eq!([world.get(), world.get()], [Some(row); 2]);
    join([world.spawn(invalidate), world.spawn(invalidate), world.spawn(read)]);
    assert_eq!(world.get(), Some(row));
}

notice! {
    a_forgotten_tag_without_a_floor_is_noticed: NoFloor, forget_tags;
}

hold! {
    a_forgotten_tag_still_overtakes_its_load: forget_tags;
    forgetting_tags_ends_no_other_entry: keep_others;
    a_sweep_leaves_what_was_put_meanwhile: put_beside_a_sweep(Eviction::Clock);
    a_sweep_of_the_other_store_leaves_what_was_put_meanwhile: put_beside_a_sweep(Eviction::TinyLfu);
}
