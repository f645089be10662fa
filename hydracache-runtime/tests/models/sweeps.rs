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

hold! {
    a_sweep_leaves_what_was_put_meanwhile: put_beside_a_sweep(Eviction::Clock);
    a_sweep_of_the_other_store_leaves_what_was_put_meanwhile: put_beside_a_sweep(Eviction::TinyLfu);
}
