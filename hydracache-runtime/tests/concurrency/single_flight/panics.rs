//! Panicking loaders: the panic propagates to the caller, and a waiter leads a new load.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use futures_util::future::join_all;
use futures_util::{FutureExt, poll};
use hydracache_runtime::CacheOptions;
use tokio::sync::{Semaphore, oneshot};

use crate::support::function::Function;
use crate::support::source::{Row, Source};
use crate::support::{EVICTIONS, advance, roomy, within};

/// A load that panics when its gate is opened.
fn panicking_load() -> (oneshot::Sender<()>, impl Future<Output = Row> + Send + 'static) {
    let (open, opened) = oneshot::channel::<()>();
    let load = async move {
        opened.await.unwrap();
        panic!("this loader panics for the test");
    };
    (open, load)
}

#[tokio::test]
async fn a_panic_propagates_to_its_caller_and_a_waiter_loads_again() {
    for eviction in EVICTIONS {
        let (cache, source) = (roomy(eviction), Source::new(1));
        let (gate, load) = panicking_load();
        let call = cache.get_or_insert_with("k", CacheOptions::new(), || load);
        let mut leader = pin!(std::panic::AssertUnwindSafe(call).catch_unwind());
        assert!(poll!(leader.as_mut()).is_pending());
        let waiters = (0..10).map(|_| cache.get_or_insert_with("k", CacheOptions::new(), || source.load()));
        let mut waiters = pin!(join_all(waiters));
        assert!(poll!(waiters.as_mut()).is_pending());
        gate.send(()).unwrap();
        leader.await.expect_err("the panic propagates to the caller");
        for row in within("waiters of a load that panicked", waiters).await {
            assert_eq!(row.unwrap(), source.row(), "{eviction:?}");
        }
        assert_eq!(source.loads(), 1, "{eviction:?}: one new load for all waiters");
        assert_eq!(cache.stats().adopted, 0, "{eviction:?}: a load that panicked does not continue");
    }
}

#[tokio::test]
async fn after_a_panic_in_a_load_with_borrowed_data_a_waiter_loads() {
    for eviction in EVICTIONS {
        let (function, source) = (Function::new(roomy(eviction)), Source::new(1));
        let (gate, load) = panicking_load();
        let call = function.call_in_place(1, || load);
        let mut leader = pin!(std::panic::AssertUnwindSafe(call).catch_unwind());
        assert!(poll!(leader.as_mut()).is_pending());
        let mut waiter = pin!(function.call_in_place(1, || async { source.read() }));
        assert!(poll!(waiter.as_mut()).is_pending());
        gate.send(()).unwrap();
        leader.await.expect_err("the panic propagates to the caller");
        assert_eq!(within("the waiter", waiter).await, source.row(), "{eviction:?}");
    }
}

#[tokio::test]
async fn a_loader_that_panics_before_it_returns_a_future_releases_its_key() {
    for eviction in EVICTIONS {
        let (cache, source) = (roomy(eviction), Source::new(1));
        let call = cache.get_or_insert_with("k", CacheOptions::new(), || -> std::future::Ready<Row> {
            panic!("this loader panics for the test")
        });
        std::panic::AssertUnwindSafe(call)
            .catch_unwind()
            .await
            .expect_err("the panic propagates to the caller");
        let next = cache.get_or_insert_with("k", CacheOptions::new(), || source.load());
        assert_eq!(within("the next call", next).await.unwrap(), source.row(), "{eviction:?}");
    }
}

#[tokio::test]
async fn after_a_panic_in_a_detached_load_a_waiter_loads() {
    for eviction in EVICTIONS {
        let (cache, source) = (roomy(eviction), Source::new(1));
        let (gate, load) = panicking_load();
        let mut leader = Box::pin(cache.get_or_insert_with("k", CacheOptions::new().adopt(), || load));
        assert!(poll!(leader.as_mut()).is_pending());
        let mut waiter = pin!(cache.get_or_insert_with("k", CacheOptions::new(), || source.load()));
        assert!(poll!(waiter.as_mut()).is_pending());
        drop(leader);
        gate.send(()).unwrap();
        assert_eq!(within("the waiter", waiter).await.unwrap(), source.row(), "{eviction:?}");
    }
}

#[test]
fn after_a_panic_in_a_blocking_load_a_waiter_loads() {
    for eviction in EVICTIONS {
        let (function, source) = (Function::new(roomy(eviction)), Source::new(1));
        std::thread::scope(|threads| {
            let leader =
                threads.spawn(|| function.call_blocking(1, || panic!("this loader panics for the test")));
            leader.join().expect_err("the panic propagates to the caller");
        });
        assert_eq!(function.call_blocking(1, || source.read()), source.row(), "{eviction:?}");
    }
}

/// With loads that take 20 ms, a hundred callers must not wait two seconds for a source that always panics.
#[tokio::test]
async fn waiters_of_loads_that_panic_load_side_by_side() {
    const CALLERS: u64 = 100;
    for eviction in EVICTIONS {
        let (cache, loads) = (roomy(eviction), AtomicU64::new(0));
        let open = Arc::new(Semaphore::new(0));
        let calls = (0..CALLERS).map(|_| {
            let load = || {
                loads.fetch_add(1, Ordering::SeqCst);
                let open = Arc::clone(&open);
                async move {
                    open.acquire().await.unwrap().forget();
                    panic!("this loader panics for the test")
                }
            };
            let call = cache.get_or_insert_with::<Row, _, _>("k", CacheOptions::new(), load);
            std::panic::AssertUnwindSafe(call).catch_unwind()
        });
        let mut calls = pin!(join_all(calls));
        let (mut groups, mut ended) = (Vec::new(), 0);
        while advance(&mut calls).await.is_none() {
            let running = loads.load(Ordering::SeqCst) - ended;
            assert!(running > 0, "{eviction:?}: nobody loads after {groups:?}");
            groups.push(running);
            ended += running;
            open.add_permits(usize::try_from(running).unwrap());
        }
        assert_eq!(groups, [1, 1, 98], "{eviction:?}");
        assert_eq!((cache.stats().load_panics, cache.stats().cancelled), (CALLERS, 0), "{eviction:?}");
    }
}
