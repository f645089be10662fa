//! Entries with many dependencies.

use std::collections::HashMap;

use hydracache::{HydraCache, cached};

use super::{World, cache};

#[cached(key = "{id}", tags = ["row:{id}", "author:{id}"], skip(world))]
fn row(world: &World, id: u64) -> u64 {
    world.read()
}

/// The newest version among 1,000 rows.
#[cached(key = "{number}", skip(world))]
fn list(world: &World, number: u64) -> u64 {
    world.page((0..1_000).map(|at| row(world, 1_000 * number + at)).max().unwrap())
}

/// Reads the first `lists` lists through `levels` further loaders.
#[cached(key = "{lists}:{levels}", skip(world))]
fn report(world: &World, lists: u64, levels: u64) -> u64 {
    let of_lists = || (0..lists).map(|number| list(world, number)).max().unwrap();
    world.page(if levels == 0 { of_lists() } else { report(world, lists, levels - 1) })
}

/// Each way to invalidate a row.
const CHANGES: [fn(u64); 3] = [
    |id| row::invalidate(id).fire(),
    |id| cache().invalidate_tag(format!("row:{id}")).fire(),
    |id| cache().invalidate_tag(format!("author:{id}")).fire(),
];

#[hydracache::test]
async fn only_their_own_rows_end_lists_and_their_readers() {
    let world = World::new();
    report(&world, 2, 3);
    for (change, id) in CHANGES.into_iter().zip([0, 999, 1_500]) {
        let loads = world.pages();
        change(2_000);
        assert_eq!((report(&world, 2, 3), world.pages()), (world.read(), loads));
        let version = world.write();
        change(id);
        assert_eq!((report(&world, 2, 3), world.pages()), (version, loads + 5));
    }
}

/// The lists stay valid meanwhile, so their families must not keep the stamps of an earlier reader.
#[hydracache::test]
async fn a_reader_above_its_limit_is_stored_after_each_change() {
    let world = World::new();
    for (lists, levels) in [(4, 0), (1, 20)] {
        report(&world, lists, levels);
        for change in CHANGES {
            change(9_999);
            assert_eq!(report::peek(lists, levels), None);
            report(&world, lists, levels);
            assert_eq!(report::peek(lists, levels), Some(world.read()));
            let version = world.write();
            change(7);
            assert_eq!(report(&world, lists, levels), version);
        }
    }
}

/// Other functions of this program have no weight, so no runtime accepts a default cache with `max_bytes`.
#[cached(cache = cache, skip(cache))]
fn cell(cache: &HydraCache, id: u64) -> u64 {
    id
}

#[cached(bulk = ids, cache = cache, skip(cache))]
fn lines(cache: &HydraCache, ids: &[u64]) -> HashMap<u64, u64> {
    ids.iter().map(|&id| (id, cell(cache, id))).collect()
}

#[tokio::test]
async fn the_keys_of_a_bulk_load_share_one_limit() {
    let cache = HydraCache::local().max_bytes(8 << 20).build();
    crate::support::isolated_sync(|| {
        let ids: Vec<u64> = (0..1_000).collect();
        lines(&cache, &ids);
        assert!(ids.iter().all(|id| lines::peek(&cache, id).is_some()));
        cell::invalidate(&cache, 7).fire();
        assert_eq!(lines::peek(&cache, &7), None);
    });
}

#[cached(cache = cache, skip(cache))]
fn chain(cache: &HydraCache, levels: u64) -> u64 {
    if levels == 0 { 0 } else { chain(cache, levels - 1) + 1 }
}

#[tokio::test]
async fn a_recursion_keeps_few_dependencies_per_level() {
    let cache = HydraCache::local().max_bytes(1 << 30).build();
    assert_eq!(crate::support::isolated_sync(|| chain(&cache, 3_000)), 3_000);
    assert!(cache.diagnostics().await.weight < 3_000 * 3_000);
}
