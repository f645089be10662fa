//! Time to live: the default of the cache, that of an entry, none, and the exact time of expiry.

use std::time::Duration;

use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::{CacheOptions, Eviction, HydraCache};

use crate::support::{plain, seconds, timed};

over_all_stores! {
    without_a_ttl_an_entry_never_expires,
    #[cfg(feature = "sharing")]
    the_default_ttl_applies_to_every_kind_of_write,
    the_ttl_of_an_entry_overrides_the_default,
    no_ttl_overrides_the_default,
    the_last_ttl_setting_applies,
    an_entry_expires_exactly_at_the_end_of_its_ttl,
    #[cfg(feature = "sharing")]
    every_read_method_respects_the_ttl,
    a_put_restarts_the_ttl,
    the_ttl_of_a_loaded_value_starts_with_its_load,
    the_ttl_applies_to_a_filled_value,
    an_expired_entry_is_removed_by_the_sweeper,
}

fn with_default(eviction: Eviction, ttl: Duration) -> (HydraCache, ManualClock) {
    let clock = ManualClock::new();
    let cache = HydraCache::local().eviction(eviction).clock(clock.clone()).default_ttl(ttl).build();
    (cache, clock)
}

async fn without_a_ttl_an_entry_never_expires(eviction: Eviction) {
    let (cache, clock) = timed(eviction);
    cache.put("k", 1_u8, plain()).await.unwrap();
    clock.advance(seconds(100 * 365 * 24 * 3600));
    assert_eq!(cache.get::<u8>("k").await.unwrap(), Some(1));
}

#[cfg(feature = "sharing")]
async fn the_default_ttl_applies_to_every_kind_of_write(eviction: Eviction) {
    let (cache, clock) = with_default(eviction, seconds(10));
    let view = cache.typed::<u8>("v");
    cache.put("put", 1_u8, plain()).await.unwrap();
    cache.get_or_insert_with("loaded", plain(), || async { 1_u8 }).await.unwrap();
    view.put("k", 1, plain()).await.unwrap();
    let bytes = cache.get_encoded("put").await.unwrap().unwrap();
    cache.put_encoded("bytes", bytes, plain()).await.unwrap();
    let token = cache.fill_token("filled").unwrap();
    assert!(cache.fill(&token, 1_u8, plain()).unwrap());
    let keys = ["put", "loaded", "v:k", "bytes", "filled"];
    clock.advance(seconds(9));
    for key in keys {
        assert!(cache.contains_key(key).await, "`{key}` expired too early");
    }
    clock.advance(seconds(1));
    for key in keys {
        assert!(!cache.contains_key(key).await, "`{key}` did not expire");
    }
}

async fn the_ttl_of_an_entry_overrides_the_default(eviction: Eviction) {
    let (cache, clock) = with_default(eviction, seconds(10));
    cache.put("short", 1_u8, plain().ttl(seconds(1))).await.unwrap();
    cache.put("long", 2_u8, plain().ttl(seconds(20))).await.unwrap();
    clock.advance(seconds(1));
    assert_eq!(cache.get::<u8>("short").await.unwrap(), None);
    clock.advance(seconds(18));
    assert_eq!(cache.get::<u8>("long").await.unwrap(), Some(2));
    clock.advance(seconds(1));
    assert_eq!(cache.get::<u8>("long").await.unwrap(), None);
}

async fn no_ttl_overrides_the_default(eviction: Eviction) {
    let (cache, clock) = with_default(eviction, seconds(10));
    cache.put("k", 1_u8, plain().no_ttl()).await.unwrap();
    clock.advance(seconds(1_000_000));
    assert_eq!(cache.get::<u8>("k").await.unwrap(), Some(1));
}

async fn the_last_ttl_setting_applies(eviction: Eviction) {
    let clock = ManualClock::new();
    let builder = HydraCache::local().eviction(eviction).clock(clock.clone());
    let cache = builder.default_ttl(seconds(1)).no_default_ttl().build();
    cache.put("unlimited", 1_u8, plain()).await.unwrap();
    cache.put("limited", 2_u8, plain().no_ttl().ttl(seconds(5))).await.unwrap();
    cache.put("unlimited again", 3_u8, plain().ttl(seconds(5)).no_ttl()).await.unwrap();
    clock.advance(seconds(5));
    assert_eq!(cache.get::<u8>("unlimited").await.unwrap(), Some(1));
    assert_eq!(cache.get::<u8>("limited").await.unwrap(), None);
    assert_eq!(cache.get::<u8>("unlimited again").await.unwrap(), Some(3));
}

async fn an_entry_expires_exactly_at_the_end_of_its_ttl(eviction: Eviction) {
    let (cache, clock) = timed(eviction);
    let nano = Duration::from_nanos(1);
    for ttl in [nano, Duration::from_millis(1), seconds(3600)] {
        cache.put("k", 1_u8, plain().ttl(ttl)).await.unwrap();
        clock.advance(ttl.saturating_sub(nano));
        assert_eq!(cache.get::<u8>("k").await.unwrap(), Some(1), "one nanosecond before {ttl:?}");
        clock.advance(nano);
        assert_eq!(cache.get::<u8>("k").await.unwrap(), None, "after {ttl:?}");
    }
}

#[cfg(feature = "sharing")]
async fn every_read_method_respects_the_ttl(eviction: Eviction) {
    let (cache, clock) = timed(eviction);
    cache.put("v:k", 1_u8, plain().ttl(seconds(1))).await.unwrap();
    clock.advance(seconds(1));
    let view = cache.typed::<u8>("v");
    assert_eq!(cache.peek::<u8>("v:k").unwrap(), None);
    assert!(!cache.contains_key("v:k").await && !view.contains_key("k").await);
    assert_eq!(cache.get_encoded("v:k").await.unwrap(), None);
    assert_eq!(cache.fetch::<u8>("v:k").await.unwrap(), None);
    assert_eq!(cache.get_arc::<u8>("v:k").await.unwrap(), None);
    assert_eq!(view.get("k").await.unwrap(), None);
    assert!(!cache.expire_key("v:k").await.unwrap(), "the entry has expired");
    assert!(!cache.remove("v:k").await.unwrap(), "the entry has expired");
}

async fn a_put_restarts_the_ttl(eviction: Eviction) {
    let (cache, clock) = timed(eviction);
    let options = || CacheOptions::new().ttl(seconds(10));
    cache.put("k", 1_u8, options()).await.unwrap();
    clock.advance(seconds(9));
    cache.put("k", 2_u8, options()).await.unwrap();
    clock.advance(seconds(9));
    assert_eq!(cache.get::<u8>("k").await.unwrap(), Some(2));
    cache.put("k", 3_u8, plain()).await.unwrap();
    clock.advance(seconds(100));
    assert_eq!(cache.get::<u8>("k").await.unwrap(), Some(3), "the new entry has no TTL");
}

/// The TTL starts with the load, because the source was read at some time during the load.
async fn the_ttl_of_a_loaded_value_starts_with_its_load(eviction: Eviction) {
    let (cache, clock) = timed(eviction);
    let loading = clock.clone();
    let slow = || async move {
        loading.advance(seconds(4));
        1_u8
    };
    cache.get_or_insert_with("k", plain().ttl(seconds(10)), slow).await.unwrap();
    clock.advance(seconds(5));
    assert_eq!(cache.get::<u8>("k").await.unwrap(), Some(1));
    clock.advance(seconds(1));
    assert_eq!(cache.get::<u8>("k").await.unwrap(), None);
}

async fn the_ttl_applies_to_a_filled_value(eviction: Eviction) {
    let (cache, clock) = timed(eviction);
    let token = cache.fill_token("k").unwrap();
    assert!(cache.fill(&token, 1_u8, plain().ttl(seconds(10))).unwrap());
    clock.advance(seconds(9));
    assert_eq!(cache.get::<u8>("k").await.unwrap(), Some(1));
    clock.advance(seconds(1));
    assert_eq!(cache.get::<u8>("k").await.unwrap(), None);
}

async fn an_expired_entry_is_removed_by_the_sweeper(eviction: Eviction) {
    let (cache, clock) = timed(eviction);
    for n in 0..100_u32 {
        let options = if n < 60 { plain().ttl(seconds(1)) } else { plain() };
        cache.put(n.to_string(), n, options).await.unwrap();
    }
    clock.advance(seconds(1));
    // The background sweeper may be faster. So this checks what is left, not what was removed.
    assert!(cache.sweep() <= 60);
    let diagnostics = cache.diagnostics().await;
    assert_eq!((diagnostics.live_entries, diagnostics.dead_entries), (40, 0));
    assert_eq!(diagnostics.estimated_entries, 40);
    assert_eq!(cache.sweep(), 0);
}
