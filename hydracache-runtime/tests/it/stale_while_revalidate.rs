//! Stale-while-revalidate: the stale value is returned at once, and one background load replaces it.

use std::pin::pin;
use std::time::Duration;

use futures_util::future::join_all;
use futures_util::poll;
use hydracache_runtime::{ErrorKind, Eviction, RefreshOptions};

use crate::refresh_scene::{NANO, Scene, TTL, just_before, revalidating, settle, with_ttl};
use crate::stats::assert_counted;
use crate::support::{plain, ready, seconds};

over_all_stores! {
    soak:
    a_stale_value_is_returned_and_refreshed_in_the_background,
    the_window_for_stale_while_revalidate_starts_at_the_expiry,
    concurrent_calls_in_the_window_start_one_refresh,
    #[cfg(feature = "sharing")]
    reads_and_calls_without_a_window_never_return_a_stale_value,
    reading_a_stale_value_does_not_remove_it,
    the_sweeper_keeps_stale_values_that_a_call_may_use,
    after_the_window_the_sweeper_removes_the_value,
    a_value_stored_by_put_can_be_served_stale,
    expiring_a_key_starts_the_window_for_stale_while_revalidate,
    expiring_a_stale_key_does_not_restart_the_window,
    during_the_back_off_after_a_failed_refresh_the_stale_value_is_served,
    there_is_a_back_off_after_a_panicking_revalidation,
    after_the_window_a_failed_load_is_an_error,
    the_refreshed_value_is_fresh_and_has_the_tags_of_the_call,
    stale_while_revalidate_and_stale_on_error_work_together,
    a_fresh_value_is_not_revalidated,
}

async fn a_stale_value_is_returned_and_refreshed_in_the_background(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(15));
    assert_eq!(ready(scene.ask(revalidating())).unwrap(), 1, "the caller does not wait");
    settle().await;
    assert_eq!(scene.source.runs(), 1);
    scene.source.answer(2);
    settle().await;
    assert_eq!(ready(scene.ask(revalidating())).unwrap(), 2);
    assert_counted(scene.cache(), |stats| {
        stats.misses = 1;
        stats.stale_served = 1;
        stats.hits = 1;
        stats.loads = 2;
        stats.refreshes = 1;
    });
    assert_eq!(scene.stats().requests(), 3);
}

async fn the_window_for_stale_while_revalidate_starts_at_the_expiry(eviction: Eviction) {
    for (age, stale) in
        [(just_before(TTL), false), (TTL, true), (just_before(seconds(30)), true), (seconds(30), false)]
    {
        let scene = Scene::new(eviction).await;
        scene.clock.advance(age);
        let mut call = pin!(scene.ask(revalidating()));
        let waits = poll!(call.as_mut()).is_pending();
        assert_eq!(waits, age == seconds(30), "at an age of {age:?}");
        assert_eq!(scene.stats().stale_served, u64::from(stale), "at an age of {age:?}");
        if waits {
            scene.source.answer(2);
            assert_eq!(call.await.unwrap(), 2);
        }
    }
}

async fn concurrent_calls_in_the_window_start_one_refresh(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(11));
    for round in 1..=2 {
        let values = ready(join_all((0..50).map(|_| scene.ask(revalidating()))));
        assert!(values.into_iter().all(|value| value.unwrap() == 1));
        settle().await;
        assert_eq!(scene.source.runs(), 1, "in round {round}");
    }
    let stats = scene.stats();
    assert_eq!((stats.refreshes, stats.stale_served, stats.requests()), (1, 100, 101));
}

#[cfg(feature = "sharing")]
async fn reads_and_calls_without_a_window_never_return_a_stale_value(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    ready(scene.ask(revalidating())).unwrap();
    scene.clock.advance(TTL);
    let (view, cache) = (&scene.view, scene.cache());
    assert_eq!(view.get("k").await.unwrap(), None);
    assert_eq!(view.get_arc("k").await.unwrap(), None);
    assert_eq!(view.fetch("k").await.unwrap(), None);
    assert_eq!(view.peek("k").unwrap(), None);
    assert_eq!(view.get_encoded("k").await.unwrap(), None);
    assert!(!view.contains_key("k").await);
    assert!(view.get_many(["k"]).await.unwrap().is_empty());
    assert_eq!(cache.get::<u32>("v:k").await.unwrap(), None);
    assert!(!cache.contains_key("v:k").await);
    assert!(!view.expire_key("k").await.unwrap(), "the entry has expired");
    let bulk = view.get_many_or_load(["k"], with_ttl(), async |_| Ok::<_, std::io::Error>([("k", 2)]));
    assert_eq!(bulk.await.unwrap()["k"], 2);
    scene.clock.advance(TTL);
    let mut call = pin!(scene.load());
    assert!(poll!(call.as_mut()).is_pending(), "a call without a window loads");
    scene.source.answer(3);
    assert_eq!(call.await.unwrap(), 3);
    assert_eq!(scene.stats().stale_served, 0);
}

async fn reading_a_stale_value_does_not_remove_it(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(12));
    assert_eq!(scene.view.get("k").await.unwrap(), None);
    assert_eq!(scene.cached(), None);
    assert!(scene.view.get_many(["k"]).await.unwrap().is_empty());
    assert!(!scene.view.contains_key("k").await);
    assert_eq!(ready(scene.ask(revalidating())).unwrap(), 1);
}

/// A call may receive the same stale value again until its window closes, no matter how the value was stored.
async fn the_sweeper_keeps_stale_values_that_a_call_may_use(eviction: Eviction) {
    for way in ["load with a window", "load", "put", "fill"] {
        let scene = Scene::empty(eviction);
        let one = || async { Ok::<_, std::io::Error>(1) };
        match way {
            "load with a window" => {
                _ = scene.view.get_or_load_with_refresh("k", with_ttl(), revalidating(), one).await.unwrap();
            }
            "load" => _ = scene.view.get_or_load("k", with_ttl(), one).await.unwrap(),
            "put" => scene.view.put("k", 1, with_ttl()).await.unwrap(),
            _ => assert!(scene.view.fill(&scene.view.fill_token("k").unwrap(), 1, with_ttl()).unwrap()),
        }
        assert_eq!(ready(scene.ask(revalidating())).unwrap(), 1);
        scene.clock.advance(just_before(seconds(30)));
        scene.cache().sweep();
        let mut call = pin!(scene.ask(revalidating()));
        assert!(poll!(call.as_mut()).is_ready(), "the value was removed by the sweeper after: {way}");
    }
}

async fn after_the_window_the_sweeper_removes_the_value(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    let one = || async { Ok::<_, std::io::Error>(1) };
    scene.view.get_or_load_with_refresh("k", with_ttl(), revalidating(), one).await.unwrap();
    for (step, expected) in
        [(just_before(TTL), (1, 0)), (NANO, (0, 1)), (just_before(seconds(20)), (0, 1)), (NANO, (0, 0))]
    {
        scene.clock.advance(step);
        scene.cache().sweep();
        let diagnostics = scene.cache().diagnostics().await;
        assert_eq!((diagnostics.live_entries, diagnostics.stale_entries), expected);
        assert_eq!(diagnostics.dead_entries, 0);
    }
}

async fn a_value_stored_by_put_can_be_served_stale(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    scene.view.put("k", 5, plain().ttl(seconds(1))).await.unwrap();
    assert_eq!(ready(scene.ask(revalidating())).unwrap(), 5);
    scene.clock.advance(just_before(seconds(21)));
    assert_eq!(ready(scene.ask(revalidating())).unwrap(), 5);
    settle().await;
    scene.source.answer(6);
    settle().await;
    assert_eq!(scene.cached(), Some(6));
}

async fn expiring_a_key_starts_the_window_for_stale_while_revalidate(eviction: Eviction) {
    for age in [0, 5] {
        let scene = Scene::new(eviction).await;
        scene.clock.advance(seconds(age));
        assert!(scene.view.expire_key("k").await.unwrap());
        assert_eq!(scene.cached(), None);
        scene.clock.advance(just_before(seconds(20)));
        assert_eq!(ready(scene.ask(revalidating())).unwrap(), 1, "expired after {age}");
        settle().await;
        scene.source.fail();
        settle().await;
        scene.clock.advance(seconds(2));
        let mut call = pin!(scene.ask(revalidating()));
        assert!(poll!(call.as_mut()).is_pending(), "the window has ended");
    }
}

async fn expiring_a_stale_key_does_not_restart_the_window(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(25));
    assert!(!scene.view.expire_key("k").await.unwrap());
    scene.clock.advance(seconds(5));
    let mut call = pin!(scene.ask(revalidating()));
    assert!(poll!(call.as_mut()).is_pending(), "the value expired at second 10");
}

async fn during_the_back_off_after_a_failed_refresh_the_stale_value_is_served(eviction: Eviction) {
    let configured = Duration::from_millis(2500);
    for (refresh, pause) in
        [(revalidating(), seconds(1)), (revalidating().retry_after(configured), configured)]
    {
        let scene = Scene::new(eviction).await;
        scene.clock.advance(seconds(11));
        ready(scene.ask(refresh)).unwrap();
        settle().await;
        scene.source.fail();
        settle().await;
        for (step, runs) in [(Duration::ZERO, 1), (just_before(pause), 1), (NANO, 2)] {
            scene.clock.advance(step);
            assert_eq!(ready(scene.ask(refresh)).unwrap(), 1, "the failure does not affect the caller");
            settle().await;
            assert_eq!(scene.source.runs(), runs, "{step:?} later");
        }
        let stats = scene.stats();
        assert_eq!((stats.load_failures, stats.refreshes, stats.stale_served), (1, 2, 4));
    }
}

async fn there_is_a_back_off_after_a_panicking_revalidation(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(11));
    ready(scene.ask(revalidating())).unwrap();
    settle().await;
    scene.source.panic();
    settle().await;
    for (step, runs) in [(Duration::ZERO, 1), (just_before(seconds(1)), 1), (NANO, 2)] {
        scene.clock.advance(step);
        assert_eq!(ready(scene.ask(revalidating())).unwrap(), 1);
        settle().await;
        assert_eq!(scene.source.runs(), runs, "{step:?} later");
    }
}

async fn after_the_window_a_failed_load_is_an_error(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(30));
    let mut call = pin!(scene.ask(revalidating()));
    assert!(poll!(call.as_mut()).is_pending());
    scene.source.fail();
    assert_eq!(call.await.unwrap_err().kind(), ErrorKind::Load);
    assert_eq!(scene.stats().stale_on_error_served, 0);
}

async fn the_refreshed_value_is_fresh_and_has_the_tags_of_the_call(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(15));
    ready(scene.ask(revalidating())).unwrap();
    settle().await;
    scene.source.answer(2);
    settle().await;
    scene.clock.advance(just_before(TTL));
    assert_eq!(scene.cached(), Some(2));
    scene.view.invalidate_tag("t").await.unwrap();
    assert_eq!(scene.cached(), None, "the value has the tags of the call");
}

async fn stale_while_revalidate_and_stale_on_error_work_together(eviction: Eviction) {
    let refresh = RefreshOptions::new().refresh_ahead(seconds(2)).stale_while_revalidate(seconds(5));
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(8));
    assert_eq!(ready(scene.ask(refresh)).unwrap(), 1);
    settle().await;
    assert_eq!((scene.stats().hits, scene.stats().stale_served, scene.source.runs()), (1, 0, 1));
    scene.clock.advance(seconds(3));
    assert_eq!(ready(scene.ask(refresh)).unwrap(), 1, "the same refresh is running");
    settle().await;
    assert_eq!((scene.stats().hits, scene.stats().stale_served, scene.source.runs()), (1, 1, 1));
}

async fn a_fresh_value_is_not_revalidated(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(just_before(TTL));
    assert_eq!(ready(scene.ask(revalidating())).unwrap(), 1);
    settle().await;
    assert_eq!((scene.source.runs(), scene.stats().hits), (0, 1));
}
