//! Memoized recursion.

use hydracache::{Runtime, cached};

use super::{World, member};

#[cached(key = "{node}")]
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
#[cached(key = "{n}")]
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
