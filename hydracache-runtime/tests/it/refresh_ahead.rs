//! Refresh-ahead: a value that is in use is loaded again before it expires, without waiting callers.

use std::panic::AssertUnwindSafe;
use std::pin::pin;

use futures_util::future::join_all;
use futures_util::{FutureExt, poll};
use hydracache_runtime::{Eviction, RefreshOptions};

use crate::refresh_scene::{NANO, Scene, just_before, settle, with_ttl};
use crate::stats::assert_counted;
use crate::support::{EVICTIONS, plain, ready, seconds};

over_all_stores! {
    soak:
    a_read_in_the_window_is_a_hit_and_starts_a_background_load,
    a_value_that_is_in_use_never_expires,
    the_ttl_of_a_refreshed_value_starts_with_its_load,
    an_unused_value_is_not_refreshed,
    concurrent_hits_in_the_window_start_one_refresh,
    a_running_refresh_is_not_started_again,
    a_value_stored_by_put_can_be_refreshed_ahead,
    a_call_without_refresh_ahead_does_not_refresh,
    a_call_after_the_expiry_joins_the_running_refresh,
    refresh_ahead_does_not_serve_expired_values,
    there_is_a_back_off_after_a_failed_refresh,
    there_is_a_back_off_after_a_panicking_refresh,
    there_is_a_back_off_after_a_refresh_that_panics_at_its_start,
    a_refresh_has_a_load_timeout_and_a_back_off,
    a_successful_refresh_ends_the_back_off,
    a_value_without_a_ttl_is_not_refreshed,
}

fn ahead() -> RefreshOptions {
    RefreshOptions::new().refresh_ahead(seconds(3))
}

async fn a_read_in_the_window_is_a_hit_and_starts_a_background_load(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(just_before(seconds(7)));
    assert_eq!(ready(scene.ask(ahead())).unwrap(), 1);
    settle().await;
    assert_eq!(scene.source.runs(), 0, "one nanosecond before the window");
    scene.clock.advance(NANO);
    assert_eq!(ready(scene.ask(ahead())).unwrap(), 1, "the caller does not wait for the refresh");
    settle().await;
    assert_eq!(scene.source.runs(), 1, "the window has started");
    scene.source.answer(2);
    settle().await;
    assert_eq!(scene.cached(), Some(2));
    assert_eq!(ready(scene.ask(ahead())).unwrap(), 2);
    assert_counted(scene.cache(), |stats| {
        stats.misses = 1;
        stats.hits = 3;
        stats.loads = 2;
        stats.refreshes = 1;
    });
}

async fn a_value_that_is_in_use_never_expires(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    for second in 1..=100_u32 {
        scene.clock.advance(seconds(1));
        let load = || async move { Ok::<_, std::io::Error>(second) };
        let value = ready(scene.view.get_or_load_with_refresh("k", with_ttl(), ahead(), load)).unwrap();
        assert!(value + 10 > second, "at second {second} the value of second {value} is too old");
        settle().await;
    }
    let stats = scene.stats();
    assert_eq!((stats.misses, stats.hits), (1, 100), "only the first call waits for a load");
    assert_eq!(stats.refreshes, 14, "one refresh every seven seconds");
}

async fn the_ttl_of_a_refreshed_value_starts_with_its_load(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(7));
    ready(scene.ask(ahead())).unwrap();
    settle().await;
    scene.clock.advance(seconds(2));
    scene.source.answer(2);
    settle().await;
    scene.clock.advance(just_before(seconds(8)));
    assert_eq!(scene.cached(), Some(2), "the source was read at second 7");
    scene.clock.advance(NANO);
    assert_eq!(scene.cached(), None);
}

async fn an_unused_value_is_not_refreshed(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    ready(scene.ask(ahead())).unwrap();
    for _ in 0..100 {
        scene.clock.advance(seconds(1));
        settle().await;
    }
    assert_eq!((scene.source.runs(), scene.stats().refreshes), (0, 0));
    assert_eq!(scene.clock.alarms(), 0, "there is no alarm");
}

async fn concurrent_hits_in_the_window_start_one_refresh(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(8));
    let values = ready(join_all((0..100).map(|_| scene.ask(ahead()))));
    assert!(values.into_iter().all(|value| value.unwrap() == 1));
    settle().await;
    assert_eq!(scene.source.runs(), 1);
    assert_eq!((scene.stats().refreshes, scene.stats().hits), (1, 100));
}

async fn a_running_refresh_is_not_started_again(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(7));
    for _ in 0..3 {
        assert_eq!(ready(scene.ask(ahead())).unwrap(), 1);
        settle().await;
        scene.clock.advance(just_before(seconds(1)));
    }
    assert_eq!((scene.source.runs(), scene.stats().refreshes), (1, 1));
}

async fn a_value_stored_by_put_can_be_refreshed_ahead(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    scene.view.put("k", 5, plain().ttl(seconds(60))).await.unwrap();
    scene.clock.advance(seconds(56));
    assert_eq!(ready(scene.ask(ahead())).unwrap(), 5);
    settle().await;
    assert_eq!(scene.source.runs(), 0, "the window depends on the TTL of the entry, not on that of the call");
    scene.clock.advance(seconds(1));
    assert_eq!(ready(scene.ask(ahead())).unwrap(), 5);
    settle().await;
    scene.source.answer(6);
    settle().await;
    assert_eq!(scene.cached(), Some(6));
}

async fn a_call_without_refresh_ahead_does_not_refresh(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    ready(scene.ask(ahead())).unwrap();
    scene.clock.advance(seconds(9));
    assert_eq!(ready(scene.load()).unwrap(), 1);
    assert_eq!(ready(scene.ask(RefreshOptions::new())).unwrap(), 1);
    assert_eq!(scene.view.get("k").await.unwrap(), Some(1));
    settle().await;
    assert_eq!(scene.source.runs(), 0);
}

async fn a_call_after_the_expiry_joins_the_running_refresh(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(9));
    ready(scene.ask(ahead())).unwrap();
    settle().await;
    scene.clock.advance(seconds(1));
    let mut late = pin!(scene.load());
    assert!(poll!(late.as_mut()).is_pending());
    scene.source.answer(2);
    assert_eq!(late.await.unwrap(), 2);
    assert_eq!(scene.source.runs(), 1, "refreshes and calls share their loads");
    assert_eq!(scene.stats().joins, 1);
}

async fn refresh_ahead_does_not_serve_expired_values(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(10));
    let mut call = pin!(scene.ask(ahead()));
    assert!(poll!(call.as_mut()).is_pending());
    scene.source.answer(2);
    assert_eq!(call.await.unwrap(), 2);
    assert_eq!((scene.stats().refreshes, scene.stats().misses), (0, 2));
}

/// Checks that no refresh starts for the duration of `pause`, and that one starts afterwards.
async fn assert_pause(scene: &Scene, refresh: RefreshOptions, pause: std::time::Duration) {
    let runs = scene.source.runs();
    for step in [std::time::Duration::ZERO, just_before(pause)] {
        scene.clock.advance(step);
        assert_eq!(ready(scene.ask(refresh)).unwrap(), 1);
        settle().await;
        assert_eq!(scene.source.runs(), runs, "no refresh within the back-off of {pause:?}");
    }
    scene.clock.advance(NANO);
    assert_eq!(ready(scene.ask(refresh)).unwrap(), 1);
    settle().await;
    assert_eq!(scene.source.runs(), runs + 1, "a refresh after the back-off of {pause:?}");
}

async fn there_is_a_back_off_after_a_failed_refresh(eviction: Eviction) {
    let configured = std::time::Duration::from_millis(1500);
    for (refresh, pause) in [(ahead(), seconds(1)), (ahead().retry_after(configured), configured)] {
        let scene = Scene::new(eviction).await;
        scene.clock.advance(seconds(7));
        ready(scene.ask(refresh)).unwrap();
        settle().await;
        scene.source.fail();
        settle().await;
        assert_pause(&scene, refresh, pause).await;
        let stats = scene.stats();
        assert_eq!((stats.refreshes, stats.load_failures, stats.misses), (2, 1, 1));
        assert_eq!(stats.stale_on_error_served, 0, "the value is still fresh");
    }
}

async fn there_is_a_back_off_after_a_panicking_refresh(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(7));
    ready(scene.ask(ahead())).unwrap();
    settle().await;
    scene.source.panic();
    settle().await;
    assert_pause(&scene, ahead(), seconds(1)).await;
}

/// A loader that panics before it returns its future panics in the calling task.
async fn there_is_a_back_off_after_a_refresh_that_panics_at_its_start(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(7));
    let doomed = || -> std::future::Ready<std::io::Result<u32>> { panic!("this loader panics for the test") };
    let call = scene.view.get_or_load_with_refresh("k", with_ttl(), ahead(), doomed);
    drop(AssertUnwindSafe(call).catch_unwind().await);
    settle().await;
    assert_eq!(scene.stats().refreshes, 1);
    assert_pause(&scene, ahead(), seconds(1)).await;
}

async fn a_refresh_has_a_load_timeout_and_a_back_off(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    let refresh = ahead().load_timeout(seconds(1));
    scene.clock.advance(seconds(7));
    ready(scene.ask(refresh)).unwrap();
    settle().await;
    scene.clock.advance(seconds(1));
    settle().await;
    assert_eq!((scene.source.dropped(), scene.stats().load_timeouts), (1, 1));
    assert_pause(&scene, refresh, seconds(1)).await;
}

async fn a_successful_refresh_ends_the_back_off(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(7));
    ready(scene.ask(ahead())).unwrap();
    settle().await;
    scene.source.fail();
    settle().await;
    scene.clock.advance(seconds(1));
    ready(scene.ask(ahead())).unwrap();
    settle().await;
    scene.source.answer(2);
    settle().await;
    scene.clock.advance(seconds(7));
    assert_eq!(ready(scene.ask(ahead())).unwrap(), 2);
    settle().await;
    assert_eq!(scene.source.runs(), 3, "the new value has its own window");
}

async fn a_value_without_a_ttl_is_not_refreshed(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    scene.view.put("k", 5, plain().no_ttl()).await.unwrap();
    scene.clock.advance(seconds(1_000_000));
    assert_eq!(ready(scene.ask(ahead())).unwrap(), 5);
    settle().await;
    assert_eq!(scene.source.runs(), 0);
}

#[test]
fn without_an_async_runtime_there_is_no_refresh_ahead() {
    for eviction in EVICTIONS {
        let scene = ready(Scene::new(eviction));
        scene.clock.advance(seconds(8));
        assert_eq!(ready(scene.ask(ahead())).unwrap(), 1);
        assert_eq!((scene.source.runs(), scene.stats().refreshes), (0, 0), "{eviction:?}");
    }
}
