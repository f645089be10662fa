//! `stale_if`: an outage allows a stale value, and a refusal ends it.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::join_all;
use futures_util::poll;
use hydracache::testing::ManualClock;
use hydracache::{HydraCache, cached};

use crate::support::{Desk, finish_refreshes, runtime_over, with_one_blocking_thread};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Refusal {
    Down,
    Revoked,
}

/// Knows the owner of an API key.
#[derive(Debug, Clone)]
struct Keys(Arc<Mutex<Result<u64, Refusal>>>);

impl Keys {
    fn set(&self, answer: Result<u64, Refusal>) {
        *self.0.lock().unwrap() = answer;
    }

    fn owner(&self) -> Result<u64, Refusal> {
        *self.0.lock().unwrap()
    }
}

/// Runs a test with a manual clock, and a source in which the owner is 7.
async fn timed<F: Future>(test: impl FnOnce(ManualClock, Keys) -> F) -> F::Output {
    let (clock, keys) = (ManualClock::new(), Keys(Arc::new(Mutex::new(Ok(7)))));
    runtime_over(HydraCache::local().clock(clock.clone()).build()).scope(test(clock, keys)).await
}

fn seconds(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

#[cached(skip(keys), ttl = "10s", stale_on_error = "1h", stale_if = |error| *error == Refusal::Down)]
async fn owner(keys: &Keys) -> Result<u64, Refusal> {
    keys.owner()
}

#[cached(skip(keys), ttl = "10s", stale_on_error = "1h", stale_if = |error| *error == Refusal::Down)]
fn owner_blocking(keys: &Keys) -> Result<u64, Refusal> {
    keys.owner()
}

async fn outage_then_refusal(clock: &ManualClock, keys: &Keys, call: impl AsyncFn() -> Result<u64, Refusal>) {
    assert_eq!(call().await, Ok(7));
    for (answer, expected, why) in [
        (Err(Refusal::Down), Ok(7), "an outage allows the stale value"),
        (Err(Refusal::Revoked), Err(Refusal::Revoked), "a refusal does not"),
        (Err(Refusal::Down), Err(Refusal::Down), "the refusal has removed the value"),
        (Ok(8), Ok(8), "a new value is loaded"),
    ] {
        keys.set(answer);
        clock.advance(seconds(20));
        assert_eq!((call().await, call().await), (expected, expected), "{why}");
    }
}

#[tokio::test]
async fn a_refusal_is_returned_and_removes_the_stale_value() {
    timed(async |clock, keys| outage_then_refusal(&clock, &keys, async || owner(&keys).await).await).await;
}

#[tokio::test]
async fn a_blocking_function_returns_a_refusal_too() {
    timed(async |clock, keys| outage_then_refusal(&clock, &keys, async || owner_blocking(&keys)).await).await;
}

#[cached(skip(keys, desk), ttl = "10s", stale_on_error = "1h", stale_if = |error| *error == Refusal::Down)]
async fn slow(keys: &Keys, desk: &Desk) -> Result<u64, Refusal> {
    desk.load(&[]).await.unwrap();
    keys.owner()
}

#[derive(Debug)]
struct NotClone(Refusal);

#[cached(skip(keys, desk), ttl = "10s", stale_on_error = "1h", stale_if = |error| error.0 == Refusal::Down)]
async fn slow_unshared(keys: &Keys, desk: &Desk) -> Result<u64, NotClone> {
    desk.load(&[]).await.unwrap();
    keys.owner().map_err(NotClone)
}

async fn with_waiters(clock: &ManualClock, keys: &Keys, call: impl AsyncFn(&Desk) -> Result<u64, Refusal>) {
    assert_eq!(call(&Desk::default()).await, Ok(7));
    for (error, expected) in [(Refusal::Down, Ok(7)), (Refusal::Revoked, Err(Refusal::Revoked))] {
        keys.set(Err(error));
        clock.advance(seconds(20));
        let desk = Desk::closed();
        let mut calls = join_all((0..4).map(|_| call(&desk)));
        assert!(poll!(&mut calls).is_pending());
        assert_eq!(desk.loads(), 1);
        desk.open(4);
        assert_eq!(calls.await, [expected; 4]);
    }
}

#[tokio::test]
async fn waiters_get_what_the_leader_gets() {
    timed(async |clock, keys| with_waiters(&clock, &keys, async |desk| slow(&keys, desk).await).await).await;
}

#[tokio::test]
async fn waiters_get_a_refusal_that_cannot_be_cloned() {
    timed(async |clock, keys| {
        let call = async |desk: &Desk| slow_unshared(&keys, desk).await.map_err(|error| error.0);
        with_waiters(&clock, &keys, call).await;
    })
    .await;
}

#[cached(skip(keys), ttl = "10s", stale_while_revalidate = "1h", stale_if = |error| *error == Refusal::Down)]
async fn revalidated(keys: &Keys) -> Result<u64, Refusal> {
    keys.owner()
}

#[cached(skip(keys), ttl = "1h", refresh_ahead = "3590s", stale_if = |error| *error == Refusal::Down)]
async fn ahead(keys: &Keys) -> Result<u64, Refusal> {
    keys.owner()
}

#[cached(skip(keys), ttl = "10s", stale_while_revalidate = "1h", stale_if = |error| *error == Refusal::Down)]
fn revalidated_blocking(keys: &Keys) -> Result<u64, Refusal> {
    keys.owner()
}

async fn in_the_background(clock: &ManualClock, keys: &Keys, call: impl AsyncFn() -> Result<u64, Refusal>) {
    keys.set(Ok(7));
    assert_eq!(call().await, Ok(7));
    for (error, expected) in [(Refusal::Down, Ok(7)), (Refusal::Revoked, Err(Refusal::Revoked))] {
        keys.set(Err(error));
        clock.advance(seconds(20));
        assert_eq!(call().await, Ok(7), "this call starts the refresh");
        finish_refreshes().await;
        assert_eq!(call().await, expected);
        finish_refreshes().await;
    }
}

#[test]
fn a_refusal_in_the_background_removes_the_value() {
    with_one_blocking_thread(timed(async |clock, keys| {
        in_the_background(&clock, &keys, async || revalidated(&keys).await).await;
        in_the_background(&clock, &keys, async || ahead(&keys).await).await;
        in_the_background(&clock, &keys, async || revalidated_blocking(&keys)).await;
    }));
}

#[cached(skip(keys, desk), ttl = "1d")]
async fn greeting(keys: &Keys, desk: &Desk) -> Result<u64, Refusal> {
    desk.load(&[]).await.unwrap();
    owner(keys).await
}

#[tokio::test]
async fn a_refusal_invalidates_what_was_computed_from_the_value() {
    timed(async |clock, keys| {
        let desk = Desk::default();
        assert_eq!(greeting(&keys, &desk).await, Ok(7));

        keys.set(Err(Refusal::Down));
        clock.advance(seconds(20));
        assert_eq!(owner(&keys).await, Ok(7));
        assert_eq!((greeting(&keys, &desk).await, desk.loads()), (Ok(7), 1), "an outage is no answer");

        keys.set(Err(Refusal::Revoked));
        clock.advance(seconds(20));
        assert_eq!(owner(&keys).await, Err(Refusal::Revoked));
        assert_eq!(greeting(&keys, &desk).await, Err(Refusal::Revoked));
    })
    .await;
}

#[cached(skip(keys))]
async fn is_known(keys: &Keys) -> bool {
    ahead(keys).await.is_ok()
}

#[test]
fn a_refusal_in_the_background_invalidates_the_callers_too() {
    with_one_blocking_thread(timed(async |clock, keys| {
        assert!(is_known(&keys).await);
        keys.set(Err(Refusal::Revoked));
        clock.advance(seconds(20));
        assert_eq!(ahead(&keys).await, Ok(7), "this call starts the refresh");
        finish_refreshes().await;
        assert!(!is_known(&keys).await);

        assert_eq!(ahead(&keys).await, Err(Refusal::Revoked));
        assert_eq!(is_known::peek(), Some(false), "a repeated refusal removes no value");
    }));
}

#[cached(bulk = ids, skip(keys), ttl = "10s", stale_on_error = "1h", stale_if = |_| false)]
async fn owners(keys: &Keys, ids: &[u64]) -> Result<HashMap<u64, u64>, Refusal> {
    let owner = keys.owner()?;
    Ok(ids.iter().map(|id| (*id, owner)).collect())
}

#[cached(skip(keys), ttl = "1d")]
async fn are_known(keys: &Keys) -> bool {
    owners(keys, &[1, 2]).await.is_ok()
}

#[tokio::test]
async fn a_refusal_of_a_bulk_function_invalidates_its_callers() {
    timed(async |clock, keys| {
        assert!(are_known(&keys).await);
        keys.set(Err(Refusal::Revoked));
        clock.advance(seconds(20));
        assert_eq!(owners(&keys, &[2]).await, Err(Refusal::Revoked));
        assert!(!are_known(&keys).await);
    })
    .await;
}
