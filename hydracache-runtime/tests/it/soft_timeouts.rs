//! Soft timeouts: if a load takes too long, the stale value is returned and the load continues.

use std::pin::pin;
use std::task::Poll;

use futures_util::future::join_all;
use futures_util::poll;
use hydracache_runtime::{ErrorKind, Eviction, RefreshOptions};

use crate::refresh_scene::{NANO, Scene, just_before, settle, stale_on_error};
use crate::stats::assert_counted;
use crate::support::{ready, seconds};

over_all_stores! {
    soak:
    a_slow_load_returns_the_stale_value_and_continues,
    a_load_that_ends_before_the_soft_timeout_returns_its_value,
    a_load_that_continues_in_the_background_is_not_started_again,
    each_waiter_has_its_own_soft_timeout,
    a_waiter_without_a_soft_timeout_keeps_waiting,
    without_a_stale_value_the_soft_timeout_has_no_effect,
    a_value_whose_window_has_ended_is_not_served_at_the_soft_timeout,
    a_load_that_continues_in_the_background_keeps_its_load_timeout,
    a_load_that_continues_in_the_background_is_discarded_after_an_invalidation,
    a_load_that_fails_in_the_background_keeps_the_stale_value,
    a_hit_sets_no_alarm_for_a_soft_timeout,
}

fn with_soft_timeout() -> RefreshOptions {
    stale_on_error().soft_timeout(seconds(1))
}

async fn a_slow_load_returns_the_stale_value_and_continues(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(15));
    let mut call = pin!(scene.ask(with_soft_timeout()));
    assert!(poll!(call.as_mut()).is_pending());
    scene.clock.advance(just_before(seconds(1)));
    settle().await;
    assert!(poll!(call.as_mut()).is_pending());
    scene.clock.advance(NANO);
    assert_eq!(call.await.unwrap(), 1);
    settle().await;
    assert_eq!(scene.source.dropped(), 0, "the load must continue");
    scene.source.answer(2);
    settle().await;
    assert_eq!(scene.cached(), Some(2));
    let stats = scene.stats();
    assert_eq!((stats.misses, stats.loads, stats.stale_served), (2, 2, 0));
    assert_eq!((stats.soft_timeouts, stats.stale_on_error_served, stats.load_timeouts), (1, 1, 0));
    assert_eq!((stats.load_failures, stats.cancelled, stats.requests()), (0, 0, 2));
}

async fn a_load_that_ends_before_the_soft_timeout_returns_its_value(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(15));
    let mut call = pin!(scene.ask(with_soft_timeout()));
    assert!(poll!(call.as_mut()).is_pending());
    scene.clock.advance(just_before(seconds(1)));
    scene.source.answer(2);
    assert_eq!(call.await.unwrap(), 2);
    assert_eq!(scene.clock.alarms(), 0);
    assert_counted(scene.cache(), |stats| {
        stats.misses = 2;
        stats.loads = 2;
    });
}

async fn a_load_that_continues_in_the_background_is_not_started_again(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(15));
    for call in 0..5 {
        let mut ask = pin!(scene.ask(with_soft_timeout()));
        let value = match poll!(ask.as_mut()) {
            Poll::Ready(value) => value,
            Poll::Pending => {
                scene.clock.advance(seconds(1));
                ask.await
            }
        };
        assert_eq!(value.unwrap(), 1);
        settle().await;
        assert_eq!(scene.source.runs(), 1, "all calls share one load, including call {call}");
    }
    scene.source.answer(2);
    settle().await;
    assert_eq!(ready(scene.ask(with_soft_timeout())).unwrap(), 2);
}

async fn each_waiter_has_its_own_soft_timeout(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(15));
    let mut leader = pin!(scene.load());
    assert!(poll!(leader.as_mut()).is_pending());
    let mut waiters = pin!(join_all((0..5).map(|_| scene.ask(with_soft_timeout()))));
    assert!(poll!(waiters.as_mut()).is_pending());
    scene.clock.advance(seconds(1));
    for waiter in waiters.await {
        assert_eq!(waiter.unwrap(), 1);
    }
    let stats = scene.stats();
    assert_eq!((stats.soft_timeouts, stats.stale_on_error_served, stats.joins), (5, 5, 5));
    assert!(poll!(leader.as_mut()).is_pending(), "the leader continues with its load");
    scene.source.answer(2);
    assert_eq!((leader.await.unwrap(), scene.source.runs()), (2, 1));
}

async fn a_waiter_without_a_soft_timeout_keeps_waiting(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(15));
    let mut leader = pin!(scene.ask(with_soft_timeout()));
    assert!(poll!(leader.as_mut()).is_pending());
    let mut patient = pin!(scene.ask(stale_on_error()));
    let mut strict = pin!(scene.load());
    assert!(poll!(patient.as_mut()).is_pending() && poll!(strict.as_mut()).is_pending());
    scene.clock.advance(seconds(1));
    assert_eq!(leader.await.unwrap(), 1);
    settle().await;
    assert!(poll!(patient.as_mut()).is_pending() && poll!(strict.as_mut()).is_pending());
    scene.source.answer(2);
    assert_eq!((patient.await.unwrap(), strict.await.unwrap()), (2, 2));
    assert_eq!(scene.source.runs(), 1);
}

async fn without_a_stale_value_the_soft_timeout_has_no_effect(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    let mut call = pin!(scene.ask(with_soft_timeout()));
    assert!(poll!(call.as_mut()).is_pending());
    scene.clock.advance(seconds(100));
    settle().await;
    assert!(poll!(call.as_mut()).is_pending());
    scene.source.answer(2);
    assert_eq!(call.await.unwrap(), 2);
    assert_eq!((scene.stats().soft_timeouts, scene.stats().stale_on_error_served), (0, 0));
}

async fn a_value_whose_window_has_ended_is_not_served_at_the_soft_timeout(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(29));
    let mut call = pin!(scene.ask(with_soft_timeout()));
    assert!(poll!(call.as_mut()).is_pending());
    scene.clock.advance(seconds(1));
    settle().await;
    assert!(poll!(call.as_mut()).is_pending(), "the window has just ended");
    scene.source.answer(2);
    assert_eq!(call.await.unwrap(), 2);
    assert_eq!(scene.stats().soft_timeouts, 0);
}

async fn a_load_that_continues_in_the_background_keeps_its_load_timeout(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(15));
    let refresh = with_soft_timeout().load_timeout(seconds(3));
    let mut leader = pin!(scene.ask(refresh));
    assert!(poll!(leader.as_mut()).is_pending());
    scene.clock.advance(seconds(1));
    assert_eq!(leader.await.unwrap(), 1);
    settle().await;
    let mut strict = pin!(scene.load());
    assert!(poll!(strict.as_mut()).is_pending());
    scene.clock.advance(just_before(seconds(2)));
    settle().await;
    assert_eq!(scene.source.dropped(), 0);
    scene.clock.advance(NANO);
    settle().await;
    assert_eq!((scene.source.dropped(), scene.stats().load_timeouts), (1, 1));
    assert_eq!(ready(strict).unwrap_err().kind(), ErrorKind::LoadTimeout);
    scene.source.forget();
    assert_eq!(ready(scene.ask(refresh)).unwrap(), 1, "there is a back-off after the failure");
    assert_eq!(scene.source.runs(), 1);
}

async fn a_load_that_continues_in_the_background_is_discarded_after_an_invalidation(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(15));
    let mut call = pin!(scene.ask(with_soft_timeout()));
    assert!(poll!(call.as_mut()).is_pending());
    scene.clock.advance(seconds(1));
    assert_eq!(call.await.unwrap(), 1);
    settle().await;
    scene.view.invalidate_tag("t").await.unwrap();
    scene.source.answer(2);
    settle().await;
    assert_eq!((scene.cached(), scene.stats().stale_discards), (None, 1));
}

async fn a_load_that_fails_in_the_background_keeps_the_stale_value(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(15));
    let mut call = pin!(scene.ask(with_soft_timeout()));
    assert!(poll!(call.as_mut()).is_pending());
    scene.clock.advance(seconds(1));
    assert_eq!(call.await.unwrap(), 1);
    settle().await;
    scene.clock.advance(seconds(2));
    scene.source.fail();
    settle().await;
    assert_eq!(ready(scene.ask(with_soft_timeout())).unwrap(), 1, "the back-off starts with the failure");
    assert_eq!((scene.source.runs(), scene.stats().load_failures), (1, 1));
    scene.clock.advance(seconds(1));
    let mut call = pin!(scene.ask(with_soft_timeout()));
    assert!(poll!(call.as_mut()).is_pending(), "the back-off has ended");
    scene.source.answer(2);
    assert_eq!(call.await.unwrap(), 2);
}

async fn a_hit_sets_no_alarm_for_a_soft_timeout(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    assert_eq!(ready(scene.ask(with_soft_timeout())).unwrap(), 1);
    assert_eq!((scene.source.runs(), scene.clock.alarms()), (0, 0));
}
