//! Threads that hit stale values at the same time share one budget of refreshes.

use std::convert::Infallible;
use std::future::pending;
use std::sync::Barrier;
use std::time::Duration;

use futures_util::FutureExt as _;
use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::{CacheOptions, HydraCache, PlantedBug, RefreshOptions};

use crate::must_go_red;

/// The bugs that the tests in this file detect.
pub(crate) const COVERED: &[PlantedBug] = &[PlantedBug::EndlessBudget];

/// By how much the number of refreshes, which never end, differs from the budget.
fn race() -> u64 {
    let (clock, minute, start) = (ManualClock::new(), Duration::from_mins(1), Barrier::new(4));
    let cache = HydraCache::local().clock(clock.clone()).max_extra_loads(50).build();
    let tokio = tokio::runtime::Builder::new_current_thread().build().unwrap();
    let (keys, options) = (|| (0..100).map(|id| format!("row:{id}")), || CacheOptions::new().ttl(minute));
    keys().for_each(|key| tokio.block_on(async { cache.put(key, 1_u8, options()).await.unwrap() }));
    let read_all = || {
        for key in keys() {
            let refresh = RefreshOptions::new().refresh_ahead(minute / 2);
            let read =
                cache.get_or_load_with_refresh(key, options(), refresh, pending::<Result<u8, Infallible>>);
            read.now_or_never().unwrap().unwrap();
        }
    };
    clock.advance(Duration::from_secs(59));
    std::thread::scope(|scope| {
        for _ in 0..4 {
            scope.spawn(|| {
                let _in_tokio = tokio.enter();
                start.wait();
                read_all();
            });
        }
    });
    cache.stats().refreshes.abs_diff(50)
}

#[test]
fn racing_hits_start_no_more_refreshes_than_the_budget() {
    must_go_red(PlantedBug::EndlessBudget, || (0..10).map(|_| race()).sum());
}
