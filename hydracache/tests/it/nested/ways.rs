//! The ways out of tracking, and into it.

use hydracache::nested::{tracked, tracked_sync, untracked, untracked_sync};
use hydracache::settings::HydraCacheConfig;
use hydracache::{CacheOptions, Runtime, cached};

use super::{CHANGES, Shared, World, cache, follows, member, page};

#[cached(skip(world), independent)]
fn report(world: &World) -> u64 {
    member(world, 1)
}

#[cached(skip(world))]
async fn partly(world: &World) -> [u64; 3] {
    [untracked(page(world, 1)).await, untracked_sync(|| member(world, 1)), member(world, 2)]
}

mod lagging {
    use super::{World, cached, member};

    hydracache::cached_defaults!(independent);

    #[cached(skip(world))]
    pub(super) fn usual(world: &World) -> u64 {
        member(world, 1)
    }

    #[cached(skip(world), name = "lagging.exempt", independent = false)]
    pub(super) fn exempt(world: &World) -> u64 {
        member(world, 1)
    }
}

#[hydracache::test]
async fn independent_entries_and_untracked_calls_lag() {
    let world = World::new();
    for version in 0..2 {
        let same = world.clone();
        let load = || async move { member(&same, 1) };
        let manual =
            cache().get_or_insert_with("report", CacheOptions::new().independent(), load).await.unwrap();
        assert_eq!([report(&world), lagging::usual(&world), manual], [0; 3]);
        assert_eq!((partly(&world).await, lagging::exempt(&world)), ([0; 3], version));
        world.write();
        member::invalidate(1).fire();
    }
    member::invalidate(2).fire();
    assert_eq!(partly(&world).await, [2; 3]);
}

#[test]
fn the_settings_make_a_function_independent() {
    let config: HydraCacheConfig =
        serde_json::from_str(r#"{"functions": {"lagging.exempt": {"independent": true}}}"#).unwrap();
    let (world, all) = (World::new(), Runtime::isolated());
    let named = all
        .cache_names()
        .fold(Runtime::builder(), |builder, name| builder.named(name, hydracache::HydraCache::local()));
    named.config(config).build().unwrap().sync_scope(|| {
        lagging::exempt(&world);
        member::put(1, world.write()).fire();
        assert_eq!(lagging::exempt(&world), 0);
    });
}

#[cached(key = "{blocks}", skip(world))]
async fn spawning(world: &Shared, blocks: bool) -> u64 {
    let same = world.clone();
    let task = if blocks {
        tokio::task::spawn_blocking(tracked_sync(move || member(&same, 1)))
    } else {
        tokio::spawn(tracked(async move { member(&same, 1) }))
    };
    world.page(task.await.unwrap())
}

#[hydracache::test]
async fn tracked_tasks_and_threads_count() {
    let world = World::new();
    for blocks in [false, true] {
        follows(&world, async || spawning(&world, blocks).await, CHANGES[0]).await;
    }
}
