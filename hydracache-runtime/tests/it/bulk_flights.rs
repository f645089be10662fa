//! Bulk calls share loads with single calls and with each other, without deadlocks.

use std::collections::HashMap;
use std::pin::pin;

use futures_util::future::join_all;
use futures_util::{FutureExt, poll};
use hydracache_runtime::{CacheResult, Error, ErrorKind, Eviction, HydraCache};

use crate::manual_bulk_source::ManualBulkSource;
use crate::refresh_scene::{ManualSource, settle};
use crate::support::{cache, plain, seconds, soon, timed};

over_all_stores! {
    soak:
    a_bulk_call_joins_the_load_of_a_single_call,
    a_single_call_joins_the_load_of_a_bulk_call,
    a_bulk_call_completes_its_own_loads_before_it_waits_for_others,
    bulk_calls_share_the_loads_of_common_keys,
    bulk_calls_with_keys_in_opposite_order_share_loads,
    keys_of_an_abandoned_load_are_loaded_by_the_waiting_call,
    a_failed_load_fails_for_all_waiting_bulk_calls,
    a_key_without_a_row_has_none_for_all_waiting_bulk_calls,
    a_missing_row_is_requested_again_by_calls_that_began_after_an_invalidation,
    the_error_of_a_bulk_load_is_returned_to_all_waiters,
    after_a_panic_the_waiters_load_again,
    a_loader_that_panics_before_it_returns_a_future_releases_its_keys,
    a_cancelled_bulk_load_continues_in_the_background,
    a_bulk_call_waits_at_most_until_the_wait_timeout,
}

fn single(
    cache: &HydraCache,
    key: &'static str,
    source: &ManualSource,
) -> impl Future<Output = CacheResult<u32>> + use<> {
    let (cache, source) = (cache.clone(), source.clone());
    async move { cache.get_or_load(key, plain(), || source.load()).await }
}

async fn a_bulk_call_joins_the_load_of_a_single_call(eviction: Eviction) {
    let (cache, source, bulk) = (cache(eviction), ManualSource::default(), ManualBulkSource::default());
    let mut first = pin!(single(&cache, "a", &source));
    assert!(poll!(first.as_mut()).is_pending());
    let mut many = pin!(bulk.call(&cache, &["a", "b"]));
    assert!(poll!(many.as_mut()).is_pending());
    assert_eq!(bulk.requested(), [["b"]], "the single call loads `a`");
    bulk.answer(&[("b", 2)]);
    assert!(poll!(many.as_mut()).is_pending());
    assert_eq!(cache.peek::<u32>("b").unwrap(), Some(2), "`b` is stored before `a` is loaded");
    source.answer(1);
    assert_eq!(first.await.unwrap(), 1);
    assert_eq!(many.await.unwrap(), HashMap::from([("a", 1), ("b", 2)]));
    let stats = cache.stats();
    assert_eq!((stats.misses, stats.joins, stats.loads, bulk.requested().len()), (2, 1, 2, 1));
}

async fn a_single_call_joins_the_load_of_a_bulk_call(eviction: Eviction) {
    let (cache, source, bulk) = (cache(eviction), ManualSource::default(), ManualBulkSource::default());
    let mut many = pin!(bulk.call(&cache, &["a", "b"]));
    assert!(poll!(many.as_mut()).is_pending());
    let mut singles = pin!(join_all(["b", "a", "b"].map(|key| single(&cache, key, &source))));
    assert!(poll!(singles.as_mut()).is_pending());
    bulk.answer(&[("a", 1), ("b", 2)]);
    many.await.unwrap();
    let values: Vec<u32> = singles.await.into_iter().map(Result::unwrap).collect();
    assert_eq!((values, source.runs(), cache.stats().joins), (vec![2, 1, 2], 0, 3));
}

/// The loader of `b` requests `a`, which the bulk call loads, while the bulk call waits for `b`. There is no
/// deadlock, because the bulk call completes `a` before it waits.
async fn a_bulk_call_completes_its_own_loads_before_it_waits_for_others(eviction: Eviction) {
    let (cache, source, bulk) = (cache(eviction), ManualSource::default(), ManualBulkSource::default());
    let (inner, gate) = (cache.clone(), source.load());
    let mut b = pin!(cache.get_or_load("b", plain(), || async move {
        gate.await.map_err(|_| Error::Backend("the gate was dropped"))?;
        inner.get_or_load("a", plain(), || async { Ok::<_, Error>(100_u32) }).await.map(|a| a + 1)
    }));
    assert!(poll!(b.as_mut()).is_pending());
    let mut many = pin!(bulk.call(&cache, &["b", "a"]));
    assert!(poll!(many.as_mut()).is_pending());
    source.answer(0);
    assert!(poll!(b.as_mut()).is_pending(), "the load of `b` waits for `a`");
    bulk.answer(&[("a", 1)]);
    assert!(poll!(many.as_mut()).is_pending(), "the bulk call waits for `b`");
    assert_eq!(b.await.unwrap(), 2);
    assert_eq!(many.await.unwrap(), HashMap::from([("a", 1), ("b", 2)]));
    assert_eq!(cache.stats().load_cycles, 0);
}

async fn bulk_calls_share_the_loads_of_common_keys(eviction: Eviction) {
    let (cache, one, other) = (cache(eviction), ManualBulkSource::default(), ManualBulkSource::default());
    let mut first = pin!(one.call(&cache, &["a", "b"]));
    assert!(poll!(first.as_mut()).is_pending());
    let mut second = pin!(other.call(&cache, &["b", "c"]));
    assert!(poll!(second.as_mut()).is_pending());
    assert_eq!((one.requested(), other.requested()), (vec![vec!["a", "b"]], vec![vec!["c"]]));
    other.answer(&[("c", 3)]);
    assert!(poll!(second.as_mut()).is_pending());
    one.answer(&[("a", 1), ("b", 2)]);
    assert_eq!(first.await.unwrap(), HashMap::from([("a", 1), ("b", 2)]));
    assert_eq!(second.await.unwrap(), HashMap::from([("b", 2), ("c", 3)]));
    assert_eq!(cache.stats().loads, 3);
}

async fn bulk_calls_with_keys_in_opposite_order_share_loads(eviction: Eviction) {
    let (cache, one, other) = (cache(eviction), ManualBulkSource::default(), ManualBulkSource::default());
    let mut first = pin!(one.call(&cache, &["a", "b", "c"]));
    assert!(poll!(first.as_mut()).is_pending());
    let mut second = pin!(other.call(&cache, &["c", "b", "a"]));
    assert!(poll!(second.as_mut()).is_pending());
    one.answer(&[("a", 1), ("b", 2), ("c", 3)]);
    assert_eq!(first.await.unwrap(), second.await.unwrap());
    assert_eq!(other.requested().len(), 0, "the second call must not load anything");
}

async fn keys_of_an_abandoned_load_are_loaded_by_the_waiting_call(eviction: Eviction) {
    let (cache, source, bulk) = (cache(eviction), ManualSource::default(), ManualBulkSource::default());
    let mut first = pin!(std::panic::AssertUnwindSafe(single(&cache, "a", &source)).catch_unwind());
    assert!(poll!(first.as_mut()).is_pending());
    let mut many = pin!(bulk.call(&cache, &["a", "b"]));
    assert!(poll!(many.as_mut()).is_pending());
    bulk.answer(&[("b", 2)]);
    assert!(poll!(many.as_mut()).is_pending());
    source.panic();
    first.await.expect_err("the panic propagates to the caller of the loader");
    assert!(poll!(many.as_mut()).is_pending());
    assert_eq!(bulk.requested(), [["b"], ["a"]]);
    bulk.answer(&[("a", 1)]);
    assert_eq!(many.await.unwrap(), HashMap::from([("a", 1), ("b", 2)]));
}

async fn a_failed_load_fails_for_all_waiting_bulk_calls(eviction: Eviction) {
    let (cache, source, bulk) = (cache(eviction), ManualSource::default(), ManualBulkSource::default());
    let mut first = pin!(single(&cache, "a", &source));
    assert!(poll!(first.as_mut()).is_pending());
    let mut many = pin!(bulk.call(&cache, &["a", "b"]));
    assert!(poll!(many.as_mut()).is_pending());
    bulk.answer(&[("b", 2)]);
    assert!(poll!(many.as_mut()).is_pending());
    source.fail();
    first.await.unwrap_err();
    many.await.unwrap_err();
    assert_eq!(bulk.requested(), [["b"]], "the error is shared, as between single calls");
    assert_eq!(cache.peek::<u32>("b").unwrap(), Some(2), "the successfully loaded row is stored");
}

async fn a_key_without_a_row_has_none_for_all_waiting_bulk_calls(eviction: Eviction) {
    let (cache, source) = (cache(eviction), ManualSource::default());
    let bulk = ManualBulkSource::default();
    let mut first = pin!(bulk.call(&cache, &["a", "b", "c"]));
    assert!(poll!(first.as_mut()).is_pending());
    let mut singles = pin!(join_all((0..10).map(|_| single(&cache, "b", &source))));
    assert!(poll!(singles.as_mut()).is_pending());
    let mut others = pin!(join_all((0..100).map(|_| bulk.call(&cache, &["c", "a"]))));
    assert!(poll!(others.as_mut()).is_pending());
    bulk.answer(&[("a", 1)]);
    assert_eq!(first.await.unwrap(), HashMap::from([("a", 1)]));
    for found in soon(others).await {
        assert_eq!(found.unwrap(), HashMap::from([("a", 1)]));
    }
    assert_eq!(bulk.requested(), [["a", "b", "c"]], "`c` is not requested again");
    assert!(poll!(singles.as_mut()).is_pending());
    assert_eq!(source.runs(), 1, "a single call needs a value, so one of them loads");
    source.answer(2);
    assert!(singles.await.into_iter().all(|value| value.unwrap() == 2));
}

/// The row is inserted after the load has read the source, and its tag is invalidated. A call that begins
/// after that must find the row, although it waits for the load that did not.
async fn a_missing_row_is_requested_again_by_calls_that_began_after_an_invalidation(eviction: Eviction) {
    let (cache, bulk) = (cache(eviction), ManualBulkSource::default());
    let mut first = pin!(bulk.call(&cache, &["a"]));
    assert!(poll!(first.as_mut()).is_pending());
    cache.invalidate_tag("a tag that only the row has").await.unwrap();
    let mut others = pin!(join_all((0..10).map(|_| bulk.call(&cache, &["a"]))));
    assert!(poll!(others.as_mut()).is_pending());
    assert_eq!(bulk.requested().len(), 1);
    bulk.answer(&[]);
    assert_eq!(first.await.unwrap(), HashMap::new());
    assert!(poll!(others.as_mut()).is_pending());
    assert_eq!(bulk.requested().len(), 2, "one load for all of them");
    bulk.answer(&[("a", 1)]);
    assert!(soon(others).await.into_iter().all(|found| found.unwrap() == HashMap::from([("a", 1)])));
}

async fn the_error_of_a_bulk_load_is_returned_to_all_waiters(eviction: Eviction) {
    let (cache, source) = (cache(eviction), ManualSource::default());
    let (one, other) = (ManualBulkSource::default(), ManualBulkSource::default());
    let mut many = pin!(one.call(&cache, &["a", "b"]));
    assert!(poll!(many.as_mut()).is_pending());
    let mut singles = pin!(join_all(["a", "b"].map(|key| single(&cache, key, &source))));
    assert!(poll!(singles.as_mut()).is_pending());
    let mut second = pin!(other.call(&cache, &["b", "c"]));
    assert!(poll!(second.as_mut()).is_pending());
    one.fail();
    for result in std::iter::once(many.await.map(|_| 0)).chain(singles.await) {
        let error = result.unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Load);
        assert_eq!(error.downcast_ref::<std::io::Error>().unwrap().to_string(), "the source failed");
    }
    assert_eq!(source.runs(), 0, "no waiter repeats the failed load");
    other.answer(&[("c", 3)]);
    drop(poll!(second.as_mut()));
    assert_eq!(cache.peek::<u32>("c").unwrap(), Some(3), "the row of the other call must be stored");
}

async fn after_a_panic_the_waiters_load_again(eviction: Eviction) {
    let (cache, source, bulk) = (cache(eviction), ManualSource::default(), ManualBulkSource::default());
    let mut many = pin!(std::panic::AssertUnwindSafe(bulk.call(&cache, &["a", "b"])).catch_unwind());
    assert!(poll!(many.as_mut()).is_pending());
    let mut singles = pin!(join_all(["a", "b", "a", "b"].map(|key| single(&cache, key, &source))));
    assert!(poll!(singles.as_mut()).is_pending());
    bulk.panic();
    many.await.expect_err("the panic propagates to the caller of the loader");
    assert!(poll!(singles.as_mut()).is_pending());
    assert_eq!(source.runs(), 2, "one waiter per key loads again");
    source.answer(1);
    source.answer(2);
    assert!(singles.await.into_iter().all(|result| result.is_ok()));
    assert_eq!(cache.stats().adopted, 0, "a load that panicked does not continue in the background");
}

async fn a_loader_that_panics_before_it_returns_a_future_releases_its_keys(eviction: Eviction) {
    let (cache, bulk) = (cache(eviction), ManualBulkSource::default());
    let doomed = |_| -> std::future::Ready<std::io::Result<Vec<(&'static str, u32)>>> {
        panic!("this loader panics for the test")
    };
    let call = cache.get_many_or_load(["a", "b"], plain(), doomed);
    std::panic::AssertUnwindSafe(call).catch_unwind().await.expect_err("the panic propagates to the caller");
    let mut next = pin!(bulk.call(&cache, &["a", "b"]));
    assert!(poll!(next.as_mut()).is_pending());
    bulk.answer(&[("a", 1), ("b", 2)]);
    assert_eq!(next.await.unwrap().len(), 2);
}

async fn a_cancelled_bulk_load_continues_in_the_background(eviction: Eviction) {
    let (cache, source, bulk) = (cache(eviction), ManualSource::default(), ManualBulkSource::default());
    let mut many = Box::pin(bulk.call(&cache, &["a", "b"]));
    assert!(poll!(many.as_mut()).is_pending());
    let mut waiter = pin!(single(&cache, "b", &source));
    assert!(poll!(waiter.as_mut()).is_pending());
    drop(many);
    bulk.answer(&[("a", 1), ("b", 2), ("extra", 3)]);
    assert_eq!(waiter.await.unwrap(), 2, "the result of the detached load is used");
    settle().await;
    let found: HashMap<&str, u32> = cache.get_many(["a", "b", "extra"]).await.unwrap();
    assert_eq!(found, HashMap::from([("a", 1), ("b", 2)]));
    let stats = cache.stats();
    assert_eq!((stats.loads, stats.cancelled, source.runs()), (2, 0, 0));
    assert!(stats.adopted > 0);
}

async fn a_bulk_call_waits_at_most_until_the_wait_timeout(eviction: Eviction) {
    let (cache, clock) = timed(eviction);
    let (source, bulk) = (ManualSource::default(), ManualBulkSource::default());
    let mut stuck = pin!(single(&cache, "a", &source));
    assert!(poll!(stuck.as_mut()).is_pending());
    let mut many = pin!(bulk.call(&cache, &["a", "b"]));
    assert!(poll!(many.as_mut()).is_pending());
    bulk.answer(&[("b", 2)]);
    assert!(poll!(many.as_mut()).is_pending());
    clock.advance(seconds(30));
    assert!(poll!(many.as_mut()).is_pending());
    assert_eq!(bulk.requested(), [["b"], ["a"]], "the call loads `a` itself after the timeout");
    bulk.answer(&[("a", 1)]);
    assert_eq!(many.await.unwrap(), HashMap::from([("a", 1), ("b", 2)]));
    assert_eq!(cache.stats().wait_timeouts, 1);
}
