//! Sizes and lifetimes at their ends, as a configuration gives them: zero stores nothing, and `Duration::MAX`
//! never expires.

use std::io;
use std::time::Duration;

use hydracache_runtime::{CacheOptions, Eviction, HydraCache, RefreshOptions};
use test_tools::log::warnings;

use crate::custom_store::MapStore;
use crate::support::{cache, plain, ready, seconds, timed};

over_all_stores! {
    soak:
    a_write_with_a_zero_lifetime_removes_the_key,
    a_load_with_a_zero_lifetime_stores_no_outcome,
    a_zero_for_none_or_errors_leaves_values_cached,
    the_longest_duration_never_expires,
}

const ZERO: Duration = Duration::ZERO;

fn zero_lifetimes() -> [CacheOptions; 2] {
    [plain().ttl(ZERO), plain().time_to_idle(ZERO)]
}

/// Asks twice for a value, a `None` and an error. Returns how often each is loaded.
fn loads_of_outcomes(cache: &HydraCache, options: &CacheOptions) -> [u64; 3] {
    [("value", Ok(Some(1_u8))), ("none", Ok(None)), ("error", Err(io::ErrorKind::TimedOut))].map(
        |(key, outcome)| {
            let before = cache.stats().loads;
            for _ in 0..2 {
                let load = || async move { outcome.map_err(io::Error::from) };
                assert_eq!(ready(cache.get_or_load_optional(key, options.clone(), load)).ok(), outcome.ok());
            }
            cache.stats().loads - before
        },
    )
}

async fn a_write_with_a_zero_lifetime_removes_the_key(eviction: Eviction) {
    let cache = cache(eviction);
    for options in zero_lifetimes() {
        cache.put("put", 1_u8, plain()).await.unwrap();
        cache.put("put", 2_u8, options.clone()).await.unwrap();
        cache.put("intent", 1_u8, plain()).await.unwrap();
        assert!(!cache.write_intent("intent").unwrap().put(2_u8, options.clone()).await.unwrap());
        assert!(!cache.fill(&cache.fill_token("fill").unwrap(), 2_u8, options).unwrap());
        assert_eq!(cache.diagnostics().await.estimated_entries, 0);
    }
}

async fn a_load_with_a_zero_lifetime_stores_no_outcome(eviction: Eviction) {
    for options in zero_lifetimes() {
        let cache = cache(eviction);
        let options = options.none_ttl(seconds(60)).cache_errors(seconds(60));
        assert_eq!(loads_of_outcomes(&cache, &options), [2, 2, 2], "{options:?}");
        let load = async |_| Ok::<_, io::Error>([("found".to_owned(), 1_u8)]);
        let keys = ["found".to_owned(), "missing".to_owned()];
        assert_eq!(cache.get_many_or_load(keys, options, load).await.unwrap().len(), 1);
        assert_eq!(cache.diagnostics().await.estimated_entries, 0);
    }
}

async fn a_zero_for_none_or_errors_leaves_values_cached(eviction: Eviction) {
    assert_eq!(loads_of_outcomes(&cache(eviction), &plain().none_ttl(ZERO).cache_errors(ZERO)), [1, 2, 2]);
}

async fn the_longest_duration_never_expires(eviction: Eviction) {
    let (cache, clock) = timed(eviction);
    let max = Duration::MAX;
    let options = plain().ttl(max).time_to_idle(max).none_ttl(max).cache_errors(max).jitter(50);
    assert_eq!(loads_of_outcomes(&cache, &options), [1, 1, 1]);
    clock.advance(seconds(500 * 365 * 24 * 3600));
    assert_eq!(loads_of_outcomes(&cache, &options), [0, 0, 0]);
    let with_window = RefreshOptions::new().stale_while_revalidate(seconds(60));
    let load = || async { Ok::<_, io::Error>(1_u8) };
    assert_eq!(cache.get_or_load_with_refresh("k", options, with_window, load).await.unwrap(), 1);
}

#[test]
fn a_cache_with_a_zero_stores_nothing_and_says_so_once() {
    let local = HydraCache::local;
    for (builder, cause) in [
        (local().max_capacity(0), "its size"),
        #[cfg(feature = "eviction")]
        (local().max_capacity(0).eviction(Eviction::S3Fifo), "its size"),
        #[cfg(feature = "eviction")]
        (local().max_bytes(0).eviction(Eviction::TinyLfu), "its size"),
        (local().max_bytes(0).max_entry_bytes(100), "its size"),
        (local().max_bytes(10_000).max_entry_bytes(0), "its size"),
        (local().max_bytes(0).store(MapStore::default()), "its size"),
        (local().default_ttl(ZERO), "its TTL"),
        (local().time_to_idle(ZERO), "its time to idle"),
    ] {
        let lines = warnings(|| {
            let cache = builder.build();
            assert_eq!(loads_of_outcomes(&cache, &plain()), [2, 2, 2], "{cause}");
            cache.put("k", 1_u8, plain()).local().unwrap();
            assert_eq!(cache.peek::<u8>("k").unwrap(), None, "{cause}");
        });
        assert_eq!(lines.len(), 1, "{lines:?}");
        assert!(
            ["stores nothing", cause, "unlimited"].iter().all(|part| lines[0].contains(part)),
            "{lines:?}"
        );
    }
}

#[test]
fn a_cache_that_is_switched_off_or_has_no_zero_logs_nothing() {
    for builder in
        [HydraCache::local().default_ttl(ZERO).enabled(false), HydraCache::local().default_ttl(Duration::MAX)]
    {
        assert_eq!(warnings(|| drop(builder.build())), [""; 0]);
    }
}

#[test]
fn a_zero_default_applies_only_to_outcomes_without_their_own_lifetime() {
    let cache = || HydraCache::local().default_ttl(ZERO).build();
    assert_eq!(loads_of_outcomes(&cache(), &plain().ttl(seconds(60))), [1, 1, 2]);
    assert_eq!(
        loads_of_outcomes(&cache(), &plain().none_ttl(seconds(60)).cache_errors(seconds(60))),
        [2, 1, 1]
    );
}
