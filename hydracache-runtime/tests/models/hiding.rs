//! Models of running writes: no read returns a value that is older than a commit before its start.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use hydracache_runtime::codegen::{CacheChoice, Guard, pending_tag};
use hydracache_runtime::{CacheInvalidation, CacheOptions, CommitList, Eviction, HydraCache, Runtime};
use shuttle::future::block_on;

use crate::support::function::declared_tag;
use crate::support::source::Row;
use crate::world::{Entrance, World, join};

type Role<R = ()> = fn(&Arc<World>) -> R;

/// From here on, the checker accepts no older row.
fn commit(world: &World) {
    world.acknowledge(world.bump());
}

/// The guard of `#[invalidates]`, after a body that has committed.
fn after_body(world: &World) -> Guard {
    let runtime = Runtime::builder().cache(world.cache.clone()).build().unwrap();
    let tag = declared_tag(1).into();
    let mut guard =
        Guard::new([runtime.sync_scope(|| pending_tag(CacheChoice::Expression, Some(&world.cache), &tag))]);
    guard.targets(&[], &[]).run(|| commit(world));
    guard
}

fn annotated(world: &Arc<World>) {
    drop(after_body(world).apply([]));
}

fn cancelled(world: &Arc<World>) {
    drop(after_body(world));
}

fn transaction_with_a_key(world: &Arc<World>) {
    let list = CommitList::new();
    list.add(&world.cache, CacheInvalidation::Key(world.key()));
    commit(world);
    list.commit().fire();
}

#[allow(clippy::unnecessary_wraps, reason = "all readers have one signature")]
fn single(world: &Arc<World>) -> Option<Row> {
    Some(world.load())
}

fn without_loader(world: &Arc<World>) -> Option<Row> {
    world.get()
}

fn page_in(cache: &HydraCache, world: &Arc<World>) -> Option<Row> {
    let world = Arc::clone(world);
    let load = || async move { world.call(world.slow_read()).await };
    block_on(cache.get_or_insert_with("page", CacheOptions::new(), load)).ok()
}

fn nested(world: &Arc<World>) -> Option<Row> {
    page_in(&world.cache, world)
}

fn bulk(world: &Arc<World>) -> Option<Row> {
    let source = Arc::clone(world);
    let load = move |keys: Vec<String>| {
        let source = Arc::clone(&source);
        async move {
            let row = source.slow_read().await;
            Ok::<_, Infallible>(keys.into_iter().map(|key| (key, row)).collect::<Vec<_>>())
        }
    };
    let keys = ["one", "other"].map(str::to_owned);
    block_on(world.cache.get_many_or_load(keys, World::tags(), load)).unwrap().remove("one")
}

/// Two readers race one write. If the cache `is_warm`, it has the old row.
fn race(
    entrance: Entrance,
    is_warm: bool,
    write: Role,
    read: Role<Option<Row>>,
) -> impl Fn() + Send + Sync + 'static {
    move || {
        let world = World::new(entrance, Eviction::default());
        if is_warm {
            world.load();
            read(&world);
        }
        let reader = move |world: &Arc<World>| (0..2).for_each(|_| world.ask(|_| read(world)));
        join([world.spawn(write), world.spawn(reader), world.spawn(reader)]);
        world.ask(|_| read(&world));
    }
}

/// The page is in another cache than its row.
fn across_caches() {
    let world = World::new(Entrance::Typed, Eviction::default());
    let pages = HydraCache::local().max_capacity(64).clock(world.clock.clone()).build();
    (0..2).for_each(|_| _ = page_in(&pages, &world));
    let reader = move |world: &Arc<World>| (0..2).for_each(|_| world.ask(|_| page_in(&pages, world)));
    join([world.spawn(annotated), world.spawn(reader.clone()), world.spawn(reader)]);
}

/// A second target replaces the hiding of the list, after its transaction has committed.
fn list_that_grows(world: &Arc<World>) {
    let list = CommitList::new();
    for (at, key) in [world.key(), "other".to_owned()].into_iter().enumerate() {
        list.add(&world.cache, CacheInvalidation::Key(key));
        if at == 0 {
            commit(world);
        }
    }
    list.commit().fire();
}

/// A call ignores the write that begins after it, but not the one from before it.
fn two_writes() {
    let world = World::new(Entrance::Typed, Eviction::default());
    world.load();
    let reader = |world: &Arc<World>| (0..2).for_each(|_| world.ask(|_| single(world)));
    join([world.spawn(annotated), world.spawn(annotated), world.spawn(reader), world.spawn(reader)]);
}

/// Each load ends late, so the gate has only one place. Nobody else moves the clock, so a waiter that gets no
/// place and is not woken is a deadlock.
fn at_a_narrow_gate() {
    let world = World::with(Entrance::Typed, |cache| cache.max_extra_loads(1));
    let read = |world: &Arc<World>, key: &str, millis: u64| {
        let source = Arc::clone(world);
        let load = move || async move {
            let row = source.slow_read().await;
            source.clock.advance(Duration::from_millis(millis));
            row
        };
        world.ask(|_| block_on(world.cache.get_or_insert_with(key, World::tags(), load)).ok());
    };
    let keys = ["one", "two", "three"];
    for key in keys {
        read(&world, key, 1);
    }
    let readers = keys.map(|key| world.spawn(move |world| (0..2).for_each(|_| read(world, key, 50))));
    join(readers.into_iter().chain([world.spawn(annotated), world.spawn(annotated)]));
}

hold! {
    a_hit_is_not_older_than_a_commit: race(Entrance::Function, true, annotated, single);
    nor_is_a_joined_load: race(Entrance::Typed, false, annotated, single);
    nor_is_a_blocking_call: race(Entrance::Blocking, false, transaction_with_a_key, single);
    nor_is_a_read_without_a_loader: race(Entrance::Typed, true, transaction_with_a_key, without_loader);
    nor_is_a_nested_call: race(Entrance::Typed, true, transaction_with_a_key, nested);
    nor_is_one_in_another_cache: across_caches;
    nor_is_a_bulk_call: race(Entrance::Typed, true, annotated, bulk);
    nor_is_a_read_after_a_cancelled_write: race(Entrance::Typed, true, cancelled, single);
    nor_is_a_read_between_two_writes: two_writes;
    nor_is_a_read_while_a_hiding_is_replaced: race(Entrance::Typed, true, list_that_grows, single);
    nor_is_a_call_that_has_waited_at_the_gate: at_a_narrow_gate;
}

notice! {
    a_hit_that_stays_verified: HidingKeepsCheckpoint, race(Entrance::Function, true, annotated, single);
    a_hiding_that_closes_early: HidingClosesEarly, race(Entrance::Typed, true, annotated, without_loader);
    a_blocking_waiter_that_takes_a_hidden_value: WaiterTakesHidden, race(Entrance::Blocking, false, transaction_with_a_key, single);
    an_entry_that_was_removed_meanwhile: ShownAfterRemoval, race(Entrance::Typed, true, transaction_with_a_key, without_loader);
    an_outer_value_that_is_shown: OuterValueIsNotHidden, across_caches;
    a_bulk_call_that_takes_a_hidden_value: MissTakesHidden, race(Entrance::Typed, true, annotated, bulk);
    a_cancelled_write_that_shows_early: CancelledWriteShowsEarly, race(Entrance::Typed, true, cancelled, without_loader);
    a_replaced_hiding_that_counts_as_new: ReplacedHidingIsNew, race(Entrance::Typed, true, list_that_grows, single);
    a_gated_call_that_ignores_an_earlier_write: MissTakesHidden, at_a_narrow_gate;
}
