//! Expiry of entries, and loads that replace them.

use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::poll;
use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::{CacheOptions, Eviction, HydraCache};

use crate::support::EVICTIONS;
use crate::support::source::Source;

const SECOND: Duration = Duration::from_secs(1);

fn timed(eviction: Eviction) -> (ManualClock, HydraCache) {
    let clock = ManualClock::new();
    let cache = HydraCache::local().max_capacity(1_000).eviction(eviction).clock(clock.clone()).build();
    (clock, cache)
}

#[tokio::test]
async fn the_ttl_starts_with_the_load() {
    for eviction in EVICTIONS {
        let (clock, cache) = timed(eviction);
        let source = Source::new(1);
        let (gate, load) = source.gated();
        let mut call = pin!(cache.get_or_insert_with("k", CacheOptions::new().ttl(2 * SECOND), || load));
        assert!(poll!(call.as_mut()).is_pending());
        clock.advance(SECOND);
        gate.open();
        let row = call.await.unwrap();
        assert_eq!(cache.peek("k").unwrap(), Some(row), "{eviction:?}: half of the TTL is left");
        clock.advance(SECOND);
        assert_eq!(cache.peek::<crate::support::source::Row>("k").unwrap(), None, "{eviction:?}");
    }
}

#[tokio::test]
async fn a_load_after_an_expiry_returns_a_fresh_value() {
    for eviction in EVICTIONS {
        let (_, cache) = timed(eviction);
        let source = Source::new(1);
        cache.put("k", source.row(), CacheOptions::new()).await.unwrap();
        assert!(cache.expire_key("k").await.unwrap(), "the entry was readable");
        assert!(!cache.expire_key("k").await.unwrap(), "the entry has already expired");
        source.bump();
        let row = cache.get_or_insert_with("k", CacheOptions::new(), || source.load()).await.unwrap();
        assert_eq!(row.version, 1, "{eviction:?}");
        assert_eq!(cache.sweep(), 0, "{eviction:?}: the expired entry was replaced");
        assert_eq!(cache.get("k").await.unwrap(), Some(row), "{eviction:?}");
    }
}

#[tokio::test]
async fn a_sweep_during_a_load_does_not_remove_the_loaded_value() {
    for eviction in EVICTIONS {
        let (clock, cache) = timed(eviction);
        let source = Source::new(1);
        let options = || CacheOptions::new().ttl(SECOND);
        cache.put("k", source.row(), options()).await.unwrap();
        clock.advance(SECOND);
        source.bump();
        let (gate, load) = source.gated();
        let mut call = pin!(cache.get_or_insert_with("k", options(), || load));
        assert!(poll!(call.as_mut()).is_pending());
        assert_eq!(cache.sweep(), 1, "{eviction:?}: the expired entry");
        gate.open();
        let row = call.await.unwrap();
        assert_eq!(cache.sweep(), 0, "{eviction:?}");
        assert_eq!(cache.get("k").await.unwrap(), Some(row), "{eviction:?}");
    }
}

/// The removal of an expired entry and the put of a fresh one happen concurrently. A removal by key, instead
/// of by entry, would sometimes remove the fresh entry.
#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "a long race")]
fn removing_an_expired_entry_never_removes_its_successor() {
    const ROUNDS: u64 = 20_000;
    for eviction in EVICTIONS {
        let (clock, cache) = timed(eviction);
        let over = AtomicBool::new(false);
        std::thread::scope(|threads| {
            threads.spawn(|| {
                while !over.load(Ordering::Relaxed) {
                    cache.sweep();
                }
            });
            threads.spawn(|| {
                while !over.load(Ordering::Relaxed) {
                    // A reader also finds the expired entry. The writer checks the results.
                    let _ = cache.peek::<u64>("k");
                }
            });
            let mut lost = 0;
            for round in 0..ROUNDS {
                cache.put("k", round, CacheOptions::new().ttl(Duration::from_nanos(1))).fire();
                clock.advance(Duration::from_nanos(1));
                cache.put("k", round, CacheOptions::new().no_ttl()).fire();
                lost += u64::from(cache.peek("k").unwrap() != Some(round));
            }
            over.store(true, Ordering::Relaxed);
            assert_eq!(lost, 0, "{eviction:?}: lost fresh entries in {ROUNDS} rounds");
        });
    }
}
