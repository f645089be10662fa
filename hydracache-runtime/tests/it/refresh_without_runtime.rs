//! Stale values without a tokio runtime: the caller runs the load, and gets the old value if it fails.

use std::pin::pin;
use std::task::{Context, Poll, Waker};

use hydracache_runtime::{CacheResult, ErrorKind};

use crate::refresh_scene::{ENDINGS, Scene, revalidating, stale_on_error};
use crate::support::{ready, seconds};

use crate::support::EVICTIONS;

/// Polls a call, answers its load, and polls it again.
fn loads(call: impl Future<Output = CacheResult<u32>>, answer: impl FnOnce()) -> CacheResult<u32> {
    let mut call = pin!(call);
    let mut context = Context::from_waker(Waker::noop());
    assert!(call.as_mut().poll(&mut context).is_pending(), "the caller must run the load itself");
    answer();
    let Poll::Ready(result) = call.as_mut().poll(&mut context) else { panic!("the load has completed") };
    result
}

#[test]
fn without_a_runtime_the_caller_runs_the_load() {
    for eviction in EVICTIONS {
        let scene = ready(Scene::new(eviction));
        scene.clock.advance(seconds(15));
        assert_eq!(loads(scene.ask(revalidating()), || scene.source.answer(2)).unwrap(), 2);
        assert_eq!(scene.cached(), Some(2));
        let stats = scene.stats();
        assert_eq!((stats.misses, stats.stale_served, stats.refreshes), (2, 0, 0), "{eviction:?}");
    }
}

#[test]
fn without_a_runtime_the_caller_gets_the_old_value_if_its_load_fails() {
    for eviction in EVICTIONS {
        let scene = ready(Scene::new(eviction));
        scene.clock.advance(seconds(15));
        assert_eq!(loads(scene.ask(revalidating()), || scene.source.fail()).unwrap(), 1, "{eviction:?}");
        let stats = scene.stats();
        assert_eq!((stats.misses, stats.stale_on_error_served, stats.load_failures), (2, 1, 1));
        assert_eq!(ready(scene.ask(revalidating())).unwrap(), 1, "there is a back-off of one second");
        assert_eq!(scene.source.runs(), 1, "{eviction:?}");
    }
}

#[test]
fn without_a_runtime_a_failure_after_the_window_is_an_error() {
    for eviction in EVICTIONS {
        let scene = ready(Scene::new(eviction));
        scene.clock.advance(seconds(30));
        let error = loads(scene.ask(revalidating()), || scene.source.fail()).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Load, "{eviction:?}");
    }
}

#[test]
fn without_a_runtime_a_value_invalidated_during_the_load_is_not_served() {
    for eviction in EVICTIONS {
        for (name, end) in ENDINGS {
            let scene = ready(Scene::new(eviction));
            scene.clock.advance(seconds(15));
            let answer = || {
                end(&scene.view);
                scene.source.fail();
            };
            let result = loads(scene.ask(revalidating()), answer);
            assert_ne!(result.ok(), Some(1), "{eviction:?}: after `{name}`");
        }
    }
}

/// Without a runtime the load cannot continue in the background, so the soft timeout must not cancel it.
#[test]
fn without_a_runtime_the_soft_timeout_is_ignored() {
    for eviction in EVICTIONS {
        let scene = ready(Scene::new(eviction));
        scene.clock.advance(seconds(15));
        let answer = || {
            scene.clock.advance(seconds(2));
            scene.source.answer(2);
        };
        let result = loads(scene.ask(stale_on_error().soft_timeout(seconds(1))), answer);
        assert_eq!(result.unwrap(), 2, "{eviction:?}");
        assert_eq!((scene.cached(), scene.source.dropped()), (Some(2), 0), "{eviction:?}");
    }
}
