//! Stale-on-error: if a load fails, the call returns the old value.

use std::pin::pin;
use std::time::Duration;

use futures_util::future::{join, join_all};
use futures_util::{FutureExt, poll};
use hydracache_runtime::{CacheResult, ErrorKind, Eviction, RefreshOptions};

use crate::refresh_scene::{NANO, Scene, TTL, just_before, settle, stale_on_error, with_ttl};
use crate::stats::assert_counted;
use crate::support::{plain, ready, seconds};

over_all_stores! {
    soak:
    after_a_failed_load_the_stale_value_is_returned,
    a_successful_load_returns_its_own_value,
    the_window_for_stale_on_error_starts_at_the_expiry,
    the_window_is_checked_when_the_stale_value_is_returned,
    there_is_a_back_off_after_a_failed_load,
    a_call_that_accepts_no_stale_value_loads_during_the_back_off,
    a_call_with_a_shorter_window_loads_during_the_back_off,
    a_put_ends_the_back_off,
    a_successful_load_ends_the_back_off,
    each_waiter_uses_its_own_window,
    after_a_load_timeout_the_stale_value_is_returned,
    a_panic_of_the_loader_propagates_to_the_caller,
    expiring_a_key_starts_the_window_for_stale_on_error,
    a_value_of_another_type_is_not_served_after_a_failed_load,
    without_a_stale_value_the_caller_gets_the_error,
}

/// Runs a call whose load must happen in the foreground, answers the load, and returns the result.
async fn loads(call: impl Future<Output = CacheResult<u32>>, answer: impl FnOnce()) -> CacheResult<u32> {
    let mut call = pin!(call);
    assert!(poll!(call.as_mut()).is_pending(), "the caller waits for the load");
    answer();
    call.await
}

async fn after_a_failed_load_the_stale_value_is_returned(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(15));
    assert_eq!(loads(scene.ask(stale_on_error()), || scene.source.fail()).await.unwrap(), 1);
    assert_eq!(scene.cached(), None, "the value is still stale");
    assert_counted(scene.cache(), |stats| {
        stats.misses = 2;
        stats.loads = 2;
        stats.load_failures = 1;
        stats.stale_on_error_served = 1;
    });
}

async fn a_successful_load_returns_its_own_value(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(15));
    assert_eq!(loads(scene.ask(stale_on_error()), || scene.source.answer(2)).await.unwrap(), 2);
    assert_eq!(ready(scene.ask(stale_on_error())).unwrap(), 2);
    assert_eq!((scene.stats().stale_on_error_served, scene.source.runs()), (0, 1));
}

async fn the_window_for_stale_on_error_starts_at_the_expiry(eviction: Eviction) {
    for (age, expected) in [(TTL, Some(1)), (just_before(seconds(30)), Some(1)), (seconds(30), None)] {
        let scene = Scene::new(eviction).await;
        scene.clock.advance(age);
        let result = loads(scene.ask(stale_on_error()), || scene.source.fail()).await;
        assert_eq!(result.ok(), expected, "at an age of {age:?}");
    }
}

/// A slow load may fail after the window has closed.
async fn the_window_is_checked_when_the_stale_value_is_returned(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(29));
    let answer = || {
        scene.clock.advance(seconds(1));
        scene.source.fail();
    };
    let error = loads(scene.ask(stale_on_error()), answer).await.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Load);
}

async fn there_is_a_back_off_after_a_failed_load(eviction: Eviction) {
    let configured = Duration::from_millis(2500);
    for (refresh, pause) in
        [(stale_on_error(), seconds(1)), (stale_on_error().retry_after(configured), configured)]
    {
        let scene = Scene::new(eviction).await;
        scene.clock.advance(seconds(15));
        loads(scene.ask(refresh), || scene.source.fail()).await.unwrap();
        for step in [Duration::ZERO, just_before(pause)] {
            scene.clock.advance(step);
            assert_eq!(ready(scene.ask(refresh)).unwrap(), 1);
            settle().await;
            assert_eq!(scene.source.runs(), 1, "within {pause:?}");
        }
        let stats = scene.stats();
        assert_eq!((stats.misses, stats.stale_served, stats.stale_on_error_served), (2, 2, 3));
        scene.clock.advance(NANO);
        assert_eq!(loads(scene.ask(refresh), || scene.source.answer(2)).await.unwrap(), 2);
    }
}

async fn a_call_that_accepts_no_stale_value_loads_during_the_back_off(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(15));
    loads(scene.ask(stale_on_error()), || scene.source.fail()).await.unwrap();
    assert_eq!(loads(scene.load(), || scene.source.answer(2)).await.unwrap(), 2);
}

async fn a_call_with_a_shorter_window_loads_during_the_back_off(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(15));
    loads(scene.ask(stale_on_error()), || scene.source.fail()).await.unwrap();
    let short = RefreshOptions::new().stale_on_loader_error(seconds(5));
    assert_eq!(loads(scene.ask(short), || scene.source.answer(2)).await.unwrap(), 2);
}

async fn a_put_ends_the_back_off(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(15));
    loads(scene.ask(stale_on_error().retry_after(seconds(60))), || scene.source.fail()).await.unwrap();
    scene.view.put("k", 7, with_ttl()).await.unwrap();
    assert_eq!(ready(scene.ask(stale_on_error())).unwrap(), 7);
    scene.clock.advance(TTL);
    assert_eq!(loads(scene.ask(stale_on_error()), || scene.source.answer(8)).await.unwrap(), 8);
}

async fn a_successful_load_ends_the_back_off(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(15));
    loads(scene.ask(stale_on_error().retry_after(seconds(60))), || scene.source.fail()).await.unwrap();
    loads(scene.load(), || scene.source.answer(2)).await.unwrap();
    scene.clock.advance(TTL);
    assert_eq!(loads(scene.ask(stale_on_error()), || scene.source.answer(3)).await.unwrap(), 3);
}

async fn each_waiter_uses_its_own_window(eviction: Eviction) {
    for leader_forgives in [false, true] {
        let scene = Scene::new(eviction).await;
        scene.clock.advance(seconds(15));
        let refresh = if leader_forgives { stale_on_error() } else { RefreshOptions::new() };
        let mut leader = pin!(scene.ask(refresh));
        assert!(poll!(leader.as_mut()).is_pending());
        let forgive = join_all((0..5).map(|_| scene.ask(stale_on_error())));
        let strict = join_all((0..5).map(|_| scene.load()));
        let mut waiters = pin!(join(forgive, strict));
        assert!(poll!(waiters.as_mut()).is_pending());
        scene.source.fail();
        let leader = leader.await;
        let (forgive, strict) = waiters.await;
        assert_eq!(leader.ok(), leader_forgives.then_some(1));
        assert!(forgive.into_iter().all(|result| result.unwrap() == 1));
        assert!(strict.into_iter().all(|result| result.unwrap_err().kind() == ErrorKind::Load));
        let stats = scene.stats();
        assert_eq!((scene.source.runs(), stats.joins, stats.load_failures), (1, 10, 1));
        assert_eq!(stats.stale_on_error_served, 5 + u64::from(leader_forgives));
    }
}

async fn after_a_load_timeout_the_stale_value_is_returned(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(15));
    let limited = stale_on_error().load_timeout(seconds(2));
    assert_eq!(loads(scene.ask(limited), || scene.clock.advance(seconds(2))).await.unwrap(), 1);
    assert_eq!(ready(scene.ask(limited)).unwrap(), 1, "there is a back-off");
    let stats = scene.stats();
    assert_eq!((stats.load_timeouts, stats.stale_on_error_served, scene.source.runs()), (1, 2, 1));
    assert_eq!((stats.soft_timeouts, scene.source.dropped()), (0, 1));
}

async fn a_panic_of_the_loader_propagates_to_the_caller(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(15));
    let mut call = pin!(std::panic::AssertUnwindSafe(scene.ask(stale_on_error())).catch_unwind());
    assert!(poll!(call.as_mut()).is_pending());
    scene.source.panic();
    call.await.expect_err("the panic must not be replaced by a stale value");
    assert_eq!(scene.stats().stale_on_error_served, 0);
}

async fn expiring_a_key_starts_the_window_for_stale_on_error(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.view.expire_key("k").await.unwrap();
    assert_eq!(loads(scene.ask(stale_on_error()), || scene.source.fail()).await.unwrap(), 1);
    scene.clock.advance(seconds(20));
    loads(scene.ask(stale_on_error()), || scene.source.fail())
        .await
        .expect_err("the window started when the key was expired");
}

async fn a_value_of_another_type_is_not_served_after_a_failed_load(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    scene.cache().put("v:k", "text".to_owned(), plain().ttl(TTL)).await.unwrap();
    scene.clock.advance(seconds(15));
    let error = loads(scene.ask(stale_on_error()), || scene.source.fail()).await.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Load, "{error}");
}

async fn without_a_stale_value_the_caller_gets_the_error(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    for _ in 0..2 {
        let error = loads(scene.ask(stale_on_error()), || scene.source.fail()).await.unwrap_err();
        assert_eq!(error.downcast_ref::<std::io::Error>().unwrap().to_string(), "the source failed");
    }
    assert_eq!((scene.source.runs(), scene.stats().stale_on_error_served), (2, 0));
}
