//! Refresh windows, timeouts and `none` on bulk functions.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use hydracache::testing::ManualClock;
use hydracache::{HydraCache, LoadError, Runtime, cached, cached_impl};

use crate::support::{Desk, finish_refreshes, runtime_over, settle, with_one_blocking_thread};

#[derive(Debug, Clone, PartialEq)]
enum Failure {
    Down,
    Revoked,
    Timeout,
}

impl From<LoadError> for Failure {
    fn from(_: LoadError) -> Self {
        Self::Timeout
    }
}

/// Each row below 100 has the version. Version 9 is revoked.
#[derive(Debug, Clone, Default)]
struct Source {
    desk: Desk,
    version: Arc<AtomicU64>,
}

type Rows = Result<HashMap<u64, u64>, Failure>;

impl Source {
    async fn query(&self, ids: &[u64]) -> Rows {
        let version = self.version.load(SeqCst);
        self.desk.load(ids).await.map_err(|_| Failure::Down)?;
        let found = ids.iter().filter(|id| **id < 100).map(|id| (*id, version));
        if version == 9 { Err(Failure::Revoked) } else { Ok(found.collect()) }
    }
}

fn timed(test: impl AsyncFnOnce(&Source, &dyn Fn(u64))) {
    let clock = ManualClock::new();
    let runtime = runtime_over(HydraCache::local().clock(clock.clone()).build());
    let advance = |seconds| clock.advance(Duration::from_secs(seconds));
    with_one_blocking_thread(runtime.scope(test(&Source::default(), &advance)));
}

#[cached(name = "bulk_options.ahead", bulk = ids, skip(source), ttl = "60s", refresh_ahead = "10s")]
async fn ahead(source: &Source, ids: &[u64]) -> Result<HashMap<u64, u64>, Failure> {
    source.query(ids).await
}

#[cached(name = "bulk_options.blocking", bulk = ids, skip(source), ttl = "60s", refresh_ahead = "10s")]
fn blocking(source: &Source, ids: Vec<u64>) -> Result<HashMap<u64, u64>, Failure> {
    futures_util::FutureExt::now_or_never(source.query(&ids)).unwrap()
}

#[test]
fn the_due_keys_of_a_call_are_refreshed_with_one_query() {
    for is_async in [true, false] {
        timed(async |source, advance| {
            let call = async |ids: &[u64]| {
                let rows =
                    if is_async { ahead(source, ids).await } else { blocking(source, ids.into()) }.unwrap();
                finish_refreshes().await;
                ids.iter().map(|id| rows[id]).collect::<Vec<_>>()
            };
            call(&[1, 2]).await;
            advance(30);
            call(&[3]).await;
            advance(25);
            source.version.store(1, SeqCst);
            assert_eq!(call(&[1, 2, 3]).await, [0, 0, 0]);
            assert_eq!(call(&[1, 2, 3]).await, [1, 1, 0]);
            assert_eq!(source.desk.asked()[2..], [[1, 2]]);
        });
    }
}

#[test]
fn an_invalidation_during_a_refresh_is_final() {
    timed(async |_, advance| {
        let source = Source { desk: Desk::closed(), ..Source::default() };
        source.desk.open(1);
        ahead(&source, &[1, 2]).await.unwrap();
        advance(55);
        ahead(&source, &[1, 2]).await.unwrap();
        settle().await;
        ahead::invalidate(&1).await.unwrap();
        source.desk.open(1);
        settle().await;
        advance(30);
        assert_eq!((ahead::peek(&1), ahead::peek(&2)), (None, Some(0)));
    });
}

#[cached_impl(name = "bulk_options.source", receiver = skip)]
impl Source {
    #[cached(bulk = ids, batch, ttl = "60s", stale_while_revalidate = "1h")]
    async fn merged(&self, ids: &[u64]) -> Result<HashMap<u64, u64>, Failure> {
        self.query(ids).await
    }
}

#[test]
fn with_batch_the_due_keys_of_many_calls_are_refreshed_together() {
    timed(async |source, advance| {
        let one = |id| Source::merged_cache().one(source, id);
        join_all((0..50).map(one)).await;
        advance(61);
        source.version.store(1, SeqCst);
        let began = Instant::now();
        for id in 0..50 {
            assert_eq!(one(id).await, Ok(Some(0)));
            tokio::task::yield_now().await;
        }
        settle().await;
        let batches = 1 + usize::try_from(began.elapsed().as_millis() / 100).unwrap();
        while (0..50).any(|id| Source::merged_cache().peek(&id) != Some(1)) {
            assert!(began.elapsed() < Duration::from_mins(1));
            tokio::task::yield_now().await;
        }
        assert!(source.desk.loads() <= 1 + batches, "{:?}", source.desk.asked());
    });
}

#[cached(
    name = "bulk_options.fallback", bulk = ids, skip(source), ttl = "60s", load_timeout = "5s",
    stale_on_error = "1h", stale_if = |error| *error != Failure::Revoked, retry_after = "10s",
)]
async fn fallback(source: &Source, ids: &[u64]) -> Result<HashMap<u64, u64>, Failure> {
    source.query(ids).await
}

#[test]
fn stale_values_replace_an_error_only_if_each_key_has_one() {
    timed(async |source, advance| {
        let old = fallback(source, &[1, 2]).await;
        advance(61);
        source.desk.fail(true);
        assert_eq!(fallback(source, &[1, 2]).await, old);
        assert_eq!((fallback(source, &[1, 2]).await, source.desk.loads()), (old, 2), "the back-off holds");
        advance(11);
        assert_eq!(fallback(source, &[1, 3]).await, Err(Failure::Down));
        assert_eq!(fallback::stats().stale_on_error_served, 4, "the failed call has served nothing");
        advance(11);
        source.desk.fail(false);
        source.version.store(9, SeqCst);
        assert_eq!(fallback::one(source, 1).await, Err(Failure::Revoked));
        source.desk.fail(true);
        assert_eq!(fallback::one(source, 1).await, Err(Failure::Down), "the answer has removed the value");
    });
}

#[test]
fn a_load_that_takes_too_long_fails_for_its_waiters_too() {
    timed(async |_, advance| {
        let hung = Source { desk: Desk::closed(), ..Source::default() };
        let clock = async {
            settle().await;
            advance(5);
        };
        let (leader, waiter, ()) =
            futures_util::join!(fallback(&hung, &[1, 2]), fallback::one(&hung, 2), clock);
        assert_eq!((leader, waiter), (Err(Failure::Timeout), Err(Failure::Timeout)));
        assert_eq!((fallback::stats().load_timeouts, hung.desk.loads()), (2, 1));
    });
}

#[cached(name = "bulk_options.remembers", bulk = ids, skip(source), ttl = "60s", none = "5s", tags = ["absent:{ids}"])]
async fn remembers(source: &Source, ids: &[u64]) -> Result<HashMap<u64, u64>, Failure> {
    source.query(ids).await
}

#[cached(name = "bulk_options.outer", skip(source))]
async fn outer(source: &Source, id: u64) -> Option<u64> {
    remembers::one(source, id).await.unwrap()
}

#[test]
fn none_caches_a_key_that_the_function_leaves_out() {
    timed(async |source, advance| {
        let loads = async || (remembers(source, &[1, 100]).await.unwrap().len(), source.desk.loads());
        assert_eq!([loads().await, loads().await], [(1, 1); 2]);
        assert_eq!((remembers::peek(&100), remembers::stats().hits), (None, 2));
        advance(5);
        assert_eq!([loads().await, loads().await], [(1, 2); 2]);
        assert_eq!(outer(source, 100).await, None);
        Runtime::current().default_cache().invalidate_tag("absent:100").await.unwrap();
        assert_eq!((outer::peek(100), loads().await), (None, (1, 3)));
        remembers::put(&100, 7).await.unwrap();
        assert_eq!(outer(source, 100).await, Some(7));
    });
}

#[cached(name = "bulk_options.optional", bulk = ids, skip(desk), none = "5s")]
async fn optional(desk: &Desk, ids: &[u64]) -> HashMap<u64, Option<u64>> {
    desk.load(ids).await.unwrap();
    ids.iter().filter(|id| **id < 100).map(|id| (*id, None)).collect()
}

#[test]
fn with_optional_values_none_is_about_them_alone() {
    timed(async |source, advance| {
        for seconds in [0, 5, 0] {
            optional(&source.desk, &[1, 100]).await;
            advance(seconds);
        }
        assert_eq!(source.desk.asked(), [vec![1, 100], vec![100], vec![1, 100]]);
    });
}

#[cached(name = "bulk_options.dangling", bulk = ids, skip(source), ttl = "60s", none = "cache", stale_on_error = "1h")]
async fn dangling(source: &Source, ids: &[u64]) -> Result<HashMap<u64, u64>, Failure> {
    source.query(ids).await
}

#[test]
fn a_missing_key_has_no_stale_value() {
    timed(async |source, advance| {
        let old = dangling(source, &[1, 100]).await;
        advance(61);
        source.desk.fail(true);
        assert_eq!(dangling(source, &[1]).await, old);
        assert_eq!(dangling(source, &[1, 100]).await, Err(Failure::Down));
    });
}

#[cached(name = "bulk_options.hurried", bulk = ids, batch, skip(source), load_timeout = "4ms")]
async fn hurried(source: &Source, ids: &[u64]) -> Result<HashMap<u64, u64>, Failure> {
    if ids.len() > 1 { Err(Failure::Down) } else { source.query(ids).await }
}

#[test]
fn a_caller_waits_for_its_turn_only_for_a_part_of_its_load_timeout() {
    timed(async |_, _| {
        let slow = Source { desk: Desk::closed(), ..Source::default() };
        // The clock of the cache stands still, so no load times out. The usual wait is a second.
        let watch = async {
            let (began, mut waits) = (Instant::now(), 0);
            while slow.desk.loads() < 20 {
                tokio::time::sleep(Duration::from_millis(10)).await;
                waits += 1;
            }
            slow.desk.open(20);
            assert!(waits < 50, "{:?}", began.elapsed());
        };
        let (rows, ()) = tokio::join!(join_all((0..20).map(|id| hurried::one(&slow, id))), watch);
        assert!(rows.iter().all(Result::is_ok));
    });
}
