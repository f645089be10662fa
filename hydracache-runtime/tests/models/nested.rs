//! Models of nested calls: an invalidation of the innermost value reaches the outermost one.

use std::sync::Arc;

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::{CacheInvalidation, CacheOptions, CommitList, Error, HydraCache};
use shuttle::future::block_on;
use shuttle::sync::atomic::{AtomicU64, Ordering::SeqCst};
use shuttle::thread;

use crate::world::join;

/// With this tag, the second level returns the version that it has read as an error.
const FAILS: &str = "fails";

#[derive(Debug)]
struct FailedAt(u64);

impl std::fmt::Display for FailedAt {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "failed at version {}", self.0)
    }
}

impl std::error::Error for FailedAt {}

struct Levels {
    /// The cache of each level, the innermost first.
    caches: Vec<HydraCache>,
    outer: CacheOptions,
    source: AtomicU64,
    announced: AtomicU64,
}

impl Levels {
    /// `layout` has the number of the cache of each level.
    fn with_innermost_value(layout: &[usize], outer: CacheOptions) -> Arc<Self> {
        let both = [(); 2].map(|()| HydraCache::local().max_capacity(64).clock(ManualClock::new()).build());
        let caches = layout.iter().map(|&number| both[number].clone()).collect();
        let levels =
            Arc::new(Self { caches, outer, source: AtomicU64::new(0), announced: AtomicU64::new(0) });
        block_on(Arc::clone(&levels).read(0));
        levels
    }

    fn write(&self, change: fn(&HydraCache)) {
        self.source.store(1, SeqCst);
        change(&self.caches[0]);
        self.announced.store(1, SeqCst);
    }

    fn read(self: Arc<Self>, level: usize) -> BoxFuture<'static, u64> {
        let options = if level == 0 { CacheOptions::new().tag("tag") } else { self.outer.clone() };
        let cache = self.caches[level].clone();
        let fails = level == 1 && options.tag_names().any(|tag| tag == FAILS);
        let load = async move {
            let version = if level == 0 { self.source.load(SeqCst) } else { self.read(level - 1).await };
            if fails { Err(FailedAt(version)) } else { Ok(version) }
        };
        let version_of = |error: Error| error.downcast_ref::<FailedAt>().unwrap().0;
        async move { cache.get_or_load(format!("{level}:row"), options, || load).await.unwrap_or_else(version_of) }.boxed()
    }

    fn check(self: &Arc<Self>) {
        let least = self.announced.load(SeqCst);
        assert!(block_on(Arc::clone(self).read(self.caches.len() - 1)) >= least, "a stale value");
    }
}

/// A reader, and a writer that reads afterwards.
fn race(
    layout: &'static [usize],
    outer: fn() -> CacheOptions,
    change: fn(&HydraCache),
) -> impl Fn() + Send + Sync + 'static {
    move || {
        let levels = Levels::with_innermost_value(layout, outer());
        let (reader, writer) = (Arc::clone(&levels), Arc::clone(&levels));
        let write = move || {
            writer.write(change);
            writer.check();
        };
        join([thread::spawn(move || reader.check()), thread::spawn(write)]);
        levels.check();
    }
}

/// A reader, and a writer that only invalidates. With so few steps, many schedules stop the writer inside its
/// invalidation.
fn read_during_an_invalidation() {
    let levels = Levels::with_innermost_value(&[0, 0], repeated());
    let reader = Arc::clone(&levels);
    let reader = thread::spawn(move || reader.check());
    levels.write(tag);
    join([reader]);
    levels.check();
}

fn remove(cache: &HydraCache) {
    cache.remove("0:row").fire();
}

fn tag(cache: &HydraCache) {
    cache.invalidate_tag("tag").fire();
}

fn repeated() -> CacheOptions {
    CacheOptions::new().independent().tag("tag")
}

fn failing() -> CacheOptions {
    CacheOptions::new().tag(FAILS)
}

fn independent() -> CacheOptions {
    CacheOptions::new().independent()
}

/// One write that names both levels, the outer one first.
fn both_keys(cache: &HydraCache) {
    // It hides nothing, as with `hide = false`.
    let targets = CommitList::of_transaction();
    for key in ["1:row", "0:row"] {
        targets.add(cache, CacheInvalidation::Key(key.to_owned()));
    }
    targets.commit().fire();
}

/// A page and its row have one prefix. The search removes the row only after it has stopped the running
/// loads.
fn read_during_a_prefix() {
    let (cache, source) =
        (HydraCache::local().max_capacity(64).clock(ManualClock::new()).build(), Arc::new(AtomicU64::new(0)));
    let (reader, of_row) = (cache.clone(), Arc::clone(&source));
    let page = move || {
        let (inner, source) = (reader.clone(), Arc::clone(&of_row));
        let row = async move {
            inner
                .get_or_insert_with(
                    "tenant:7:row",
                    CacheOptions::new(),
                    || async move { source.load(SeqCst) },
                )
                .await
        };
        block_on(reader.get_or_load("tenant:7:page", independent(), || row)).unwrap()
    };
    cache.put("tenant:7:row", 0_u64, CacheOptions::new()).fire();
    source.store(1, SeqCst);
    let racing = page.clone();
    let racing = thread::spawn(move || _ = racing());
    cache.invalidate_prefix("tenant:7").fire();
    join([racing]);
    assert_eq!(page(), 1, "a stale value");
}

hold! {
    a_prefix_acts_as_one: read_during_a_prefix;
    a_remove_reaches_the_reader_of_an_error: race(&[0, 0, 0], failing, remove);
    the_targets_of_a_write_act_as_one: race(&[0, 0], independent, both_keys);
    a_remove_reaches_two_levels: race(&[0, 0], CacheOptions::new, remove);
    a_remove_reaches_three_levels_in_two_caches: race(&[0, 1, 0], CacheOptions::new, remove);
    a_tag_reaches_another_cache: race(&[0, 0, 1], CacheOptions::new, tag);
    a_prefix_reaches_two_levels: race(&[0, 0], CacheOptions::new, |cache| cache.invalidate_prefix("0").fire());
    a_flush_reaches_another_cache: race(&[0, 1], CacheOptions::new, |cache| cache.flush().fire());
    a_repeated_tag_reaches_independent_entries: race(&[0, 0, 0], repeated, tag);
    a_load_that_begins_during_an_invalidation_is_not_stale: read_during_an_invalidation;
    a_flush_reaches_independent_entries: race(&[0, 0], repeated, |cache| cache.flush().fire());
}

notice! {
    a_prefix_in_steps_is_noticed: TargetsOneByOne, read_during_a_prefix;
    an_error_without_a_record_is_noticed: FailureWithoutRecord, race(&[0, 0, 0], failing, remove);
    targets_in_turn_are_noticed: TargetsOneByOne, race(&[0, 0], independent, both_keys);
    a_change_that_is_recorded_too_early_is_noticed: RecordedBeforeChange, race(&[0, 0], CacheOptions::new, remove);
    a_stamp_that_is_taken_too_late_is_noticed: StampAfterLook, race(&[0, 0], CacheOptions::new, remove);
    a_cache_that_is_not_told_is_noticed: OtherCachesNotTold, race(&[0, 1], CacheOptions::new, tag);
    a_careless_waiter_is_noticed: WaiterIgnoresDependencies, race(&[0, 0], CacheOptions::new, remove);
    a_number_that_is_taken_too_early_is_noticed: NumberBeforeVersion, read_during_an_invalidation;
}
