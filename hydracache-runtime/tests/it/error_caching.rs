//! Error caching: for a given time, calls return the cached error without a load. Other reads do not see it.

use std::io;
use std::pin::pin;
use std::time::Duration;

use futures_util::poll;
use hydracache_runtime::{CacheOptions, CacheResult, ErrorKind, Eviction, RefreshOptions};

use crate::refresh_scene::{
    ENDINGS, NANO, Scene, just_before, revalidating, settle, stale_on_error, with_ttl,
};
use crate::support::{WRAPPED, assert_says, plain, ready, seconds};

over_all_stores! {
    soak:
    calls_return_the_cached_error_without_a_load_until_it_expires,
    the_cached_error_is_the_loaders_own_error,
    a_call_without_error_caching_also_returns_a_cached_error,
    #[cfg(feature = "sharing")]
    only_calls_that_load_see_a_cached_error,
    every_kind_of_invalidation_removes_a_cached_error,
    expiring_the_key_removes_a_cached_error,
    an_error_is_not_cached_if_its_key_was_invalidated,
    a_failed_refresh_does_not_replace_the_value,
    a_stale_value_is_preferred_to_a_cached_error,
    a_cached_error_replaces_a_stale_value_that_the_call_may_not_use,
    an_expired_error_is_not_served_as_a_stale_value,
    after_the_expiry_the_next_error_is_cached_too,
    errors_are_not_cached_by_default,
    a_bulk_read_ignores_a_cached_error_and_a_bulk_load_returns_it,
    an_invalid_ttl_for_errors_is_an_error,
}

fn caching_errors() -> CacheOptions {
    with_ttl().cache_errors(seconds(5))
}

impl Scene {
    async fn call_caching_errors(&self) -> CacheResult<u32> {
        self.view.get_or_load("k", caching_errors(), || self.source.load()).await
    }

    /// A load that fails and whose error is cached.
    async fn fail(&self) {
        let mut call = pin!(self.call_caching_errors());
        assert!(poll!(call.as_mut()).is_pending());
        self.source.fail();
        assert_eq!(call.await.unwrap_err().kind(), ErrorKind::Load);
    }
}

async fn calls_return_the_cached_error_without_a_load_until_it_expires(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    scene.fail().await;
    for step in [Duration::ZERO, just_before(seconds(5))] {
        scene.clock.advance(step);
        assert_eq!(ready(scene.call_caching_errors()).unwrap_err().kind(), ErrorKind::Load);
    }
    let stats = scene.stats();
    assert_eq!((scene.source.runs(), stats.loads, stats.load_failures), (1, 1, 1));
    assert_eq!((stats.misses, stats.hits, stats.requests()), (1, 2, 3));
    scene.clock.advance(NANO);
    let mut call = pin!(scene.call_caching_errors());
    assert!(poll!(call.as_mut()).is_pending(), "the cached error has expired");
    scene.source.answer(2);
    assert_eq!(call.await.unwrap(), 2);
    assert_eq!(scene.cached(), Some(2));
}

async fn the_cached_error_is_the_loaders_own_error(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    scene.fail().await;
    let error = ready(scene.call_caching_errors()).unwrap_err();
    assert_eq!(error.downcast_ref::<io::Error>().unwrap().to_string(), "the source failed");
    assert!(error.to_string().contains('k'), "{error}");
}

async fn a_call_without_error_caching_also_returns_a_cached_error(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    scene.fail().await;
    assert_eq!(ready(scene.load()).unwrap_err().kind(), ErrorKind::Load);
    assert_eq!(ready(scene.ask(stale_on_error())).unwrap_err().kind(), ErrorKind::Load);
    assert_eq!(scene.source.runs(), 1);
}

#[cfg(feature = "sharing")]
async fn only_calls_that_load_see_a_cached_error(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    scene.fail().await;
    let view = &scene.view;
    assert_eq!(view.get("k").await.unwrap(), None);
    assert_eq!(view.get_arc("k").await.unwrap(), None);
    assert_eq!(view.fetch("k").await.unwrap(), None);
    assert_eq!(view.peek("k").unwrap(), None);
    assert_eq!(view.get_encoded("k").await.unwrap(), None);
    assert_eq!(scene.cache().get::<String>("v:k").await.unwrap(), None, "a cached error has no value type");
    assert!(!view.contains_key("k").await);
    assert!(!view.remove("k").await.unwrap(), "a cached error is not a readable entry");
}

async fn every_kind_of_invalidation_removes_a_cached_error(eviction: Eviction) {
    for (name, end) in ENDINGS {
        let scene = Scene::empty(eviction);
        scene.fail().await;
        end(&scene.view);
        let mut call = pin!(scene.call_caching_errors());
        if let std::task::Poll::Ready(result) = poll!(call.as_mut()) {
            assert_eq!(result.unwrap(), 99, "after `{name}`");
        } else {
            assert_eq!(scene.source.runs(), 2, "after `{name}`");
        }
    }
}

async fn expiring_the_key_removes_a_cached_error(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    scene.fail().await;
    assert!(!scene.view.expire_key("k").await.unwrap(), "a cached error is not a readable entry");
    let mut call = pin!(scene.call_caching_errors());
    assert!(poll!(call.as_mut()).is_pending());
    assert_eq!(scene.source.runs(), 2);
}

async fn an_error_is_not_cached_if_its_key_was_invalidated(eviction: Eviction) {
    for (name, end) in ENDINGS {
        let scene = Scene::empty(eviction);
        let mut call = pin!(scene.call_caching_errors());
        assert!(poll!(call.as_mut()).is_pending());
        end(&scene.view);
        let before = scene.cached();
        scene.source.fail();
        drop(call.await);
        assert_eq!(scene.cached(), before, "after `{name}`");
        if before.is_none() {
            let mut next = pin!(scene.call_caching_errors());
            assert!(poll!(next.as_mut()).is_pending(), "after `{name}`");
        }
    }
}

async fn a_failed_refresh_does_not_replace_the_value(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    let refresh = RefreshOptions::new().refresh_ahead(seconds(5));
    let ask = || scene.view.get_or_load_with_refresh("k", caching_errors(), refresh, || scene.source.load());
    scene.clock.advance(seconds(6));
    assert_eq!(ready(ask()).unwrap(), 1);
    settle().await;
    scene.source.fail();
    settle().await;
    assert_eq!(scene.cached(), Some(1), "the value is fresh for four more seconds");
    assert_eq!(ready(ask()).unwrap(), 1);
    assert_eq!(ready(scene.load()).unwrap(), 1);
}

async fn a_stale_value_is_preferred_to_a_cached_error(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(15));
    let ask = || {
        scene.view.get_or_load_with_refresh("k", caching_errors(), stale_on_error(), || scene.source.load())
    };
    let mut call = pin!(ask());
    assert!(poll!(call.as_mut()).is_pending());
    scene.source.fail();
    assert_eq!(call.await.unwrap(), 1);
    assert_eq!(ready(ask()).unwrap(), 1, "during the back-off");
    assert_eq!(scene.source.runs(), 1);
}

async fn a_cached_error_replaces_a_stale_value_that_the_call_may_not_use(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(15));
    scene.fail().await;
    scene.ask(stale_on_error()).await.unwrap_err();
    assert_eq!(scene.source.runs(), 1, "windows of other calls do not matter");
}

/// The windows for stale values do not apply to errors.
async fn an_expired_error_is_not_served_as_a_stale_value(eviction: Eviction) {
    for end in [true, false] {
        for refresh in [revalidating(), stale_on_error(), revalidating().refresh_ahead(seconds(3))] {
            let scene = Scene::empty(eviction);
            scene.fail().await;
            if end {
                scene.view.expire_key("k").await.unwrap();
            } else {
                scene.clock.advance(seconds(6));
            }
            let mut call = pin!(scene.ask(refresh));
            assert!(poll!(call.as_mut()).is_pending(), "{refresh:?}");
            scene.source.answer(2);
            assert_eq!(call.await.unwrap(), 2);
        }
    }
}

async fn after_the_expiry_the_next_error_is_cached_too(eviction: Eviction) {
    for refresh in [RefreshOptions::new(), stale_on_error(), revalidating()] {
        let scene = Scene::empty(eviction);
        let ask =
            || scene.view.get_or_load_with_refresh("k", caching_errors(), refresh, || scene.source.load());
        for runs in 1..=3 {
            let mut call = pin!(ask());
            assert!(poll!(call.as_mut()).is_pending(), "{refresh:?}");
            scene.source.fail();
            call.await.unwrap_err();
            assert_eq!(ready(ask()).unwrap_err().kind(), ErrorKind::Load, "{refresh:?}");
            assert_eq!(scene.source.runs(), runs, "{refresh:?}");
            scene.clock.advance(seconds(6));
        }
    }
}

async fn errors_are_not_cached_by_default(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    for runs in 1..=3 {
        let mut call = pin!(scene.load());
        assert!(poll!(call.as_mut()).is_pending());
        scene.source.fail();
        call.await.unwrap_err();
        assert_eq!(scene.source.runs(), runs);
    }
}

async fn a_bulk_read_ignores_a_cached_error_and_a_bulk_load_returns_it(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    scene.fail().await;
    scene.view.put("other", 7, plain()).await.unwrap();
    let found = scene.view.get_many(["k", "other"]).await.unwrap();
    assert_eq!((found.len(), found["other"]), (1, 7));
    let load = async |_| panic!("the loader must not run") as io::Result<Vec<(&str, u32)>>;
    let result = scene.view.get_many_or_load(["k", "other"], plain(), load).await;
    assert_eq!(result.unwrap_err().kind(), ErrorKind::Load);
}

async fn an_invalid_ttl_for_errors_is_an_error(eviction: Eviction) {
    let scene = Scene::empty(eviction);
    let result = scene.view.get_or_load("k", plain().cache_errors(WRAPPED), || scene.source.load()).await;
    assert_says(result, ErrorKind::InvalidTtl, &["an error", "292 years"]);
    assert_eq!((scene.source.runs(), scene.cached()), (0, None));
}
