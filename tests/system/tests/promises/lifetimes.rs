//! How long an outer entry lives, for the settings that the table does not have.

use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::Duration;

use hydracache::{HydraCache, cached};

use crate::support::{cache, runtime, runtime_with};

/// States no `ttl`, and returns another number for each load.
#[cached(skip(inner))]
fn outer(inner: fn()) -> u64 {
    static LOADS: AtomicU64 = AtomicU64::new(0);
    inner();
    LOADS.fetch_add(1, SeqCst)
}

/// The whole seconds after which the outer function is loaded again, up to 100.
fn lifetime(cache: hydracache::LocalBuilder, inner: fn()) -> Option<u64> {
    let (runtime, clock) = runtime_with(cache);
    let first = runtime.sync_scope(|| outer(inner));
    (0..100).find(|_| {
        let has_ended = runtime.sync_scope(|| outer(inner)) != first;
        clock.advance(Duration::from_millis(1_001));
        has_ended
    })
}

#[cached(ttl = "3s")]
fn token() -> u64 {
    1
}

#[cached(skip(inner))]
fn fails(inner: fn()) -> Result<u64, ()> {
    inner();
    Err(())
}

#[cached(ttl = "1m", errors = "5s", tags = |id: &u64| [format!("ban:{id}")])]
fn cached_error() -> Result<u64, ()> {
    Err(())
}

#[cached(skip(is_cached), when = is_cached, ttl = |seconds: &u64| Duration::from_secs(*seconds))]
fn lives(is_cached: bool, seconds: u64) -> u64 {
    seconds
}

#[test]
fn a_function_without_a_ttl_ends_with_what_it_has_read_despite_a_default_ttl() {
    let with_default = || HydraCache::local().default_ttl(Duration::from_secs(50));
    assert_eq!(lifetime(with_default(), || _ = token()), Some(3));
    assert_eq!(lifetime(with_default(), || ()), Some(50));
}

#[test]
fn an_error_lives_as_stated_or_30_seconds_and_no_longer_than_what_it_has_read() {
    let inners: [fn(); 3] = [|| _ = cached_error(), || _ = fails(|| ()), || _ = fails(|| _ = token())];
    assert_eq!(inners.map(|inner| lifetime(HydraCache::local(), inner)), [Some(5), Some(30), Some(3)]);
}

#[test]
fn a_ttl_from_the_value_is_passed_on_if_it_is_zero_or_the_call_is_bypassed() {
    let inners: [fn(); 2] = [|| _ = lives(true, 0), || _ = lives(false, 7)];
    assert_eq!(inners.map(|inner| lifetime(HydraCache::local(), inner)), [Some(0), Some(7)]);
}

#[test]
fn a_cached_error_ends_with_any_tag_that_its_value_might_have_had() {
    runtime().0.sync_scope(|| {
        let read = || outer(|| _ = cached_error());
        let first = read();
        assert_eq!(read(), first);
        cache().invalidate_tag("ban:7").fire();
        assert_ne!(read(), first);
        assert_eq!(cache().stats().load_failures, 2);
    });
}
