//! Loads whose callers have gone: they continue, but not without limits.

use std::pin::pin;

use futures_util::{FutureExt, poll};
#[cfg(feature = "sharing")]
use hydracache_runtime::db_support::queue;
use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::{ErrorKind, Eviction, HydraCache, RefreshOptions};

use crate::manual_bulk_source::ManualBulkSource;
use crate::refresh_scene::{ManualSource, Scene, revalidating, settle};
use crate::support::{assert_says, plain, seconds, timed};

over_all_stores! {
    soak:
    dropped_calls_leave_a_limited_number_of_loads,
    a_load_without_a_caller_ends_after_a_minute,
    a_load_whose_caller_waits_has_no_time_limit,
    the_limits_are_settings_of_the_cache,
    a_waiter_loads_when_a_load_without_a_caller_ends,
    a_bulk_load_without_a_caller_ends_too,
    a_background_refresh_that_hangs_ends_too,
    #[cfg(feature = "sharing")]
    a_load_that_still_queues_ends_with_its_last_caller,
    #[cfg(feature = "sharing")]
    a_bulk_load_that_still_queues_ends_with_its_last_caller,
}

async fn dropped_calls_leave_a_limited_number_of_loads(eviction: Eviction) {
    let ((cache, _clock), source) = (timed(eviction), ManualSource::default());
    for n in 0..2_000 {
        let call = cache.get_or_load(format!("k{n}"), plain().adopt(), || source.load());
        assert!(call.now_or_never().is_none());
    }
    assert_eq!(source.runs() - source.dropped(), 256);
}

async fn a_load_without_a_caller_ends_after_a_minute(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    assert!(scene.ask_adopting(RefreshOptions::new()).now_or_never().is_none());
    settle().await;
    scene.clock.advance(seconds(59));
    settle().await;
    assert_eq!(scene.source.dropped(), 0);
    scene.clock.advance(seconds(1));
    settle().await;
    assert_eq!(scene.source.dropped(), 1);
}

async fn a_load_whose_caller_waits_has_no_time_limit(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    let mut call = pin!(scene.ask_adopting(RefreshOptions::new()));
    assert!(poll!(call.as_mut()).is_pending());
    scene.clock.advance(seconds(1_000_000));
    assert!(poll!(call.as_mut()).is_pending());
    scene.source.answer(1);
    assert_eq!(call.await.unwrap(), 1);
}

async fn the_limits_are_settings_of_the_cache(eviction: Eviction) {
    let clock = ManualClock::new();
    let cache = HydraCache::local()
        .eviction(eviction)
        .clock(clock.clone())
        .max_detached_loads(2)
        .detached_load_timeout(seconds(5))
        .build();
    let source = ManualSource::default();
    for n in 0..3 {
        assert!(
            cache.get_or_load(format!("k{n}"), plain().adopt(), || source.load()).now_or_never().is_none()
        );
    }
    let stats = cache.stats();
    assert_eq!((stats.adopted, stats.adopted_ended, stats.cancelled), (2, 1, 1));
    assert_eq!(cache.diagnostics().await.detached_loads, 2);
    settle().await;
    clock.advance(seconds(5));
    settle().await;
    let stats = cache.stats();
    assert_eq!((source.dropped(), stats.adopted_ended, stats.cancelled), (3, 3, 3));
    assert_eq!(cache.diagnostics().await.detached_loads, 0, "their places are free again");
    let never = HydraCache::local().max_detached_loads(0).build();
    assert!(never.get_or_load("k", plain().adopt(), || source.load()).now_or_never().is_none());
    assert_eq!(source.dropped(), 4);
    let zero = HydraCache::local().detached_load_timeout(seconds(0)).try_build();
    assert_says(zero, ErrorKind::Configuration, &["detached_load_timeout", "max_detached_loads"]);
}

/// Loads usually take 40 seconds here, so a caller waits for another's load until the cache cancels it.
async fn a_waiter_loads_when_a_load_without_a_caller_ends(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    let mut usual = pin!(scene.view.get_or_load("other", plain().adopt(), || scene.source.load()));
    assert!(poll!(usual.as_mut()).is_pending());
    scene.clock.advance(seconds(40));
    scene.source.answer(0);
    usual.await.unwrap();
    assert!(scene.ask_adopting(RefreshOptions::new()).now_or_never().is_none());
    let mut waiter = pin!(scene.ask_adopting(RefreshOptions::new().wait_timeout(seconds(1_000))));
    assert!(poll!(waiter.as_mut()).is_pending());
    settle().await;
    scene.clock.advance(seconds(59));
    settle().await;
    assert!(poll!(waiter.as_mut()).is_pending());
    assert_eq!(scene.source.runs(), 2);
    scene.clock.advance(seconds(1));
    settle().await;
    assert!(poll!(waiter.as_mut()).is_pending());
    assert_eq!((scene.source.runs(), scene.stats().hedges), (3, 0));
    scene.source.answer_last(2);
    assert_eq!(waiter.await.unwrap(), 2);
}

async fn a_bulk_load_without_a_caller_ends_too(eviction: Eviction) {
    let ((cache, clock), bulk) = (timed(eviction), ManualBulkSource::default());
    assert!(bulk.call(&cache, &["a", "b"]).now_or_never().is_none());
    assert_eq!(cache.diagnostics().await.detached_loads, 1);
    settle().await;
    clock.advance(seconds(60));
    settle().await;
    assert_eq!(cache.diagnostics().await.detached_loads, 0);
    assert_eq!((cache.stats().adopted_ended, cache.stats().cancelled), (1, 2));
}

async fn a_background_refresh_that_hangs_ends_too(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(11));
    assert_eq!(scene.ask_adopting(revalidating()).await.unwrap(), 1);
    settle().await;
    scene.clock.advance(seconds(60));
    settle().await;
    assert_eq!((scene.source.runs(), scene.source.dropped()), (1, 1));
}

#[cfg(feature = "sharing")]
async fn a_load_that_still_queues_ends_with_its_last_caller(eviction: Eviction) {
    let ((cache, _clock), source) = (timed(eviction), ManualSource::default());
    let call = || cache.get_or_load("k", plain().adopt(), || queue(source.load(), || true));
    assert!(call().now_or_never().is_none());
    assert_eq!((source.runs(), source.dropped()), (1, 1), "nobody waited for it");
    let (mut leader, mut waiter) = (Box::pin(call()), Box::pin(call()));
    assert!(poll!(leader.as_mut()).is_pending() && poll!(waiter.as_mut()).is_pending());
    drop(leader);
    settle().await;
    assert_eq!((source.runs(), source.dropped()), (2, 1), "it continues for the waiter");
    drop(waiter);
    settle().await;
    assert_eq!((source.runs(), source.dropped()), (2, 2));
    assert_eq!((cache.stats().cancelled, cache.diagnostics().await.detached_loads), (2, 0));
}

#[cfg(feature = "sharing")]
async fn a_bulk_load_that_still_queues_ends_with_its_last_caller(eviction: Eviction) {
    let ((cache, _clock), source) = (timed(eviction), ManualSource::default());
    let load = |keys: Vec<&'static str>| {
        let loading = queue(source.load(), || true);
        async move { loading.await.map(|value| keys.into_iter().map(move |key| (key, value)).collect::<Vec<_>>()) }
    };
    let mut bulk = Box::pin(cache.get_many_or_load(["a", "b"], plain().adopt(), load));
    assert!(poll!(bulk.as_mut()).is_pending());
    let mut waiter = Box::pin(cache.get_or_load("b", plain().adopt(), || source.load()));
    assert!(poll!(waiter.as_mut()).is_pending());
    drop(bulk);
    settle().await;
    assert_eq!((source.runs(), source.dropped()), (1, 0), "it continues for the waiter");
    drop(waiter);
    settle().await;
    assert_eq!((source.runs(), source.dropped()), (1, 1));
}

#[tokio::test]
async fn impatient_callers_do_not_multiply_the_loads_of_a_cold_start() {
    let (cache, clock) = crate::support::timed(Eviction::Clock);
    for (pause, loads) in [(0, 1), (100, 1), (800, 1), (100, 2)] {
        clock.advance(std::time::Duration::from_millis(pause));
        let call = cache.get_or_insert_with("slow", plain().adopt(), std::future::pending::<u8>);
        assert!(futures_util::FutureExt::now_or_never(call).is_none());
        assert_eq!(cache.stats().loads, loads);
    }
}
