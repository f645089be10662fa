//! `drain` waits for the refreshes that are running, so that a short job or a frozen process finishes them.

use std::collections::HashMap;
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use hydracache::LocalBuilder;
use hydracache::prelude::*;
#[cfg(feature = "sharing")]
use hydracache::testing::InMemoryTier;
use hydracache::testing::ManualClock;

use crate::support::{Desk, Down, poll_once, runtime_over, settle};

const PATIENCE: Duration = Duration::from_secs(60);
const STALE: Duration = Duration::from_secs(61);

#[cached(skip(desk, source), ttl = "1m", stale_while_revalidate = "1h")]
async fn rate(desk: Desk, id: u64, source: u64) -> u64 {
    desk.load(&[id]).await.unwrap();
    source
}

/// A process whose rates 0 and 1 have the value 1, and have expired.
async fn with_expired_rates(cache: LocalBuilder) -> Runtime {
    let clock = ManualClock::new();
    let runtime = runtime_over(cache.clock(clock.clone()).build());
    for id in 0..2 {
        runtime.scope(rate(Desk::default(), id, 1)).await;
    }
    clock.advance(STALE);
    runtime
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn the_next_run_of_a_short_job_gets_the_refreshed_value() {
    let tier = InMemoryTier::new();
    let run = async |source| {
        let runtime = runtime_over(HydraCache::local().tier(tier.clone()).tier_timeout(PATIENCE).build());
        let answer = runtime.scope(rate(Desk::default(), 0, source)).await;
        runtime.default_cache().drain(PATIENCE).await.unwrap();
        // The count is read at once, because a job would exit now.
        (answer, runtime.default_cache().tier_status().unwrap().stores, runtime)
    };
    let (_, _, first) = run(1).await;
    first.scope(async { rate::expire(0).await.unwrap() }).await;
    let (answer, stores, _) = run(2).await;
    assert_eq!((answer, stores), (1, 1));
    assert_eq!(run(3).await.0, 2);
}

#[tokio::test]
async fn a_cache_waits_only_for_its_own_refreshes_and_the_process_for_all() {
    let runtime = with_expired_rates(HydraCache::local()).await;
    let desk = Desk::closed();
    assert_eq!(runtime.scope(rate(desk.clone(), 0, 2)).await, 1);
    let other = HydraCache::local().build();
    assert!(poll_once(&mut pin!(other.drain(PATIENCE))).is_ready());
    assert!(poll_once(&mut pin!(hydracache::drain(PATIENCE))).is_pending());

    desk.open(1);
    runtime.default_cache().drain(PATIENCE).await.unwrap();
    assert_eq!(runtime.sync_scope(|| rate::peek(0)), Some(2));
}

#[tokio::test]
async fn a_queued_refresh_is_not_waited_for() {
    let runtime = with_expired_rates(HydraCache::local().max_extra_loads(1)).await;
    let [running, queued] = [Desk::closed(), Desk::closed()];
    runtime.scope(rate(running.clone(), 0, 2)).await;
    runtime.scope(rate(queued.clone(), 1, 2)).await;
    let mut drain = pin!(runtime.default_cache().drain(PATIENCE));
    assert!(poll_once(&mut drain).is_pending());
    running.open(1);
    settle().await;
    assert_eq!(queued.asked(), [[1]], "it has begun meanwhile");
    assert!(poll_once(&mut drain).is_ready());
}

#[tokio::test]
async fn a_refresh_that_outlasts_the_timeout_is_no_error() {
    let runtime = with_expired_rates(HydraCache::local()).await;
    let desk = Desk::closed();
    runtime.scope(rate(desk.clone(), 0, 2)).await;
    runtime.default_cache().drain(Duration::from_millis(1)).await.unwrap();
    let mut next = pin!(runtime.default_cache().drain(Duration::from_millis(1)));
    assert!(poll_once(&mut next).is_ready(), "a source that hangs delays only one call");
    desk.open(1);
    settle().await;
    assert_eq!(runtime.sync_scope(|| rate::peek(0)), Some(2), "the refresh has gone on");
}

#[tokio::test]
async fn a_blocking_call_does_not_wait_for_a_refresh_on_its_own_thread() {
    let runtime = with_expired_rates(HydraCache::local()).await;
    runtime.scope(rate(Desk::default(), 0, 2)).await;
    let began = std::time::Instant::now();
    runtime.default_cache().drain_blocking(PATIENCE).unwrap();
    assert!(began.elapsed() < PATIENCE);
}

#[tokio::test]
async fn a_load_after_its_soft_timeout_is_waited_for_only_if_the_source_is_always_that_slow() {
    #[cached(skip(desk), ttl = "1m", stale_on_error = "1h", soft_timeout = "1s")]
    async fn price(desk: Desk) -> Result<(), Down> {
        desk.load(&[]).await
    }

    for (usual_millis, is_waited_for) in [(10, false), (2_000, true)] {
        let clock = ManualClock::new();
        let runtime = runtime_over(HydraCache::local().clock(clock.clone()).build());
        let desk = Desk::closed();
        // The source answers the first call, and hangs in the second.
        for (millis, answers) in [(usual_millis, 1), (1_000, 0)] {
            clock.advance(STALE);
            let mut call = pin!(runtime.scope(price(desk.clone())));
            assert!(poll_once(&mut call).is_pending());
            clock.advance(Duration::from_millis(millis));
            desk.open(answers);
            call.await.unwrap();
        }
        let mut drain = pin!(runtime.default_cache().drain(PATIENCE));
        assert_eq!(poll_once(&mut drain).is_pending(), is_waited_for);
    }
}

#[tokio::test]
async fn a_bulk_refresh_is_waited_for() {
    #[cached(bulk = ids, skip(source), ttl = "1m", stale_while_revalidate = "1h")]
    async fn rates(ids: Vec<u64>, source: u64) -> HashMap<u64, u64> {
        ids.iter().map(|id| (*id, source)).collect()
    }

    let clock = ManualClock::new();
    let runtime = runtime_over(HydraCache::local().clock(clock.clone()).build());
    runtime.scope(rates(vec![0], 1)).await;
    clock.advance(STALE);
    assert_eq!(runtime.scope(rates(vec![0], 2)).await[&0], 1);
    runtime.default_cache().drain(PATIENCE).await.unwrap();
    assert_eq!(runtime.sync_scope(|| rates::peek(&0)), Some(2));
}

#[test]
fn a_blocking_refresh_is_waited_for() {
    #[cached(skip(source), ttl = "1m", stale_while_revalidate = "1h")]
    fn blocking(source: Arc<Mutex<u64>>) -> u64 {
        *source.lock().unwrap()
    }

    let clock = ManualClock::new();
    let runtime = runtime_over(HydraCache::local().clock(clock.clone()).build());
    let source = Arc::new(Mutex::new(1));
    runtime.sync_scope(|| {
        blocking(Arc::clone(&source));
        clock.advance(STALE);
        let mut locked = source.lock().unwrap();
        *locked = 2;
        assert_eq!(blocking(Arc::clone(&source)), 1);
        assert!(poll_once(&mut pin!(runtime.default_cache().drain(PATIENCE))).is_pending());
        drop(locked);
        runtime.default_cache().drain_blocking(PATIENCE).unwrap();
        assert_eq!(blocking::peek(), Some(2));
    });
}
