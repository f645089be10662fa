//! Memoized recursion.

use hydracache::{Runtime, cached};

use super::{World, member};

#[cached(key = "{node}", skip(world))]
fn sum(world: &World, node: u64) -> u64 {
    world.page(if node >= 128 { world.read() } else { sum(world, 2 * node) + sum(world, 2 * node + 1) })
}

#[hydracache::test]
async fn a_changed_leaf_loads_only_the_nodes_above_it() {
    let world = World::new();
    assert_eq!((sum(&world, 1), world.pages()), (0, 255));
    world.write();
    sum::invalidate(200).fire();
    assert_eq!((sum(&world, 1), world.pages()), (1, 255 + 8));
}

/// Returns the oldest version that it has seen. Another thread changes the leaf after each read.
#[cached(key = "{n}", skip(world))]
fn oldest(world: &World, n: u64) -> u64 {
    assert!(world.page(world.pages()) < 2_000, "exponential");
    if n > 1 {
        return oldest(world, n - 1).min(oldest(world, n - 2));
    }
    let (leaf, runtime) = (member(world, 1), Runtime::current());
    std::thread::scope(|scope| {
        _ = scope.spawn(|| runtime.sync_scope(|| member::put(1, world.write()).fire()));
    });
    leaf
}

#[hydracache::test]
async fn a_leaf_that_keeps_changing_takes_no_exponential_time() {
    let world = World::new();
    for _ in 0..3 {
        let before = world.read();
        assert_eq!(oldest(&world, 60), before);
    }
}

/// Another thread invalidates all levels whenever one of them begins.
#[cached(tags = ["steps"], key = "{n}", skip(cache))]
async fn steps(n: u64, cache: &hydracache::HydraCache) -> u64 {
    std::thread::scope(|scope| _ = scope.spawn(|| cache.invalidate_tag("steps").fire()));
    tokio::task::yield_now().await;
    if n < 2 {
        return 1;
    }
    let (one, two) = futures_util::join!(Box::pin(steps(n - 1, cache)), Box::pin(steps(n - 2, cache)));
    one + two
}

#[hydracache::test]
async fn concurrent_branches_share_loads_while_their_tag_keeps_changing() {
    assert_eq!(steps(22, &super::cache()).await, 28_657);
    assert!(steps::stats().loads < 100, "{:?}", steps::stats());
}

#[hydracache::invalidates(tags = ["prices"])]
fn in_write<R>(read: impl FnOnce() -> R) -> R {
    read()
}

#[cached(tags = ["prices"])]
fn best_cut(length: u64) -> u64 {
    (0..length).map(best_cut).max().map_or(0, |best| best + 1)
}

#[cached(tags = ["prices"], errors = "1m")]
fn route(n: u64) -> Result<u64, String> {
    if n < 2 { Err("no route".to_owned()) } else { route(n - 1).or_else(|_| route(n - 2)) }
}

#[hydracache::test]
async fn a_recursion_in_a_write_loads_each_value_and_each_cached_error_once() {
    assert_eq!(in_write(|| (best_cut(40), route(20).is_err())), (40, true));
    assert_eq!((best_cut::stats().loads, route::stats().loads), (41, 21));
}
