//! Which calls may take the load of another: calls inside different writes, and calls after a deadline.

use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::Duration;

use futures_util::future::join_all;
use hydracache::prelude::*;
#[cfg(feature = "sharing")]
use hydracache::testing::InMemoryTier;
use hydracache_runtime::PlantedBug;
use tokio::spawn;
use tokio::time::Instant;

use crate::simulation::{holds_and_notices, millis, simulate, sleep, timed, use_cache};

#[invalidates(tags = ["user:{id}"])]
async fn edit<T>(id: u64, body: impl Future<Output = T>) -> T {
    body.await
}

#[cached]
async fn token() {
    sleep(100).await;
}

#[test]
fn fifty_writes_share_one_login() {
    holds_and_notices(1, &[PlantedBug::WritesShareNoLoad], async || {
        join_all((0..50).map(|id| edit(id, token()))).await;
        token::stats().loads
    });
}

/// `seen` is what the transaction of the caller sees.
#[cached(skip(seen))]
async fn setting(seen: Result<u64, &'static str>) -> Result<u64, &'static str> {
    sleep(10).await;
    seen
}

/// Unlike a tag, a key cannot concern the error of another function. So that error is not private.
#[invalidates(token())]
async fn log_out(seen: Result<u64, &'static str>) -> Result<u64, &'static str> {
    setting(seen).await
}

#[test]
fn a_write_does_not_get_the_error_of_another_transaction() {
    holds_and_notices(false, &[PlantedBug::WriteTakesAnswerOfOtherWrite], async || {
        let (_, second) = tokio::join!(biased; log_out(Err("aborted")), log_out(Ok(1)));
        second.is_err()
    });
}

#[test]
fn if_the_shared_load_stores_nothing_the_other_writes_load_at_once() {
    simulate(async || {
        assert_eq!(timed(join_all((0..50).map(|id| edit(id, setting(Err("aborted")))))).await, 20);
    });
}

#[cached(skip(seen), tags = ["user:{id}"])]
async fn name(id: u64, seen: &'static str) -> &'static str {
    sleep(10).await;
    seen
}

#[cached(skip(seen))]
async fn greeting(id: u64, seen: &'static str) -> &'static str {
    name(id, seen).await
}

#[test]
fn each_write_reads_its_own_row_and_none_that_another_has_not_committed() {
    simulate(async || {
        let writer_first = tokio::join!(biased; edit(1, greeting(1, "new")), edit(2, greeting(1, "old")));
        let writer_last = tokio::join!(biased; edit(4, greeting(3, "old")), edit(3, greeting(3, "new")));
        assert_eq!((writer_first, writer_last), (("new", "old"), ("old", "new")));
    });
}

/// Returns the rest of its time.
#[cached(skip(end), ttl = |rest| *rest)]
async fn session(end: Instant) -> Result<Duration, &'static str> {
    end.checked_duration_since(Instant::now()).ok_or("expired")
}

#[cached(skip(end), ttl = "1h")]
async fn report(end: Instant) -> Result<(), &'static str> {
    session(end).await?;
    sleep(6_000).await;
    Ok(())
}

#[test]
fn a_call_after_the_deadline_of_its_session_does_not_get_the_report_of_an_earlier_load() {
    holds_and_notices(false, &[PlantedBug::LateWaiterIgnoresDeadline], async || {
        let end = Instant::now() + millis(1_000);
        let in_time = spawn(async move { tokio::join!(report(end), report(end)) });
        sleep(3_000).await;
        let is_served = report(end).await.is_ok();
        assert_eq!(in_time.await.unwrap(), (Ok(()), Ok(())));
        is_served
    });
}

#[cached(ttl = "10ms")]
async fn short_lived() {
    sleep(100).await;
}

#[test]
fn late_callers_share_a_load_that_outlasts_a_plain_ttl_or_is_not_stored() {
    simulate(async || {
        let cache = Runtime::current().default_cache().clone();
        let load_none = async || {
            sleep(100).await;
            Ok::<_, std::io::Error>(None::<u8>)
        };
        let call = async |delay| {
            sleep(delay).await;
            let absent = cache.get_or_load_optional("k", CacheOptions::new().skip_none(), load_none);
            tokio::join!(absent, short_lived()).0.unwrap();
        };
        join_all([0, 20, 40, 60].map(call)).await;
        assert_eq!((short_lived::stats().loads, cache.stats().loads), (1, 2));
    });
}

static SECRET: AtomicU64 = AtomicU64::new(0);

#[cached(memory_only)]
async fn secret(id: u64) -> u64 {
    SECRET.load(SeqCst)
}

#[cached]
async fn made_of_secret(id: u64) -> u64 {
    secret(id).await
}

/// Returns what a job reads after the commit.
#[invalidates(all(secret))]
async fn rotate_secrets() -> u64 {
    SECRET.fetch_add(1, SeqCst);
    spawn(made_of_secret(1)).await.unwrap()
}

/// With a tier, a caller knows such a value only by its digest and its function.
#[cfg(feature = "sharing")]
#[test]
fn a_write_of_a_whole_function_hides_the_callers_of_a_memory_only_function() {
    simulate(async || {
        let _cache = use_cache(HydraCache::local().tier(InMemoryTier::new()));
        assert_eq!((made_of_secret(1).await, rotate_secrets().await), (0, 1));
    });
}
