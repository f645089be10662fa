//! Thread-local caches that keep too much, or answer where the store would not.

use futures_util::FutureExt as _;
use hydracache_runtime::{CacheOptions, HydraCache, PlantedBug};

use crate::must_go_red;
use crate::support::function::Function;
use crate::support::kept::{Reader, kept_by_idle_threads};
use crate::support::source::Row;

/// The bugs that the tests in this file detect.
pub(crate) const COVERED: &[PlantedBug] = &[
    PlantedBug::HotCacheKeepsRemoved,
    PlantedBug::RemovedEntryIsNotMarked,
    PlantedBug::ReplacedEntryIsNotMarked,
    PlantedBug::HotCacheIgnoresTime,
    PlantedBug::HotCacheIgnoresFunction,
    PlantedBug::HotCacheIgnoresView,
];

#[test]
fn hot_caches_that_are_not_emptied_keep_removed_values() {
    must_go_red(PlantedBug::HotCacheKeepsRemoved, kept_by_idle_threads);
}

#[test]
fn an_evicted_entry_without_its_mark_outlives_its_invalidation() {
    must_go_red(PlantedBug::RemovedEntryIsNotMarked, || {
        let reader = Reader::new(10);
        (0..100).flat_map(|key| [key; 3]).for_each(|key| _ = reader.read(key, || 1_u64));
        (0..100).for_each(|key| reader.invalidate(key));
        (0..100).map(|key| reader.read(key, || 0_u64)).sum()
    });
}

#[test]
fn a_replaced_entry_without_its_mark_is_still_returned() {
    must_go_red(PlantedBug::ReplacedEntryIsNotMarked, || {
        let function = Function::new(HydraCache::local().build());
        let rows = (0..3).map(|version| Row { key: 1, version });
        rows.filter(|&row| function.put(row).local().is_ok() && function.get(1) != Some(row)).count() as u64
    });
}

#[cfg(feature = "test-util")]
#[test]
fn a_hot_cache_that_ignores_the_time_does_not_refresh_or_expire() {
    use crate::support::windows::{Done, calls_at};

    must_go_red(PlantedBug::HotCacheIgnoresTime, || {
        let [.., refreshes, expires] = calls_at([0, 1, 8, 10]);
        u64::from((refreshes, expires) != (Done::HitAndRefresh, Done::Load))
    });
}

#[test]
fn a_hot_cache_that_ignores_the_function_returns_values_of_others() {
    must_go_red(PlantedBug::HotCacheIgnoresFunction, || {
        let reader = Reader::new(100);
        (0..2).for_each(|_| _ = reader.read(7, || 1_u64));
        reader.other().read(7, || 0_u64)
    });
}

#[test]
fn a_hot_cache_that_ignores_the_view_returns_what_was_cleared() {
    must_go_red(PlantedBug::HotCacheIgnoresView, || {
        let cache = HydraCache::local().build();
        let read = || cache.typed::<u64>("users").get("1").now_or_never().unwrap().unwrap();
        cache.put("users:1", 1_u64, CacheOptions::new()).fire();
        assert_eq!(read(), Some(1));
        cache.invalidate_namespace("users").fire();
        read().unwrap_or(0)
    });
}
