//! Negative caching: how a loaded `None` is cached under each setting.

use std::cell::Cell;
use std::io;
use std::pin::pin;

use futures_util::future::join_all;
use futures_util::poll;
use hydracache_runtime::{CacheOptions, CacheResult, Eviction, HydraCache, RefreshOptions};
use tokio::sync::oneshot;

use crate::refresh_scene::{NANO, just_before};
use crate::support::{WRAPPED, assert_says, cache, plain, ready, seconds, tagged, timed};

over_all_stores! {
    soak:
    none_is_cached_like_any_value_by_default,
    with_skip_none_a_loaded_none_is_returned_but_not_stored,
    with_skip_none_all_waiting_callers_get_none,
    with_skip_none_a_loaded_none_removes_the_earlier_value,
    skip_none_does_not_affect_other_values,
    none_can_have_its_own_ttl,
    the_ttl_of_none_can_be_longer_than_that_of_values,
    a_cached_none_has_the_tags_of_its_load,
    the_last_setting_for_none_applies,
    a_typed_cache_of_options_caches_none,
    an_invalid_ttl_for_none_is_an_error,
}

/// Calls with a loader that returns `found`. Also returns whether the loader ran.
fn call(cache: &HydraCache, options: CacheOptions, found: Option<u32>) -> (Option<u32>, bool) {
    let ran = Cell::new(false);
    let load = || {
        ran.set(true);
        async move { Ok::<_, io::Error>(found) }
    };
    let result: CacheResult<Option<u32>> = ready(cache.get_or_load_optional("k", options, load));
    (result.unwrap(), ran.get())
}

async fn none_is_cached_like_any_value_by_default(eviction: Eviction) {
    let (cache, clock) = timed(eviction);
    let options = || plain().ttl(seconds(10));
    assert_eq!(call(&cache, options(), None), (None, true));
    clock.advance(just_before(seconds(10)));
    assert_eq!(call(&cache, options(), Some(1)), (None, false));
    assert_eq!(cache.get::<Option<u32>>("k").await.unwrap(), Some(None));
    clock.advance(NANO);
    assert_eq!(call(&cache, options(), Some(1)), (Some(1), true));
}

async fn with_skip_none_a_loaded_none_is_returned_but_not_stored(eviction: Eviction) {
    let cache = cache(eviction);
    for loads in 1..=3 {
        assert_eq!(call(&cache, plain().skip_none(), None), (None, true));
        assert!(!cache.contains_key("k").await);
        assert_eq!(cache.get::<Option<u32>>("k").await.unwrap(), None);
        assert_eq!(cache.stats().loads, loads);
    }
    assert_eq!(cache.stats().load_failures, 0, "`None` is not a failure");
}

async fn with_skip_none_all_waiting_callers_get_none(eviction: Eviction) {
    let cache = cache(eviction);
    let (sender, receiver) = oneshot::channel::<Option<u32>>();
    let mut leader = pin!(cache.get_or_load_optional("k", plain().skip_none(), || receiver));
    assert!(poll!(leader.as_mut()).is_pending());
    let other = || async { Ok::<_, io::Error>(Some(9_u32)) };
    let waiters = (0..5).map(|_| cache.get_or_load_optional("k", plain().skip_none(), other));
    let mut waiters = pin!(join_all(waiters));
    assert!(poll!(waiters.as_mut()).is_pending());
    sender.send(None).unwrap();
    assert_eq!(leader.await.unwrap(), None);
    assert!(waiters.await.into_iter().all(|result| result.unwrap().is_none()));
    assert_eq!(cache.stats().loads, 1, "all callers share one load");
    assert!(!cache.contains_key("k").await);
}

/// After the source has returned `None`, the earlier value is outdated. It must not be served, not even as a
/// stale value.
async fn with_skip_none_a_loaded_none_removes_the_earlier_value(eviction: Eviction) {
    let (cache, clock) = timed(eviction);
    let stale_on_error = RefreshOptions::new().stale_on_loader_error(seconds(60));
    let with_ttl = || plain().ttl(seconds(10));
    let one = || async { Ok::<_, io::Error>(Some(1_u32)) };
    ready(cache.get_or_load_with_refresh("k", with_ttl(), stale_on_error, one)).unwrap();
    clock.advance(seconds(11));
    assert_eq!(call(&cache, with_ttl().skip_none(), None), (None, true));
    let failing = || async { Err::<Option<u32>, _>(io::Error::other("down")) };
    let result = ready(cache.get_or_load_with_refresh("k", with_ttl(), stale_on_error, failing));
    assert_ne!(result.ok(), Some(Some(1)));
}

async fn skip_none_does_not_affect_other_values(eviction: Eviction) {
    let cache = cache(eviction);
    assert_eq!(call(&cache, plain().skip_none(), Some(1)), (Some(1), true));
    assert_eq!(call(&cache, plain().skip_none(), None), (Some(1), false));
}

async fn none_can_have_its_own_ttl(eviction: Eviction) {
    let (cache, clock) = timed(eviction);
    for options in [plain().ttl(seconds(100)), plain().no_ttl()] {
        let options = || options.clone().none_ttl(seconds(2));
        assert_eq!(call(&cache, options(), None), (None, true));
        clock.advance(just_before(seconds(2)));
        assert_eq!(call(&cache, options(), Some(1)), (None, false));
        clock.advance(NANO);
        assert!(!cache.contains_key("k").await);
        assert_eq!(call(&cache, options(), Some(1)), (Some(1), true));
        clock.advance(just_before(seconds(100)));
        assert_eq!(call(&cache, options(), None), (Some(1), false), "the value keeps its own TTL");
        cache.flush().await.unwrap();
    }
}

async fn the_ttl_of_none_can_be_longer_than_that_of_values(eviction: Eviction) {
    let (cache, clock) = timed(eviction);
    let options = || plain().ttl(seconds(1)).none_ttl(seconds(60));
    call(&cache, options(), None);
    clock.advance(seconds(59));
    assert_eq!(call(&cache, options(), Some(1)), (None, false));
    clock.advance(seconds(1));
    assert_eq!(call(&cache, options(), Some(1)), (Some(1), true));
    clock.advance(seconds(1));
    assert_eq!(call(&cache, options(), None), (None, true));
}

async fn a_cached_none_has_the_tags_of_its_load(eviction: Eviction) {
    let cache = cache(eviction);
    call(&cache, tagged("t").none_ttl(seconds(5)), None);
    assert!(cache.contains_key("k").await);
    cache.invalidate_tag("t").await.unwrap();
    assert_eq!(call(&cache, tagged("t").none_ttl(seconds(5)), Some(1)), (Some(1), true));
}

async fn the_last_setting_for_none_applies(eviction: Eviction) {
    let cache = cache(eviction);
    call(&cache, plain().none_ttl(seconds(5)).skip_none(), None);
    assert!(!cache.contains_key("k").await);
    call(&cache, plain().skip_none().none_ttl(seconds(5)), None);
    assert!(cache.contains_key("k").await);
}

async fn a_typed_cache_of_options_caches_none(eviction: Eviction) {
    let (cache, clock) = timed(eviction);
    let view = cache.typed::<Option<u32>>("v");
    let none = || async { Ok::<_, io::Error>(None) };
    assert_eq!(view.get_or_load_optional("skipped", plain().skip_none(), none).await.unwrap(), None);
    assert!(!view.contains_key("skipped").await);
    let short = plain().none_ttl(seconds(2));
    assert_eq!(view.get_or_load_optional("short", short, none).await.unwrap(), None);
    assert!(view.contains_key("short").await);
    clock.advance(seconds(2));
    assert!(!view.contains_key("short").await);
}

async fn an_invalid_ttl_for_none_is_an_error(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("kept", 1_u8, plain()).await.unwrap();
    let load = || async { panic!("the loader must not run") as Result<Option<u32>, io::Error> };
    let result = cache.get_or_load_optional("k", plain().none_ttl(WRAPPED), load).await;
    assert_says(result, hydracache_runtime::ErrorKind::InvalidTtl, &["`None`", "292 years"]);
    assert!(!cache.contains_key("k").await && cache.contains_key("kept").await);
}
