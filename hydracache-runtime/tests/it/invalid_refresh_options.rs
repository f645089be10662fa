//! Contradictory refresh options: the error names the option and the solution, and nothing is stored.

use std::cell::Cell;
use std::io;
use std::time::Duration;

use hydracache_runtime::{CacheOptions, ErrorKind, Eviction, HydraCache, RefreshOptions};

use crate::refresh_scene::just_before;
use crate::support::{WRAPPED, assert_says, cache, plain, ready, seconds};

over_all_stores! {
    soak:
    refresh_windows_need_a_ttl,
    the_default_ttl_of_the_cache_is_sufficient,
    refresh_ahead_must_be_shorter_than_the_ttl,
    the_soft_timeout_must_be_shorter_than_the_load_timeout,
    a_soft_timeout_needs_a_window_for_stale_values,
    zero_disables_a_window_or_a_timeout,
    very_long_durations_do_not_overflow,
    invalid_entry_options_are_an_error_even_with_valid_refresh_options,
}

fn refresh() -> RefreshOptions {
    RefreshOptions::new()
}

fn with_ttl() -> CacheOptions {
    plain().ttl(seconds(10))
}

/// Checks that a call fails with a message that contains `pieces`, that its loader does not run, and that the
/// cache does not change.
#[track_caller]
fn assert_refused(
    cache: &HydraCache,
    options: CacheOptions,
    refresh: RefreshOptions,
    kind: ErrorKind,
    pieces: &[&str],
) {
    cache.put("v:cached", 1_u8, plain()).fire();
    let ran = Cell::new(false);
    let load = || {
        ran.set(true);
        async { Ok::<_, io::Error>(2_u8) }
    };
    let raw = cache.get_or_load_with_refresh("v:absent", options.clone(), refresh, load);
    assert_says(ready(raw), kind, pieces);
    let view = cache.typed::<u8>("v");
    let typed = view.get_or_load_with_refresh("absent", options.clone(), refresh, load);
    assert_says(ready(typed), kind, pieces);
    assert!(!ran.get(), "the loader must not run");
    assert_eq!(cache.peek::<u8>("v:absent").unwrap(), None);
    assert_eq!(cache.peek::<u8>("v:cached").unwrap(), Some(1));
    let stats = cache.stats();
    assert_eq!((stats.loads, stats.refreshes), (0, 0));
}

async fn refresh_windows_need_a_ttl(eviction: Eviction) {
    let windows = [
        (refresh().refresh_ahead(seconds(1)), "refresh_ahead"),
        (refresh().stale_while_revalidate(seconds(1)), "stale_while_revalidate"),
        (refresh().stale_on_loader_error(seconds(1)), "stale_on_loader_error"),
    ];
    for (refresh, name) in windows {
        let without = HydraCache::local().eviction(eviction).build();
        assert_refused(&without, plain(), refresh, ErrorKind::InvalidRefresh, &[name, "ttl"]);
        let with = HydraCache::local().eviction(eviction).default_ttl(seconds(9)).build();
        assert_refused(&with, plain().no_ttl(), refresh, ErrorKind::InvalidRefresh, &[name, "ttl"]);
    }
}

async fn the_default_ttl_of_the_cache_is_sufficient(eviction: Eviction) {
    let cache = HydraCache::local().eviction(eviction).default_ttl(seconds(9)).build();
    let windows = refresh()
        .refresh_ahead(seconds(1))
        .stale_while_revalidate(seconds(1))
        .stale_on_loader_error(seconds(1));
    let load = || async { Ok::<_, io::Error>(2_u8) };
    assert_eq!(cache.get_or_load_with_refresh("k", plain(), windows, load).await.unwrap(), 2);
    let late = refresh().refresh_ahead(seconds(9));
    assert_refused(&cache_like(eviction), plain(), late, ErrorKind::InvalidRefresh, &["refresh_ahead", "9s"]);
}

fn cache_like(eviction: Eviction) -> HydraCache {
    HydraCache::local().eviction(eviction).default_ttl(seconds(9)).build()
}

async fn refresh_ahead_must_be_shorter_than_the_ttl(eviction: Eviction) {
    for ahead in [seconds(10), seconds(11)] {
        let pieces = &["refresh_ahead", "10s"];
        let refresh = refresh().refresh_ahead(ahead);
        assert_refused(&cache(eviction), with_ttl(), refresh, ErrorKind::InvalidRefresh, pieces);
    }
    let just = refresh().refresh_ahead(just_before(seconds(10)));
    let load = || async { Ok::<_, io::Error>(2_u8) };
    let allowed = cache(eviction).get_or_load_with_refresh("k", with_ttl(), just, load).await;
    assert_eq!(allowed.unwrap(), 2);
}

async fn the_soft_timeout_must_be_shorter_than_the_load_timeout(eviction: Eviction) {
    for hard in [seconds(2), seconds(1)] {
        let refresh = refresh().stale_on_loader_error(seconds(5)).soft_timeout(seconds(2)).load_timeout(hard);
        let pieces = &["soft_timeout", "load_timeout", "2s"];
        assert_refused(&cache(eviction), with_ttl(), refresh, ErrorKind::InvalidRefresh, pieces);
    }
}

async fn a_soft_timeout_needs_a_window_for_stale_values(eviction: Eviction) {
    let pieces = &["soft_timeout", "stale_on_loader_error"];
    for refresh in [
        refresh().soft_timeout(seconds(1)),
        refresh().soft_timeout(seconds(1)).stale_while_revalidate(seconds(5)),
        refresh().soft_timeout(seconds(1)).load_timeout(seconds(2)).refresh_ahead(seconds(5)),
    ] {
        assert_refused(&cache(eviction), with_ttl(), refresh, ErrorKind::InvalidRefresh, pieces);
    }
}

async fn zero_disables_a_window_or_a_timeout(eviction: Eviction) {
    let zero = Duration::ZERO;
    let windows = refresh().refresh_ahead(zero).stale_while_revalidate(zero).stale_on_loader_error(zero);
    let all = windows.retry_after(zero).soft_timeout(zero).load_timeout(zero).wait_timeout(zero);
    let (cache, clock) = crate::support::timed(eviction);
    let call = |key, options, answer: Result<u8, io::ErrorKind>| {
        let load = move || async move { answer.map_err(io::Error::from) };
        ready(cache.get_or_load_with_refresh(key, options, all, load)).ok()
    };
    assert_eq!(call("endless", plain(), Ok(1)), Some(1), "no window is left that needs a time to live");
    assert_eq!(call("k", with_ttl(), Ok(1)), Some(1));
    clock.advance(just_before(seconds(10)));
    assert_eq!(call("k", with_ttl(), Ok(2)), Some(1));
    clock.advance(seconds(1));
    assert_eq!(call("k", with_ttl(), Err(io::ErrorKind::TimedOut)), None, "no stale value");
    assert_eq!((cache.stats().refreshes, cache.stats().load_timeouts), (0, 0));
}

/// A duration longer than the clock can count is an error or means "no limit". It must not overflow to a
/// short one.
async fn very_long_durations_do_not_overflow(eviction: Eviction) {
    for span in [Duration::MAX, Duration::from_nanos(u64::MAX)] {
        let windows = [
            refresh().stale_while_revalidate(span),
            refresh().stale_on_loader_error(span),
            refresh().load_timeout(span),
            refresh().wait_timeout(span),
            refresh().stale_on_loader_error(seconds(60)).retry_after(span),
            refresh().stale_on_loader_error(span).soft_timeout(just_before(span)).load_timeout(span),
        ];
        for refresh in windows {
            let (cache, clock) = crate::support::timed(eviction);
            clock.advance(seconds(100));
            let load = |value: u8| move || async move { Ok::<_, io::Error>(value) };
            match ready(cache.get_or_load_with_refresh("k", with_ttl(), refresh, load(1))) {
                Err(error) => assert_eq!(error.kind(), ErrorKind::InvalidRefresh, "{error}"),
                Ok(value) => {
                    assert_eq!((value, cache.stats().load_timeouts), (1, 0), "{refresh:?}");
                    clock.advance(seconds(20));
                    let again = cache.get_or_load_with_refresh("k", with_ttl(), refresh, load(2));
                    let stale = refresh == windows[0];
                    assert_eq!(ready(again).unwrap(), if stale { 1 } else { 2 }, "{refresh:?}");
                }
            }
        }
    }
}

async fn invalid_entry_options_are_an_error_even_with_valid_refresh_options(eviction: Eviction) {
    let good = refresh().stale_while_revalidate(seconds(5)).refresh_ahead(seconds(1));
    let cache = cache(eviction);
    for (options, name) in [
        (plain().ttl(WRAPPED), "time to live"),
        (with_ttl().jitter(51), "jitter"),
        (with_ttl().time_to_idle(WRAPPED), "time to idle"),
        (with_ttl().cache_errors(WRAPPED), "an error"),
    ] {
        assert_refused(&cache, options, good, ErrorKind::InvalidTtl, &[name]);
    }
}
