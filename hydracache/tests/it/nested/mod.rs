//! Cached functions that call cached functions.

mod deadlines;
mod dropped_caches;
mod lifetimes;
mod lists;
mod race;
mod recursion;
mod ways;
mod writes;

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;

use hydracache::{CacheOptions, HydraCache, Runtime, cached};

/// A source whose rows all have one version, and a cache beside the default one.
struct World {
    version: AtomicU64,
    pages: AtomicU64,
    other: HydraCache,
}

type Shared = Arc<World>;

impl World {
    fn new() -> Shared {
        Arc::new(Self { version: 0.into(), pages: 0.into(), other: HydraCache::local().build() })
    }

    fn read(&self) -> u64 {
        self.version.load(SeqCst)
    }

    fn write(&self) -> u64 {
        self.version.fetch_add(1, SeqCst) + 1
    }

    /// Counts the load of an outer value.
    fn page<T>(&self, value: T) -> T {
        self.pages.fetch_add(1, SeqCst);
        value
    }

    fn pages(&self) -> u64 {
        self.pages.load(SeqCst)
    }
}

fn cache() -> HydraCache {
    Runtime::current().default_cache().clone()
}

#[cached(key = "{id}", tags = ["member:{id}"], skip(world))]
fn member(world: &World, id: u64) -> u64 {
    world.read()
}

#[cached(key = "{id}", cache = &world.other, skip(world))]
fn card(world: &World, id: u64) -> u64 {
    member(world, id)
}

#[cached(key = "{id}", skip(world))]
async fn page(world: &World, id: u64) -> u64 {
    world.page(card(world, id))
}

/// Each way to tell the cache that member 1 has changed.
const CHANGES: [fn(&World); 9] = [
    |_| member::invalidate(1).fire(),
    |_| member::expire(1).fire(),
    |world| member::put(1, world.read()).fire(),
    |world| _ = member::refresh(world, 1),
    |_| member::clear().fire(),
    |_| cache().invalidate_tag("member:1").fire(),
    |_| cache().invalidate_prefix(member::key(1)).fire(),
    |_| cache().flush().fire(),
    |world| {
        cache()
            .write_intent(member::key(1))
            .unwrap()
            .put(world.read(), CacheOptions::new().tag("member:1"))
            .fire();
    },
];

/// Checks that `read` is cached, and follows `change`.
async fn follows(world: &World, read: impl AsyncFn() -> u64, change: impl Fn(&World)) {
    // The inner call misses the first time, and may hit later.
    for _ in 0..2 {
        read().await;
        let pages = world.pages();
        for _ in 0..3 {
            assert_eq!((read().await, world.pages()), (world.read(), pages));
        }
        let version = world.write();
        change(world);
        (0..3).for_each(|_| _ = member(world, 1));
        assert_eq!(read().await, version);
    }
}

#[hydracache::test]
async fn each_change_reaches_three_levels_in_two_caches() {
    let world = World::new();
    for change in CHANGES {
        follows(&world, async || page(&world, 1).await, change).await;
    }
}

#[hydracache::test]
async fn other_changes_and_evictions_leave_the_outer_entry() {
    let world = World::new();
    card(&world, 1);
    world.write();
    member::invalidate(2).fire();
    cache().invalidate_tag("member:2").fire();
    (2..30_000).flat_map(|id| [id; 2]).for_each(|id| _ = member(&world, id));
    assert_eq!((member::peek(1), card(&world, 1)), (None, 0));
    member::invalidate(1).fire();
    assert_eq!(card(&world, 1), 1);
}

#[cached(key = "{id}", when = false, tags = |_| ["late"], skip(world))]
async fn bypassed(world: &World, id: u64) -> u64 {
    world.read()
}

#[cached(key = id.unwrap(), when = id.is_some(), skip(world))]
async fn guarded(world: &World, id: Option<u64>) -> u64 {
    world.read()
}

#[cached(key = "{id}", skip(world))]
async fn failing(world: &World, id: u64) -> Result<(), u64> {
    Err(member(world, id))
}

#[cached(bulk = ids, skip(world))]
async fn cards(world: &World, ids: &[u64]) -> HashMap<u64, u64> {
    ids.iter().map(|&id| (id, member(world, id))).collect()
}

#[cached(key = "{way}", skip(world))]
async fn through(world: &World, way: &str) -> u64 {
    world.page(match way {
        "bypass" => bypassed(world, 1).await,
        "guard" => guarded(world, None).await,
        "error" => failing(world, 1).await.unwrap_err(),
        "bulk" => cards(world, &[2, 1]).await[&1],
        "absent" => cache().get("absent").await.unwrap().unwrap_or(world.read()),
        "peek" => member::peek(5).unwrap_or(world.read()),
        "many" => (1..2_000).map(|id| member(world, id)).max().unwrap(),
        _ => (1..5_000).map(|id| member(world, id)).max().unwrap(),
    })
}

#[hydracache::test]
async fn each_kind_of_inner_call_counts() {
    let check = async |way, change: fn(&World)| {
        let world = World::new();
        cache().flush().fire();
        follows(&world, async || through(&world, way).await, change).await;
    };
    check("bypass", |_| bypassed::invalidate(1).fire()).await;
    check("bypass", |_| cache().invalidate_tag("late").fire()).await;
    check("guard", |_| guarded::clear().fire()).await;
    check("absent", |_| cache().remove("absent").fire()).await;
    check("peek", |_| member::invalidate(5).fire()).await;
    for way in ["error", "bulk", "many", "too many"] {
        check(way, CHANGES[0]).await;
        check(way, CHANGES[5]).await;
    }
}

#[tokio::test]
async fn dependencies_are_bounded_and_count_in_the_capacity() {
    let weight_after = async |reads: u32| {
        let cache = HydraCache::local().max_bytes(1 << 20).build();
        let same = cache.clone();
        let load = async move { (0..reads).for_each(|id| _ = same.peek::<u8>(format!("{id}:name"))) };
        cache.get_or_insert_with("page", CacheOptions::new(), || load).await.unwrap();
        let weight = cache.diagnostics().await.weight;
        cache.remove("0:name").fire();
        assert_eq!(cache.contains_key("page").await, reads == 0);
        weight
    };
    assert!(weight_after(100).await > weight_after(0).await + 10_000);
    assert!((1..40_000).contains(&weight_after(9_000).await));
}
