//! The promises. Each function checks one of them in one cell of the table.

use std::collections::HashMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::Ordering::SeqCst;
use std::task::Poll;
use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use hydracache::audit::Audit;
use hydracache::{CacheOptions, HydraCache, Runtime, cached, invalidates};

use crate::entrances::{ENTRANCES, LAG, Seen, TTL};
use crate::places::Place;
use crate::support::{block_on, cache, until};
use crate::world::{Cell, Outcome, World, start};

/// For a cell whose entrance lacks what the rule needs.
const MISSING: &str = "missing cell: complete the entrance, or add a reason to `IMPOSSIBLE`";
/// The default of `near_lease`.
const LEASE: Duration = Duration::from_secs(1);
/// Levels that overflow a small thread, unless they get further stacks. A drop needs less for each level.
const DEPTH_OF_RUN: u64 = 200;
const DEPTH_OF_DROP: u64 = 1_000;

async fn inner(entrance: usize, by_value: bool) -> Seen {
    let entrance = &ENTRANCES[entrance];
    (if by_value { entrance.read_tagged_by_value.expect(MISSING) } else { entrance.read })(0).await
}

#[cached]
async fn outer(entrance: usize, by_value: bool) -> Seen {
    inner(entrance, by_value).await
}

/// In a cluster its dependencies must travel with its value.
#[cached(name = "owned_outer", loader)]
async fn owned_outer(entrance: usize, by_value: bool) -> Seen {
    inner(entrance, by_value).await
}

#[cached(independent)]
async fn independent_outer(entrance: usize, by_value: bool) -> Seen {
    inner(entrance, by_value).await
}

#[cached(independent, bulk = entrances)]
async fn independent_bulk_outer(entrances: &[usize], by_value: bool) -> HashMap<usize, Seen> {
    HashMap::from([(entrances[0], inner(entrances[0], by_value).await)])
}

/// A write of the row. `Err` is a rollback, which invalidates nothing.
#[invalidates(tags = ["row:0", "group:0"], at = "after_ok")]
async fn write(body: impl Future<Output = Result<(), ()>>) -> Result<(), ()> {
    body.await
}

type Call = fn(usize, bool) -> BoxFuture<'static, Seen>;
const INNER: (&str, Call) = ("inner", |entrance, by_value| inner(entrance, by_value).boxed());
const OUTER: (&str, Call) = ("outer", |entrance, by_value| outer(entrance, by_value).boxed());
const OWNED: (&str, Call) = ("owned outer", |entrance, by_value| owned_outer(entrance, by_value).boxed());

/// Calls the entrance, and each function that depends on it.
async fn expect(cell: Cell, by_value: bool, expected: Seen, when: &str) {
    for (name, call) in [OUTER, OWNED, INNER] {
        assert_eq!(call(cell.entrance, by_value).await, expected, "{name} {when}, by_value: {by_value}");
    }
    if !by_value {
        assert_eq!((cell.entrance().read)(1).await, expected, "the entrance as the outer call {when}");
    }
}

/// The kinds of tags that the entrance has, as values of `by_value`.
fn taggings(cell: Cell) -> impl Iterator<Item = bool> {
    [false].into_iter().chain(cell.entrance().read_tagged_by_value.map(|_| true))
}

/// Both nodes have the outer entries. Proves that the outcome and the place are those of the cell.
fn filled(cell: Cell, by_value: bool) -> World {
    let world = World::new(cell);
    let queries = || world.row.queries.load(SeqCst);
    assert_eq!(world.far(inner(cell.entrance, by_value)), world.old);
    let bypassed = world.nodes.far.default_cache().stats().bypassed;
    assert_eq!(bypassed > 0, cell.outcome == Outcome::Bypass, "{MISSING}");
    world.near(expect(cell, by_value, world.old, "at first"));
    if cell.outcome == Outcome::Value && (cell.place != Place::Owner || cell.entrance().has_owner) {
        assert_eq!(queries(), 1, "the nodes share the value");
    }
    world.far(expect(cell, by_value, world.old, "at first"));
    let before = queries();
    world.near(outer(cell.entrance, by_value));
    assert_eq!(queries(), before, "the outer entry is cached");
    world
}

fn reaches_outer(cell: Cell, by_value: bool, invalidation: impl Future<Output = ()>) {
    let world = filled(cell, by_value);
    let new = world.row.set(Outcome::Value, 2);
    world.near(invalidation);
    world.near(expect(cell, by_value, new, "on the node that wrote"));
    // The tier has not seen a bypassed call, so it cannot report its invalidation. Redis reports only the
    // markers that were read, and an outcome without a value has no tags of its value.
    if cell.outcome == Outcome::Bypass
        || (cell.place == Place::Redis && by_value && cell.outcome != Outcome::Value)
    {
        world.nodes.advance(2 * LEASE);
    }
    world.far(expect(cell, by_value, new, "on the other node"));
}

async fn invalidate_key(cell: Cell) {
    (cell.entrance().invalidate)(0).await.unwrap();
}

async fn invalidate_tags() {
    write(async { Ok(()) }).await.unwrap();
}

pub(crate) fn key_reaches_outer(cell: Cell) {
    reaches_outer(cell, false, invalidate_key(cell));
}

pub(crate) fn argument_tag_reaches_outer(cell: Cell) {
    reaches_outer(cell, false, invalidate_tags());
}

pub(crate) fn value_tag_reaches_outer(cell: Cell) {
    reaches_outer(cell, true, invalidate_tags());
}

pub(crate) fn manual_tag_reaches_outer(cell: Cell) {
    reaches_outer(cell, false, async { cache().invalidate_tag("row:0").await.unwrap() });
}

pub(crate) fn lifetime_is_passed_on(cell: Cell) {
    let world = filled(cell, false);
    let new = world.row.set(Outcome::Value, 2);
    world.nodes.advance(TTL.saturating_sub(LEASE));
    if cell.place.has_one_node() {
        assert_eq!(world.near(outer(cell.entrance, false)), world.old, "the outer entry lives as long");
    }
    world.nodes.advance(2 * LEASE);
    world.near(expect(cell, false, new, "after the ttl"));
    world.far(expect(cell, false, new, "after the ttl, on the other node"));
}

/// A call that begins after an invalidation gets nothing from a load that began before it.
pub(crate) fn late_call_gets_nothing_older(cell: Cell) {
    let ways = taggings(cell).map(|by_value| (by_value, false)).chain([(false, true)]);
    for ((by_value, by_key), (name, call)) in ways.flat_map(|way| [(way, INNER), (way, OWNED)]) {
        let world = World::new(cell);
        let nodes = [&world.nodes.near, &world.nodes.far];
        let joins = || nodes.map(|node| node.default_cache().stats().joins);
        let slow = world.start_slow(nodes[0], call(cell.entrance, by_value));
        let new = world.row.set(Outcome::Value, 2);
        world.near(if by_key { invalidate_key(cell).boxed() } else { invalidate_tags().boxed() });
        let (before, late) = (joins(), start(nodes[0], call(cell.entrance, by_value)));
        until("the late call has ended or waits", || late.is_finished() || joins() != before);
        world.row.release.notify_one();
        assert_eq!(late.join().unwrap(), new, "late {name}, by_value: {by_value}, by_key: {by_key}");
        slow.join().unwrap();
        world.near(expect(cell, by_value, new, "after the slow load"));
    }
}

pub(crate) fn read_back(cell: Cell) {
    for by_value in taggings(cell) {
        let world = filled(cell, by_value);
        for (outcome, version) in [(Outcome::Value, 2), (cell.outcome, 3)] {
            let written = world.near(write(async {
                expect(cell, by_value, world.row.set(outcome, version), "inside the write").await;
                Ok(())
            }));
            written.unwrap();
            world.near(expect(cell, by_value, outcome.seen(version), "after the write"));
        }
    }
}

pub(crate) fn nothing_survives_a_rollback(cell: Cell) {
    for by_value in taggings(cell) {
        let world = World::new(cell);
        let expect_all = async |expected, when| {
            let independent = independent_outer(cell.entrance, by_value).await;
            assert_eq!(independent, expected, "independent outer {when}, by_value: {by_value}");
            let bulk = independent_bulk_outer(&[cell.entrance], by_value).await[&cell.entrance];
            assert_eq!(bulk, expected, "independent bulk outer {when}, by_value: {by_value}");
            expect(cell, by_value, expected, when).await;
        };
        let written = world.near(write(async {
            expect_all(world.old, "inside the write").await;
            Err(())
        }));
        written.unwrap_err();
        let committed = world.row.set(Outcome::Value, 0);
        world.near(expect_all(committed, "after the rollback"));
        world.far(expect_all(committed, "after the rollback, on the other node"));
    }
}

/// The node that reads has never had the value in its memory, like a new process.
pub(crate) fn lifetime_counts_from_the_load(cell: Cell) {
    let world = World::new(cell);
    let both = async || [outer(cell.entrance, false).await, inner(cell.entrance, false).await];
    assert_eq!(world.far(outer(cell.entrance, false)), world.old);
    world.nodes.advance(TTL.saturating_sub(LEASE));
    assert_eq!(world.near(both()), [world.old; 2], "just before its end");
    let new = world.row.set(Outcome::Value, 2);
    world.nodes.advance(if cell.outcome == Outcome::Value { 2 * LEASE } else { TTL + LEASE });
    if cell.place == Place::Owner && !cell.entrance().has_owner {
        // Each node has loaded the value for itself.
        world.nodes.advance(TTL);
    }
    assert_eq!(world.near(both()), [new; 2], "after the ttl of the first load");
}

/// The row changes without an invalidation, so only a call that finds nothing stored gets the new version.
pub(crate) fn zero_lifetime_stores_nothing(cell: Cell) {
    let zero = || HydraCache::local().time_to_idle(Duration::ZERO);
    let mut world = World::with(cell, zero(), zero());
    for by_value in taggings(cell) {
        for (outcome, version) in [(cell.outcome, 1), (Outcome::Value, 2), (cell.outcome, 3)] {
            let new = world.row.set(outcome, version);
            world.near(expect(cell, by_value, new, "on one node"));
            world.far(expect(cell, by_value, new, "on the other node"));
        }
    }
    assert_eq!(world.nodes.near.problems(), World::new(cell).nodes.near.problems());
    let new = world.row.set(Outcome::Value, 4);
    world.nodes.restart_near(HydraCache::local());
    world.near(expect(cell, false, new, "on a node without the zero"));
}

pub(crate) fn zero_size_leaves_only_the_tier(cell: Cell) {
    let zero = || HydraCache::local().max_capacity(0);
    let world = World::with(cell, zero(), zero());
    for _ in 0..3 {
        assert_eq!(world.near(inner(cell.entrance, false)), world.old);
    }
    let queries = world.row.queries.load(SeqCst);
    let has_other_room = matches!(cell.place, Place::Sized | Place::Tier | Place::Disk | Place::Redis);
    if !has_other_room {
        // An error of the owner, or of a merged query, is loaded a second time.
        assert!(queries >= 3, "each call loads, but there were {queries} queries");
    } else if cell.outcome == Outcome::Value {
        assert_eq!(queries, 1, "the tier, or the size of the function, still caches");
    }
    world.near(expect(cell, false, world.old, "at first"));
    let new = world.row.set(Outcome::Value, 2);
    world.near(invalidate_tags());
    world.near(expect(cell, false, new, "on the node that wrote"));
    world.far(expect(cell, false, new, "on the other node"));
}

pub(crate) fn refresh_reaches_outer(cell: Cell) {
    let (world, refresh) = (filled(cell, false), cell.entrance().refresh.expect(MISSING));
    let new = world.row.set(Outcome::Value, 2);
    assert_eq!(world.far(async { refresh(0).await }), new);
    let queries = world.row.queries.load(SeqCst);
    if cell.outcome == Outcome::Bypass {
        world.nodes.advance(2 * LEASE);
    }
    for node in [&world.nodes.far, &world.nodes.near] {
        world.on(node, expect(cell, false, new, "after the refresh"));
    }
    if cell.place != Place::Owner || cell.entrance().has_owner {
        assert_eq!(world.row.queries.load(SeqCst), queries, "the nodes share the new value");
    }
}

pub(crate) fn refresh_beats_an_older_load_elsewhere(cell: Cell) {
    let (world, refresh) = (World::new(cell), cell.entrance().refresh.expect(MISSING));
    let nodes = [&world.nodes.far, &world.nodes.near];
    let slow = world.start_slow(&world.nodes.near, outer(cell.entrance, false).boxed());
    let new = world.row.set(Outcome::Value, 2);
    assert_eq!(world.far(async { refresh(0).await }), new);
    world.row.release.notify_one();
    slow.join().unwrap();
    world.nodes.advance(2 * LEASE);
    for node in nodes {
        world.on(node, expect(cell, false, new, "after the older load"));
    }
}

/// It all happens on the node that has the value.
pub(crate) fn refresh_fences_a_slower_load(cell: Cell) {
    let (refresh, is_cached) = cell.entrance().refresh.zip(cell.entrance().is_cached).expect(MISSING);
    let small = || HydraCache::local().max_capacity(32);
    let world = World::with(cell, small(), small());
    let slow = world.start_slow(&world.nodes.far, outer(cell.entrance, false).boxed());
    let new = world.row.set(Outcome::Value, 2);
    assert_eq!(world.far(async { refresh(0).await }), new);
    // The new entry must not be all that keeps the old outcome out.
    world.far(async {
        let views = competitors(cell.place);
        for (number, view) in views.iter().cycle().enumerate().take_while(|_| is_cached(0)) {
            let other = format!("other-{number}");
            view.put(&other, 0, CacheOptions::new()).await.unwrap();
            view.get(&other).await.unwrap();
        }
    });
    world.row.release.notify_one();
    slow.join().unwrap();
    world.far(expect(cell, false, new, "after the slow load"));
    world.near(expect(cell, false, new, "after the slow load, on the other node"));
}

/// The views whose entries can evict a row. With a size, only those of its own function can.
fn competitors(place: Place) -> Vec<hydracache::TypedCache<u8>> {
    if place != Place::Sized {
        return vec![cache().typed("other")];
    }
    let functions = Runtime::current().registry().functions();
    let of_rows = functions.filter(|site| site.tag_templates().iter().any(|tag| tag.starts_with("row:")));
    of_rows.map(|site| cache().typed(site.namespace())).collect()
}

pub(crate) fn load_has_a_span(cell: Cell) {
    use tracing_subscriber::layer::SubscriberExt as _;

    // At the level TRACE, no later hit in this process would use a thread-local cache.
    let subscriber = tracing_subscriber::registry().with(tracing::level_filters::LevelFilter::INFO);
    _ = tracing::subscriber::set_global_default(subscriber);
    let world = World::new(cell);
    assert_eq!(world.near(inner(cell.entrance, false)), world.old);
    assert_eq!(*world.row.span.lock().unwrap(), Some("cache.load"));
}

pub(crate) fn deep_recursion_runs(cell: Cell) {
    let world = World::new(cell);
    // An owner sends no errors, so another node would ask it again at each level.
    let node = if cell.outcome == Outcome::Error { &world.nodes.far } else { &world.nodes.near };
    assert_eq!(world.on(node, async { (cell.entrance().read)(DEPTH_OF_RUN).await }), world.old);
}

/// Outside of tokio, where no load outlives its caller.
pub(crate) fn deep_recursion_is_dropped(cell: Cell) {
    let world = World::new(cell);
    world.row.holds.store(true, SeqCst);
    let mut call = Box::pin(world.nodes.far.scope(async { (cell.entrance().read)(DEPTH_OF_DROP).await }));
    block_on(std::future::poll_fn(|context| {
        assert!(call.as_mut().poll(context).is_pending(), "the last level waits");
        if world.row.holds.load(SeqCst) { Poll::Pending } else { Poll::Ready(()) }
    }));
    drop(call);
    assert_eq!(world.far(inner(cell.entrance, false)), world.old, "the deepest key is free again");
}

pub(crate) fn audit_checks_what_was_found(cell: Cell) {
    let audit = Audit::test().grace(Duration::ZERO);
    let world = World::with(cell, HydraCache::local().audit(audit), HydraCache::local());
    assert_eq!(world.far(inner(cell.entrance, false)), world.old);
    world.row.set(Outcome::Value, 2);
    let read = catch_unwind(AssertUnwindSafe(|| world.near(inner(cell.entrance, false))));
    assert!(read.is_err(), "the audit lets {read:?} pass");
    let report = world.nodes.near.default_cache().audit_report().unwrap();
    assert_eq!((report.checked, report.outdated), (1, 1), "checked and outdated");
}

/// Writes the primary and invalidates, when all earlier changes are older than the lag.
fn write_to_primary(cell: Cell, by_value: bool, chooses: bool) -> (World, Seen) {
    let world = World::with_replica(cell);
    world.row.chooses.store(chooses, SeqCst);
    for _ in 0..2 {
        world.nodes.advance(2 * LAG);
        world.near(expect(cell, by_value, world.old, "at first"));
        world.far(expect(cell, by_value, world.old, "at first"));
    }
    let new =
        world.row.set(if cell.outcome == Outcome::Bypass { Outcome::Bypass } else { Outcome::Value }, 2);
    world.near(write(async { Ok(()) })).unwrap();
    // The tier has not seen a bypassed call, so it cannot report its invalidation.
    if cell.outcome == Outcome::Bypass {
        world.nodes.advance(2 * LEASE);
    }
    (world, new)
}

pub(crate) fn old_outcome_ends_with_the_lag(cell: Cell) {
    for by_value in taggings(cell) {
        let (world, new) = write_to_primary(cell, by_value, false);
        world.near(expect(cell, by_value, world.old, "from the replica"));
        world.far(expect(cell, by_value, world.old, "from the replica"));
        world.row.replicate();
        world.nodes.advance(LAG);
        world.near(expect(cell, by_value, new, "on the node that wrote"));
        world.far(expect(cell, by_value, new, "on the other node"));
    }
}

pub(crate) fn chosen_source_is_never_old(cell: Cell) {
    let (world, new) = write_to_primary(cell, false, true);
    world.far(expect(cell, false, new, "on the other node"));
    world.near(expect(cell, false, new, "on the node that wrote"));
}
