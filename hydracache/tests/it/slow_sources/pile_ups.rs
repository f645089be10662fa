//! Loads that outlive their callers can fill a connection pool. The cache reports that, and nothing else.

use std::sync::Arc;

use futures_util::FutureExt as _;
use futures_util::future::join_all;
use hydracache::{HydraCache, LoadError, Runtime, cached};
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};

use super::{HANGS, millis, one_by_one, seconds, simulate};
use crate::support::simulated;

/// A source with ten connections.
#[derive(Clone)]
struct Pool(Arc<Semaphore>);

type Answer = Result<(), LoadError>;

impl Pool {
    fn new() -> Self {
        Self(Arc::new(Semaphore::new(10)))
    }

    /// `takes` is in milliseconds.
    async fn query(self, takes: u64) -> Answer {
        let _connection = self.0.acquire().await;
        sleep(millis(takes)).await;
        Ok(())
    }
}

#[cached(skip(pool, takes), adopt = true)]
async fn plain(pool: Pool, id: u64, takes: u64) -> Answer {
    pool.query(takes).await
}

#[cached(skip(pool, takes), load_timeout = "2s", adopt = true)]
async fn with_timeout(pool: Pool, id: u64, takes: u64) -> Answer {
    pool.query(takes).await
}

#[cached(skip(pool, takes))]
async fn not_adopted(pool: Pool, id: u64, takes: u64) -> Answer {
    pool.query(takes).await
}

fn is_listed() -> bool {
    Runtime::current().problems().iter().any(|problem| problem.contains("pile up"))
}

/// One query in thirty takes 30 s.
fn with_slow_tail(id: u64) -> u64 {
    if id.is_multiple_of(30) { 30_000 } else { 100 }
}

/// Twenty callers a second, each with another key and a deadline of 2 s. Returns how many of them fail.
async fn failures<F>(function: fn(Pool, u64, u64) -> F, callers: u64) -> usize
where
    F: Future<Output = Answer> + Send + 'static,
{
    let pool = Pool::new();
    let call = |id| timeout(seconds(2), function(pool.clone(), id, with_slow_tail(id)));
    one_by_one(callers, 50, call).await.iter().filter(|result| !matches!(result, Ok(Ok(())))).count()
}

/// The slow loads soon become the usual ones, which must not end the report.
#[test]
fn a_pile_up_is_listed_while_it_lasts() {
    simulate(async || {
        let traffic = tokio::spawn(failures(plain, 12_000));
        for _ in 0..13 {
            sleep(seconds(45)).await;
            assert!(is_listed());
        }
        assert!(traffic.await.unwrap() > 10_000);
        sleep(seconds(240)).await;
        assert!(!is_listed());
    });
}

#[test]
fn each_cure_fails_only_the_slow_calls() {
    let outcome = async |failures: usize| (failures, Runtime::current().problems());
    let cured = (80, Vec::new());
    assert_eq!(simulate(async || outcome(failures(with_timeout, 2_400).await).await), cured);
    assert_eq!(simulate(async || outcome(failures(not_adopted, 2_400).await).await), cured);
    let limited = HydraCache::local().max_detached_loads(2);
    assert_eq!(simulated(limited, async || outcome(failures(plain, 2_400).await).await), cured);
}

#[test]
fn loads_that_hang_for_long_stay_listed_beside_healthy_ones() {
    simulated(HydraCache::local().detached_load_timeout(seconds(3_600)), async || {
        plain(Pool::new(), 0, 100).await.unwrap();
        one_by_one(12, 5_000, |id| timeout(seconds(2), plain(Pool::new(), 1 + id, HANGS))).await;
        for id in 100..110 {
            plain(Pool::new(), id, 100).await.unwrap();
            sleep(seconds(60)).await;
            assert!(is_listed());
        }
    });
}

/// Asserts that the `traffic` leaves at least this many loads without a caller, and is not reported.
fn assert_not_listed(least: u64, traffic: impl AsyncFnOnce(Pool)) {
    simulate(async || {
        traffic(Pool::new()).await;
        sleep(seconds(60)).await;
        assert!(plain::stats().adopted >= least, "{:?}", plain::stats());
        assert!(!is_listed());
    });
}

#[test]
fn a_cold_start_is_no_pile_up() {
    for takes in [100, 1_500, 20_000] {
        assert_not_listed(40, async |pool| {
            join_all((0..250).map(|id| timeout(seconds(2), plain(pool.clone(), id, takes)))).await;
        });
    }
}

#[test]
fn prefetches_are_no_pile_up() {
    assert_not_listed(500, async |pool| {
        plain(pool.clone(), 0, 100).await.unwrap();
        for id in 1..2_400 {
            plain(pool.clone(), id, with_slow_tail(id)).now_or_never();
            sleep(millis(50)).await;
        }
    });
}

#[test]
fn a_few_disconnects_are_no_pile_up() {
    assert_not_listed(60, async |pool| {
        plain(pool.clone(), 0, 100).await.unwrap();
        one_by_one(60, 5_000, |id| timeout(seconds(2), plain(pool.clone(), 1 + id, 30_000))).await;
    });
}

#[test]
fn loads_that_are_always_slow_are_no_pile_up() {
    assert_not_listed(120, async |_| {
        one_by_one(120, 1_000, |id| timeout(seconds(2), plain(Pool::new(), id, 20_000))).await;
    });
}
