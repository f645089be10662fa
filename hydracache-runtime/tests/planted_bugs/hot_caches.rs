//! Thread-local caches that keep too much, or answer where the store would not.

use std::thread;

use futures_util::FutureExt as _;
use hydracache_runtime::{CacheOptions, HydraCache, PlantedBug};

use crate::must_go_red;
use crate::support::function::Function;
use crate::support::kept::{LIMIT, kept_by_threads};
use crate::support::source::Row;

/// The bugs that the tests in this file detect.
pub(crate) const COVERED: &[PlantedBug] = &[
    PlantedBug::HotCachesWithoutLimit,
    PlantedBug::HotCacheIgnoresTime,
    PlantedBug::HotCacheIgnoresRuntime,
    PlantedBug::HotCacheIgnoresView,
];

/// Runs a scenario on a new thread, with an empty thread-local cache.
fn with_new_hot_cache(scenario: fn() -> u64) -> u64 {
    thread::spawn(scenario).join().expect("the scenario does not panic")
}

#[test]
fn hot_caches_without_a_limit_keep_more_than_their_share() {
    must_go_red(PlantedBug::HotCachesWithoutLimit, || kept_by_threads().saturating_sub(LIMIT));
}

#[cfg(feature = "test-util")]
#[test]
fn a_hot_cache_that_ignores_the_time_does_not_refresh_or_expire() {
    use crate::support::windows::{Done, calls_at};

    must_go_red(PlantedBug::HotCacheIgnoresTime, || {
        with_new_hot_cache(|| {
            let [.., refreshes, expires] = calls_at([0, 1, 8, 10]);
            u64::from((refreshes, expires) != (Done::HitAndRefresh, Done::Load))
        })
    });
}

#[test]
fn a_hot_cache_that_ignores_the_runtime_returns_values_of_others() {
    must_go_red(PlantedBug::HotCacheIgnoresRuntime, || {
        with_new_hot_cache(|| {
            let cache = || HydraCache::local().max_capacity(1_024).build();
            let functions: Vec<_> = (0..50).map(|version| (version, Function::new(cache()))).collect();
            // Another cache's entry is found only if its key happens to have the same version, which is rare.
            let calls = (0..100).flat_map(|key| functions.iter().map(move |function| (key, function)));
            let wrong = calls.filter(|(key, (version, function))| {
                let row = Row { key: *key, version: *version };
                function.put(row).local().unwrap();
                function.get(*key) != Some(row)
            });
            wrong.count() as u64
        })
    });
}

#[test]
fn a_hot_cache_that_ignores_the_view_returns_what_was_cleared() {
    must_go_red(PlantedBug::HotCacheIgnoresView, || {
        with_new_hot_cache(|| {
            let cache = HydraCache::local().build();
            let read = || cache.typed::<u64>("users").get("1").now_or_never().unwrap().unwrap();
            cache.put("users:1", 1_u64, CacheOptions::new()).fire();
            assert_eq!(read(), Some(1));
            cache.invalidate_namespace("users").fire();
            read().unwrap_or(0)
        })
    });
}
