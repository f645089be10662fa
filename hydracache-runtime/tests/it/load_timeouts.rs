//! Load timeouts: a load that takes too long is cancelled, and all waiting callers get an error.

use std::io;
use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Wake, Waker};
use std::time::Duration;

use futures_util::future::{join_all, pending};
use futures_util::{FutureExt, poll};
use hydracache_runtime::{CacheResult, ErrorKind, Eviction, HydraCache, RefreshOptions};

use crate::refresh_scene::{NANO, Scene, just_before, settle, with_ttl};
use crate::stats::assert_counted;
use crate::support::{EVICTIONS, assert_says, plain, ready, seconds};

over_all_stores! {
    soak:
    a_load_is_cancelled_and_dropped_at_its_timeout,
    a_load_that_ends_in_time_is_not_affected,
    all_waiting_callers_get_the_timeout_error,
    callers_that_started_together_get_the_error_in_any_polling_order,
    a_key_can_be_loaded_again_after_a_timeout,
    the_load_timeout_starts_with_the_load_and_not_with_the_wait,
    a_detached_load_keeps_its_timeout,
    a_running_load_keeps_the_timeout_it_started_with,
    a_hit_sets_no_alarm,
    a_load_that_fails_before_the_timeout_returns_its_own_error,
    load_timeouts_work_the_same_in_a_typed_cache,
}

fn limited() -> RefreshOptions {
    RefreshOptions::new().load_timeout(seconds(2))
}

async fn a_load_is_cancelled_and_dropped_at_its_timeout(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    let mut call = pin!(scene.ask(limited()));
    assert!(poll!(call.as_mut()).is_pending());
    assert_eq!(scene.clock.alarms(), 1, "an alarm for the timeout must exist");
    scene.clock.advance(just_before(seconds(2)));
    assert!(poll!(call.as_mut()).is_pending());
    assert_eq!(scene.source.dropped(), 0);
    scene.clock.advance(NANO);
    assert_says(call.await, ErrorKind::LoadTimeout, &["k", "2s"]);
    settle().await;
    assert_eq!(scene.source.dropped(), 1, "the load must be dropped");
    assert_eq!((scene.clock.alarms(), scene.cached()), (0, None));
    assert_counted(scene.cache(), |stats| {
        stats.misses = 1;
        stats.loads = 1;
        stats.load_timeouts = 1;
    });
}

async fn a_load_that_ends_in_time_is_not_affected(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    let mut call = pin!(scene.ask(limited()));
    assert!(poll!(call.as_mut()).is_pending());
    scene.clock.advance(just_before(seconds(2)));
    scene.source.answer(5);
    assert_eq!(call.await.unwrap(), 5);
    assert_eq!(scene.clock.alarms(), 0, "the alarm must be cancelled");
    scene.clock.advance(seconds(1));
    assert_eq!((scene.cached(), scene.stats().load_timeouts), (Some(5), 0));
}

async fn all_waiting_callers_get_the_timeout_error(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    let mut leader = pin!(scene.ask(limited()));
    assert!(poll!(leader.as_mut()).is_pending());
    let mut waiters = pin!(join_all((0..10).map(|_| scene.load())));
    assert!(poll!(waiters.as_mut()).is_pending());
    scene.clock.advance(seconds(2));
    assert_eq!(ready(leader).unwrap_err().kind(), ErrorKind::LoadTimeout);
    for waiter in ready(waiters) {
        assert_eq!(waiter.unwrap_err().kind(), ErrorKind::LoadTimeout);
    }
    let stats = scene.stats();
    assert_eq!(
        (scene.source.runs(), stats.load_timeouts, stats.joins),
        (1, 1, 10),
        "all callers share one load"
    );
}

/// Waiters whose wait timeout equals the load timeout must not start a second load while the first one is
/// failing.
async fn callers_that_started_together_get_the_error_in_any_polling_order(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    let mut leader = pin!(scene.ask(limited()));
    assert!(poll!(leader.as_mut()).is_pending());
    let mut waiters = pin!(join_all((0..5).map(|_| scene.ask(limited()))));
    assert!(poll!(waiters.as_mut()).is_pending());
    scene.clock.advance(seconds(2));
    // The executor may poll the waiters before the leader.
    assert!(poll!(waiters.as_mut()).is_pending());
    assert_eq!(ready(leader).unwrap_err().kind(), ErrorKind::LoadTimeout);
    assert_eq!(scene.source.runs(), 1, "a second load would take as long as the timeout again");
    for waiter in ready(waiters) {
        assert_eq!(waiter.unwrap_err().kind(), ErrorKind::LoadTimeout);
    }
}

async fn a_key_can_be_loaded_again_after_a_timeout(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    let mut call = pin!(scene.ask(limited()));
    assert!(poll!(call.as_mut()).is_pending());
    scene.clock.advance(seconds(2));
    call.await.unwrap_err();
    scene.source.forget();
    let mut next = pin!(scene.ask(limited()));
    assert!(poll!(next.as_mut()).is_pending());
    scene.source.answer(2);
    assert_eq!(next.await.unwrap(), 2);
}

async fn the_load_timeout_starts_with_the_load_and_not_with_the_wait(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    let mut leader = pin!(scene.ask(limited()));
    assert!(poll!(leader.as_mut()).is_pending());
    scene.clock.advance(seconds(1));
    let mut waiter = pin!(scene.ask(limited()));
    assert!(poll!(waiter.as_mut()).is_pending());
    scene.clock.advance(seconds(1));
    ready(leader).unwrap_err();
    assert_eq!(
        ready(waiter).unwrap_err().kind(),
        ErrorKind::LoadTimeout,
        "the waiter shares the load and its timeout"
    );
}

async fn a_detached_load_keeps_its_timeout(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    let mut leader = Box::pin(scene.ask_adopting(limited()));
    assert!(poll!(leader.as_mut()).is_pending());
    let mut waiter = pin!(scene.load());
    assert!(poll!(waiter.as_mut()).is_pending());
    scene.clock.advance(seconds(1));
    drop(leader);
    settle().await;
    assert_eq!((scene.stats().adopted, scene.source.dropped()), (1, 0));
    scene.clock.advance(seconds(1));
    settle().await;
    assert_eq!((scene.stats().load_timeouts, scene.source.dropped()), (1, 1));
    assert_eq!(ready(waiter).unwrap_err().kind(), ErrorKind::LoadTimeout);
}

async fn a_running_load_keeps_the_timeout_it_started_with(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    let mut leader = pin!(scene.load());
    assert!(poll!(leader.as_mut()).is_pending());
    let mut waiter = pin!(scene.ask(limited().wait_timeout(seconds(60))));
    assert!(poll!(waiter.as_mut()).is_pending());
    scene.clock.advance(seconds(2));
    assert!(poll!(leader.as_mut()).is_pending());
    assert!(poll!(waiter.as_mut()).is_pending());
    scene.source.answer(5);
    assert_eq!((leader.await.unwrap(), waiter.await.unwrap()), (5, 5));
}

async fn a_hit_sets_no_alarm(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    assert_eq!(ready(scene.ask(limited())).unwrap(), 1);
    assert_eq!(scene.clock.alarms(), 0);
}

async fn a_load_that_fails_before_the_timeout_returns_its_own_error(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    let mut call = pin!(scene.ask(limited()));
    assert!(poll!(call.as_mut()).is_pending());
    scene.source.fail();
    assert_eq!(call.await.unwrap_err().kind(), ErrorKind::Load);
    assert_eq!((scene.clock.alarms(), scene.stats().load_timeouts), (0, 0));
}

async fn load_timeouts_work_the_same_in_a_typed_cache(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    let load = || pending::<io::Result<u32>>();
    let mut call = pin!(scene.cache().get_or_load_with_refresh("raw", with_ttl(), limited(), load));
    assert!(poll!(call.as_mut()).is_pending());
    scene.clock.advance(seconds(2));
    assert_says(call.await, ErrorKind::LoadTimeout, &["raw"]);
}

/// A load that never completes, with a timeout in real time.
async fn endless(cache: HydraCache, timeout: Duration) -> CacheResult<u32> {
    let refresh = RefreshOptions::new().load_timeout(timeout);
    cache.get_or_load_with_refresh("k", plain().adopt(), refresh, pending::<io::Result<u32>>).await
}

#[test]
fn a_load_timeout_works_in_a_runtime_without_a_time_driver() {
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    for eviction in EVICTIONS {
        let cache = crate::support::cache(eviction);
        let error = runtime.block_on(endless(cache.clone(), Duration::from_millis(20))).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::LoadTimeout, "{error}");
        assert_eq!(cache.stats().load_timeouts, 1);
    }
}

struct Unpark(std::thread::Thread);

impl Wake for Unpark {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}

#[test]
fn a_load_timeout_works_outside_an_async_runtime() {
    let mut call = pin!(endless(crate::support::cache(Eviction::Clock), Duration::from_millis(20)));
    let waker = Waker::from(Arc::new(Unpark(std::thread::current())));
    let mut context = Context::from_waker(&waker);
    let error = loop {
        if let std::task::Poll::Ready(result) = call.as_mut().poll(&mut context) {
            break result.unwrap_err();
        }
        std::thread::park();
    };
    assert_eq!(error.kind(), ErrorKind::LoadTimeout);
}

/// Only the runtime polls a detached load.
#[test]
fn a_detached_load_times_out_without_a_time_driver() {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).build().unwrap();
    let cache = crate::support::cache(Eviction::Clock);
    let error = runtime.block_on(async {
        // The second call must join within that time, also on a busy machine.
        assert!(endless(cache.clone(), seconds(3)).now_or_never().is_none());
        let (waits, load) = (RefreshOptions::new().hedge(false), || async { Ok::<_, io::Error>(7_u32) });
        cache.get_or_load_with_refresh("k", plain(), waits, load).await.unwrap_err()
    });
    assert_eq!((error.kind(), cache.stats().adopted), (ErrorKind::LoadTimeout, 1));
}
