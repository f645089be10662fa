//! Wait timeouts: a leader that is not polled does not block its waiters forever, and its late result does
//! not replace newer values.

use std::pin::pin;
use std::time::Duration;

use futures_util::future::join_all;
use futures_util::poll;
use hydracache_runtime::{Eviction, RefreshOptions};

use crate::refresh_scene::{ENDINGS, NANO, Scene, just_before, settle};
use crate::support::seconds;

over_all_stores! {
    soak:
    after_the_wait_timeout_a_waiter_loads_itself,
    after_the_wait_timeout_no_waiter_waits_for_another_one,
    later_callers_join_the_second_load,
    the_wait_timeout_defaults_to_the_load_timeout_or_thirty_seconds,
    a_leader_that_completes_in_time_serves_its_waiters,
    the_late_result_of_a_stuck_load_does_not_replace_a_newer_value,
    the_result_of_a_stuck_load_is_stored_if_there_is_no_newer_value,
    the_late_result_of_a_stuck_load_is_discarded_after_an_invalidation,
    without_single_flight_each_caller_runs_its_own_load,
    a_call_with_single_flight_does_not_join_a_load_without_it,
}

fn waits(limit: Duration) -> RefreshOptions {
    RefreshOptions::new().wait_timeout(limit)
}

async fn after_the_wait_timeout_a_waiter_loads_itself(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    let mut stuck = pin!(scene.load());
    assert!(poll!(stuck.as_mut()).is_pending());
    let mut waiter = pin!(scene.ask(waits(seconds(5))));
    assert!(poll!(waiter.as_mut()).is_pending());
    assert_eq!(scene.clock.alarms(), 1, "the waiter has an alarm for its timeout");
    scene.clock.advance(just_before(seconds(5)));
    assert!(poll!(waiter.as_mut()).is_pending());
    assert_eq!(scene.source.runs(), 1);
    scene.clock.advance(NANO);
    assert!(poll!(waiter.as_mut()).is_pending());
    assert_eq!(scene.source.runs(), 2, "the waiter starts a second load");
    scene.source.answer_last(2);
    assert_eq!(waiter.await.unwrap(), 2);
    let stats = scene.stats();
    assert_eq!((stats.wait_timeouts, stats.loads, stats.misses, stats.joins), (1, 2, 1, 1));
    assert_eq!((stats.load_timeouts, stats.requests()), (0, 2));
    assert_eq!(scene.cached(), Some(2));
}

async fn after_the_wait_timeout_no_waiter_waits_for_another_one(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    let mut stuck = pin!(scene.load());
    assert!(poll!(stuck.as_mut()).is_pending());
    let mut waiters = pin!(join_all((0..10).map(|_| scene.ask(waits(seconds(5))))));
    assert!(poll!(waiters.as_mut()).is_pending());
    scene.clock.advance(seconds(5));
    assert!(poll!(waiters.as_mut()).is_pending());
    settle().await;
    assert!(poll!(waiters.as_mut()).is_pending());
    assert_eq!((scene.source.runs(), scene.stats().wait_timeouts), (11, 10));
}

async fn later_callers_join_the_second_load(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    let mut stuck = pin!(scene.load());
    assert!(poll!(stuck.as_mut()).is_pending());
    let mut overdue = pin!(scene.ask(waits(seconds(5))));
    assert!(poll!(overdue.as_mut()).is_pending());
    scene.clock.advance(seconds(5));
    assert!(poll!(overdue.as_mut()).is_pending());
    let mut later = pin!(scene.load());
    assert!(poll!(later.as_mut()).is_pending());
    assert_eq!(scene.source.runs(), 2);
    scene.source.answer_last(2);
    assert_eq!((overdue.await.unwrap(), later.await.unwrap()), (2, 2));
}

async fn the_wait_timeout_defaults_to_the_load_timeout_or_thirty_seconds(eviction: Eviction) {
    let limited = RefreshOptions::new().load_timeout(seconds(3));
    for (refresh, limit) in [
        (limited, seconds(3)),
        (limited.wait_timeout(seconds(1)), seconds(1)),
        (RefreshOptions::new(), seconds(30)),
    ] {
        let scene = Scene::empty(eviction);
        let mut stuck = pin!(scene.load());
        assert!(poll!(stuck.as_mut()).is_pending());
        let mut waiter = pin!(scene.ask(refresh));
        assert!(poll!(waiter.as_mut()).is_pending());
        scene.clock.advance(just_before(limit));
        assert!(poll!(waiter.as_mut()).is_pending());
        assert_eq!(scene.source.runs(), 1, "before {limit:?}");
        scene.clock.advance(NANO);
        assert!(poll!(waiter.as_mut()).is_pending());
        assert_eq!(scene.source.runs(), 2, "after {limit:?}");
    }
    let scene = Scene::empty(eviction);
    let mut stuck = pin!(scene.load());
    assert!(poll!(stuck.as_mut()).is_pending());
    let mut waiter = pin!(scene.load());
    assert!(poll!(waiter.as_mut()).is_pending());
    scene.clock.advance(seconds(30));
    assert!(poll!(waiter.as_mut()).is_pending());
    assert_eq!(scene.source.runs(), 2, "the default is thirty seconds");
}

async fn a_leader_that_completes_in_time_serves_its_waiters(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    let mut leader = pin!(scene.load());
    assert!(poll!(leader.as_mut()).is_pending());
    let mut waiter = pin!(scene.ask(waits(seconds(5))));
    assert!(poll!(waiter.as_mut()).is_pending());
    scene.clock.advance(seconds(4));
    scene.source.answer(2);
    assert_eq!((leader.await.unwrap(), waiter.await.unwrap()), (2, 2));
    assert_eq!((scene.clock.alarms(), scene.stats().wait_timeouts, scene.source.runs()), (0, 0, 1));
}

/// Starts a load that is stuck, and a second one that returns 2.
async fn complete_a_second_load(scene: &Scene) {
    let mut waiter = pin!(scene.ask(waits(seconds(5))));
    assert!(poll!(waiter.as_mut()).is_pending());
    scene.clock.advance(seconds(5));
    assert!(poll!(waiter.as_mut()).is_pending());
    scene.source.answer_last(2);
    assert_eq!(waiter.await.unwrap(), 2);
}

async fn the_late_result_of_a_stuck_load_does_not_replace_a_newer_value(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    let mut stuck = pin!(scene.load());
    assert!(poll!(stuck.as_mut()).is_pending());
    complete_a_second_load(&scene).await;
    scene.source.answer(1);
    assert_eq!(stuck.await.unwrap(), 1, "the caller of the stuck load gets its value");
    assert_eq!(scene.cached(), Some(2));
    assert_eq!(scene.stats().stale_discards, 1);
}

async fn the_result_of_a_stuck_load_is_stored_if_there_is_no_newer_value(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    let mut stuck = pin!(scene.load());
    assert!(poll!(stuck.as_mut()).is_pending());
    let mut waiter = pin!(scene.ask(waits(seconds(5))));
    assert!(poll!(waiter.as_mut()).is_pending());
    scene.clock.advance(seconds(5));
    assert!(poll!(waiter.as_mut()).is_pending());
    scene.source.answer(1);
    assert_eq!(stuck.await.unwrap(), 1);
    assert_eq!(scene.cached(), Some(1), "no newer value was stored yet");
    scene.source.answer(2);
    assert_eq!(waiter.await.unwrap(), 2);
    assert_eq!(scene.cached(), Some(2), "the later read replaces the earlier one");
}

async fn the_late_result_of_a_stuck_load_is_discarded_after_an_invalidation(eviction: Eviction) {
    for (name, end) in ENDINGS {
        for before in [true, false] {
            let scene = Scene::empty(eviction);
            let mut stuck = pin!(scene.load());
            assert!(poll!(stuck.as_mut()).is_pending());
            if before {
                end(&scene.view);
                scene.view.remove("k").await.unwrap();
                let mut fresh = pin!(scene.load());
                assert!(poll!(fresh.as_mut()).is_pending());
                scene.source.answer_last(2);
                assert_eq!(fresh.await.unwrap(), 2, "after `{name}`");
            } else {
                complete_a_second_load(&scene).await;
                end(&scene.view);
            }
            let expected = scene.cached();
            scene.source.answer(1);
            assert_eq!(stuck.await.unwrap(), 1);
            assert_eq!(scene.cached(), expected, "after `{name}`");
        }
    }
}

async fn without_single_flight_each_caller_runs_its_own_load(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    let alone = RefreshOptions::new().single_flight(false);
    let mut calls = pin!(join_all((0..3).map(|_| scene.ask(alone))));
    assert!(poll!(calls.as_mut()).is_pending());
    assert_eq!(scene.source.runs(), 3);
    for value in 1..=3 {
        scene.source.answer(value);
    }
    let values: Vec<u32> = calls.await.into_iter().map(Result::unwrap).collect();
    assert_eq!(values, [1, 2, 3]);
    let stats = scene.stats();
    assert_eq!((stats.loads, stats.misses, stats.joins), (3, 3, 0));
    assert_eq!(scene.cached(), Some(3), "the value that was read last stays");
    assert_eq!(crate::support::ready(scene.ask(alone)).unwrap(), 3, "a cached value is still used");
}

async fn a_call_with_single_flight_does_not_join_a_load_without_it(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    let mut leader = pin!(scene.load());
    assert!(poll!(leader.as_mut()).is_pending());
    let mut alone = pin!(scene.ask(RefreshOptions::new().single_flight(false)));
    assert!(poll!(alone.as_mut()).is_pending());
    assert_eq!(scene.source.runs(), 2, "the second caller does not wait for the first");
    let mut waiter = pin!(scene.load());
    assert!(poll!(waiter.as_mut()).is_pending());
    assert_eq!(scene.source.runs(), 2, "the third caller joins the second load");
    scene.source.answer(1);
    assert_eq!((leader.await.unwrap(), waiter.await.unwrap()), (1, 1));
    scene.source.answer(2);
    assert_eq!(alone.await.unwrap(), 2);
}
