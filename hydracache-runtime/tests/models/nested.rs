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

/// A reader, and a writer that reads afterwards. `layout` has the number of the cache of each level.
fn race(
    layout: &'static [usize],
    outer: fn() -> CacheOptions,
    change: fn(&HydraCache),
) -> impl Fn() + Send + Sync + 'static {
    move || {
        let both = [(); 2].map(|()| HydraCache::local().max_capacity(64).clock(ManualClock::new()).build());
        let caches = layout.iter().map(|&number| both[number].clone()).collect();
        let levels = Arc::new(Levels {
            caches,
            outer: outer(),
            source: AtomicU64::new(0),
            announced: AtomicU64::new(0),
        });
        block_on(Arc::clone(&levels).read(0));
        let (reader, writer) = (Arc::clone(&levels), Arc::clone(&levels));
        let write = move || {
            writer.source.store(1, SeqCst);
            change(&writer.caches[0]);
            writer.announced.store(1, SeqCst);
            writer.check();
        };
        join([thread::spawn(move || reader.check()), thread::spawn(write)]);
        levels.check();
    }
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
    let targets = CommitList::new();
    for key in ["1:row", "0:row"] {
        targets.add(cache, CacheInvalidation::Key(key.to_owned()));
    }
    targets.commit().fire();
}

hold! {
    a_remove_reaches_the_reader_of_an_error: race(&[0, 0, 0], failing, remove);
    the_targets_of_a_write_act_as_one: race(&[0, 0], independent, both_keys);
    a_remove_reaches_two_levels: race(&[0, 0], CacheOptions::new, remove);
    a_remove_reaches_three_levels_in_two_caches: race(&[0, 1, 0], CacheOptions::new, remove);
    a_tag_reaches_another_cache: race(&[0, 0, 1], CacheOptions::new, tag);
    a_prefix_reaches_two_levels: race(&[0, 0], CacheOptions::new, |cache| cache.invalidate_prefix("0").fire());
    a_flush_reaches_another_cache: race(&[0, 1], CacheOptions::new, |cache| cache.flush().fire());
    a_repeated_tag_reaches_independent_entries: race(&[0, 0, 0], repeated, tag);
    a_flush_reaches_independent_entries: race(&[0, 0], repeated, |cache| cache.flush().fire());
}

notice! {
    an_error_without_a_record_is_noticed: FailureWithoutRecord, race(&[0, 0, 0], failing, remove);
    targets_in_turn_are_noticed: TargetsOneByOne, race(&[0, 0], independent, both_keys);
    a_change_that_is_recorded_too_early_is_noticed: RecordedBeforeChange, race(&[0, 0], CacheOptions::new, remove);
    a_stamp_that_is_taken_too_late_is_noticed: StampAfterLook, race(&[0, 0], CacheOptions::new, remove);
    a_cache_that_is_not_told_is_noticed: OtherCachesNotTold, race(&[0, 1], CacheOptions::new, tag);
    a_careless_waiter_is_noticed: WaiterIgnoresDependencies, race(&[0, 0], CacheOptions::new, remove);
    a_number_that_is_taken_too_early_is_noticed: NumberBeforeVersion, race(&[0, 0], repeated, tag);
}
