//! Stale values while the tier fails.

use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use hydracache::testing::{InMemoryTier, ManualClock};
use hydracache::{HydraCache, Runtime, cached};

use crate::support::{Source, load, on};

#[cached(ttl = "1m", stale_on_error = "1h", soft_timeout = "50ms")]
async fn price() -> Result<u64, &'static str> {
    load()
}

#[cached(ttl = "1m", stale_on_error = "1h", memory_only)]
async fn in_memory() -> Result<u64, &'static str> {
    load()
}

#[tokio::test]
async fn a_value_that_the_tier_cannot_confirm_is_served_only_on_request() {
    for (serves, expected) in [(false, Err("the source is down")), (true, Ok(1))] {
        let (tier, clock) = (InMemoryTier::new(), ManualClock::new());
        let source = std::sync::Arc::new(Source { version: 1.into(), ..Source::default() });
        let cache = HydraCache::local()
            .clock(clock.clone())
            .tier(tier.same_connection())
            .tier_timeout(Duration::from_hours(1));
        let process = Runtime::builder()
            .cache(cache.serve_unverified_stale(serves))
            .provide(source.clone())
            .build()
            .unwrap();
        on(&process, price()).await.unwrap();
        source.version.store(0, SeqCst);
        tier.freeze();
        clock.advance(Duration::from_mins(2));
        let mut call = std::pin::pin!(process.scope(price()));
        let mut waited = Duration::ZERO;
        let answer = loop {
            tokio::select! {
                biased;
                answer = &mut call => break answer,
                () = tokio::task::yield_now() => {}
            }
            clock.advance(Duration::from_millis(10));
            waited += Duration::from_millis(10);
            assert!(waited < Duration::from_secs(1), "the soft timeout does not end the wait");
        };
        assert_eq!(
            (answer, process.default_cache().stats().unverified_stale),
            (expected, u64::from(!serves))
        );
    }
}

#[tokio::test]
async fn stale_values_survive_a_new_connection_unless_they_were_invalidated() {
    for (is_invalidated, expected) in [(false, Ok(1)), (true, Err("the source is down"))] {
        let (tier, clock) = (InMemoryTier::new(), ManualClock::new());
        let source = std::sync::Arc::new(Source { version: 1.into(), ..Source::default() });
        let process = |tier| {
            Runtime::builder()
                .cache(HydraCache::local().clock(clock.clone()).tier(tier))
                .provide(source.clone())
                .build()
                .unwrap()
        };
        let (reader, both) = (process(tier.same_connection()), async || [price().await, in_memory().await]);
        assert_eq!(on(&reader, both()).await, [Ok(1); 2]);
        source.version.store(0, SeqCst);
        tier.disconnect();
        if is_invalidated {
            on(&process(tier.clone()), async { (price::invalidate().await, in_memory::invalidate().await) })
                .await
                .0
                .unwrap();
        }
        clock.advance(Duration::from_mins(2));
        tier.resume();
        assert_eq!(on(&reader, both()).await, [expected; 2]);
    }
}
