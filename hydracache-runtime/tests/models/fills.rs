//! Models of fills, which are stored only if nothing was invalidated since before the source was read, and of
//! bulk callers.

use std::convert::Infallible;
use std::sync::Arc;

use hydracache_runtime::{CacheOptions, Eviction};
use shuttle::future::{block_on, yield_now};

use crate::world::{Entrance, Upset, World, join};

/// Reads the source and stores the row with a fill token.
fn fill(world: &Arc<World>) {
    let token = world.cache.fill_token(world.key()).unwrap();
    let row = block_on(world.slow_read());
    world.cache.fill(&token, row, World::tags()).unwrap();
    world.ask(World::get);
}

/// A fill, a concurrent load, and a writer.
fn race(upset: Upset) -> impl Fn() + Send + Sync + 'static {
    move || {
        let world = World::new(Entrance::Typed, Eviction::Clock);
        let tasks = [
            world.spawn(fill),
            world.spawn(move |world| {
                world.change(upset);
                world.ask(World::get);
            }),
            world.spawn(|world| world.ask(|_| world.load())),
        ];
        join(tasks);
        world.ask(World::get);
    }
}

/// Two callers request the same rows in opposite order. Each loads what the other does not. Neither waits
/// before its own load is complete.
fn bulk_callers() {
    let world = World::new(Entrance::Typed, Eviction::Clock);
    let tasks = [["a", "b"], ["b", "a"]].map(|keys| {
        world.spawn(move |world| {
            let load = |missing: Vec<&'static str>| async move {
                yield_now().await;
                Ok::<_, Infallible>(missing.into_iter().map(|key| (key, key.len())).collect::<Vec<_>>())
            };
            let options = CacheOptions::new();
            let found = block_on(world.cache.get_many_or_load(keys, options, load)).unwrap();
            assert_eq!(found.len(), 2);
        })
    });
    join(tasks);
    assert_eq!(world.cache.stats().loads, 2, "each key is loaded once");
}

hold! {
    a_remove_overtakes_fills: race(Upset::Remove);
    an_expiry_overtakes_fills: race(Upset::Expire);
    a_put_overtakes_fills: race(Upset::Put);
    a_prefix_overtakes_fills: race(Upset::Prefix);
    a_tag_overtakes_fills: race(Upset::Tag);
    a_clear_overtakes_fills: race(Upset::Clear);
    a_flush_overtakes_fills: race(Upset::Flush);
    bulk_callers_do_not_wait_for_each_other: bulk_callers;
}

notice! {
    a_fill_without_its_token_is_noticed_by_a_remove: FillWithoutToken, race(Upset::Remove);
    a_fill_without_its_token_is_noticed_by_a_put: FillWithoutToken, race(Upset::Put);
    a_fill_without_its_token_is_noticed_by_a_tag: FillWithoutToken, race(Upset::Tag);
    a_fill_without_memory_of_tags_is_noticed: NoFloor, race(Upset::Tag);
}
