//! A load reads a replica that lacks the write, and a call after the lag must not get its value.

use std::pin::pin;
use std::time::Duration;

use futures_util::FutureExt as _;
use hydracache_runtime::testing::{InMemoryTier, ManualClock};
use hydracache_runtime::{CacheOptions, HydraCache, PlantedBug};
use tokio::sync::oneshot;

use crate::must_go_red;

/// The bugs that the tests in this file detect.
pub(crate) const COVERED: &[PlantedBug] = &[
    PlantedBug::ProvisionalValueStays,
    PlantedBug::ProvisionalValueIsShared,
    PlantedBug::LateWaiterTakesProvisional,
];

const LAG: Duration = Duration::from_mins(1);

async fn read(cache: &HydraCache, is_old: impl Future<Output = bool> + Send + 'static) -> bool {
    cache.get_or_insert_with("row", CacheOptions::new().lag(LAG), || is_old).await.unwrap()
}

fn old_reads(scenario: impl AsyncFn(ManualClock) -> bool) -> u64 {
    tokio::runtime::Builder::new_current_thread()
        .build()
        .unwrap()
        .block_on(scenario(ManualClock::new()))
        .into()
}

#[test]
fn a_provisional_value_that_stays() {
    must_go_red(PlantedBug::ProvisionalValueStays, || {
        old_reads(async |clock| {
            let cache = HydraCache::local().clock(clock.clone()).build();
            cache.invalidate_key("row").await.unwrap();
            read(&cache, async { true }).await;
            clock.advance(LAG);
            read(&cache, async { false }).await
        })
    });
}

#[test]
fn a_provisional_value_in_the_tier() {
    must_go_red(PlantedBug::ProvisionalValueIsShared, || {
        old_reads(async |_| {
            let tier = InMemoryTier::new();
            let [here, there] =
                [(); 2].map(|()| HydraCache::local().tier(tier.clone()).tier_timeout(LAG).build());
            here.invalidate_key("row").await.unwrap();
            read(&here, async { true }).await;
            here.drain(LAG).await.unwrap();
            read(&there, async { false }).await
        })
    });
}

#[test]
fn a_waiter_that_arrives_after_the_lag() {
    must_go_red(PlantedBug::LateWaiterTakesProvisional, || {
        old_reads(async |clock| {
            let (cache, (release, released)) =
                (HydraCache::local().clock(clock.clone()).build(), oneshot::channel());
            // Shorter than the time after which a waiter would start a load of its own.
            let lag = Duration::from_millis(10);
            let slow = cache.get_or_insert_with("row", CacheOptions::new().lag(lag), || {
                released.map(|sent| sent.is_ok())
            });
            let (mut slow, mut late) = (pin!(slow), pin!(read(&cache, async { false })));
            assert!(slow.as_mut().now_or_never().is_none());
            clock.advance(lag);
            assert!(late.as_mut().now_or_never().is_none());
            release.send(()).unwrap();
            assert!(slow.await.unwrap());
            late.await
        })
    });
}
