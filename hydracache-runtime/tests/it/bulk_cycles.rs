//! Bulk loaders that use the cache. One row may need another row of the same batch. Only keys that really
//! need each other are a load cycle, and the error names them.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use hydracache_runtime::{CacheResult, Error, ErrorKind, Eviction, HydraCache};

use crate::manual_bulk_source::rows;
use crate::support::{cache, plain, soon};

over_all_stores! {
    soak:
    a_bulk_loader_may_request_a_key_of_its_batch,
    a_bulk_loader_may_request_keys_of_its_batch_in_bulk,
    a_chain_in_one_batch_is_loaded,
    rows_that_need_each_other_are_an_error,
    a_bulk_loader_that_always_requests_all_its_keys_is_an_error,
    a_bulk_loader_may_request_other_keys,
    a_load_of_another_task_may_need_a_key_of_the_batch,
    two_caches_with_the_same_keys_are_told_apart,
}

/// The innermost error of the cache, below the errors of the loaders that passed it on.
fn root(error: &Error) -> &Error {
    error.downcast_ref::<Error>().map_or(error, root)
}

async fn a_bulk_loader_may_request_a_key_of_its_batch(eviction: Eviction) {
    for own in ["a", "b", "c"] {
        let cache = cache(eviction);
        let loader = |missing: Vec<&'static str>| {
            let inner = cache.clone();
            async move {
                inner.get_or_load(own, plain(), || async { Ok::<_, Error>(1_u32) }).await?;
                Ok::<_, Error>(rows(missing))
            }
        };
        let found = soon(cache.get_many_or_load(["a", "b", "c"], plain(), loader)).await.unwrap();
        assert_eq!((found.len(), cache.stats().load_cycles), (3, 0));
    }
}

async fn a_bulk_loader_may_request_keys_of_its_batch_in_bulk(eviction: Eviction) {
    let cache = cache(eviction);
    let loader = |missing: Vec<&'static str>| {
        let inner = cache.clone();
        async move {
            let again = async |missing| Ok::<_, Error>(rows(missing));
            inner.get_many_or_load(["z", "b"], plain(), again).await?;
            Ok::<_, Error>(rows(missing))
        }
    };
    assert_eq!(soon(cache.get_many_or_load(["a", "b"], plain(), loader)).await.unwrap().len(), 2);
    assert_eq!(cache.stats().load_cycles, 0);
}

/// Loads nodes in bulk. The value of a node is one more than the sum of the nodes that it needs, which are
/// loaded through the cache: one at a time or in bulk.
fn nodes(
    cache: HydraCache,
    keys: Vec<u32>,
    needs: fn(u32) -> Vec<u32>,
    in_bulk: bool,
    calls: Arc<AtomicU32>,
) -> BoxFuture<'static, CacheResult<u32>> {
    async move {
        let inner = cache.clone();
        let loader = move |missing: Vec<String>| {
            let (cache, calls) = (inner.clone(), Arc::clone(&calls));
            async move {
                assert!(calls.fetch_add(1, Ordering::Relaxed) < 20_000, "the loads never end");
                let mut rows = Vec::new();
                for key in missing {
                    let needed = needs(key.parse().unwrap());
                    let parts =
                        if in_bulk { vec![needed] } else { needed.into_iter().map(|n| vec![n]).collect() };
                    let mut value = 1;
                    for part in parts.into_iter().filter(|part| !part.is_empty()) {
                        value += nodes(cache.clone(), part, needs, in_bulk, Arc::clone(&calls)).await?;
                    }
                    rows.push((key, value));
                }
                Ok::<_, Error>(rows)
            }
        };
        let keys = keys.into_iter().map(|key| key.to_string());
        cache.get_many_or_load(keys, plain(), loader).await.map(|found| found.into_values().sum())
    }
    .boxed()
}

async fn a_chain_in_one_batch_is_loaded(eviction: Eviction) {
    for in_bulk in [true, false] {
        let (cache, calls) = (cache(eviction), Arc::default());
        let next = |n| if n < 9 { vec![n + 1] } else { Vec::new() };
        let sum = soon(nodes(cache.clone(), (0..10).collect(), next, in_bulk, calls)).await;
        assert_eq!(sum.unwrap(), (1..=10).sum::<u32>());
        let (cache, calls) = (self::cache(eviction), Arc::default());
        let all_later = |n| (n + 1..8).collect();
        let sum = soon(nodes(cache.clone(), (0..8).collect(), all_later, in_bulk, calls)).await;
        assert_eq!(sum.unwrap(), (1 << 8) - 1);
        assert_eq!(cache.stats().load_cycles, 0);
    }
}

async fn rows_that_need_each_other_are_an_error(eviction: Eviction) {
    let rings: [fn(u32) -> Vec<u32>; 4] = [
        |n| vec![n],
        |n| vec![(n + 1) % 4],
        |n| vec![(n + 1) % 4, (n + 2) % 4],
        |n| if n == 0 { vec![1, 2] } else { vec![0, 3] },
    ];
    for needs in rings {
        for in_bulk in [true, false] {
            assert_cycle(nodes(cache(eviction), (0..4).collect(), needs, in_bulk, Arc::default())).await;
        }
    }
}

async fn a_bulk_loader_that_always_requests_all_its_keys_is_an_error(eviction: Eviction) {
    let all = |_| (0..5).collect();
    assert_cycle(nodes(cache(eviction), (0..5).collect(), all, true, Arc::default())).await;
}

/// A cycle is reported at a depth that its thread would not survive, so this one has a small stack.
async fn assert_cycle(call: BoxFuture<'static, CacheResult<u32>>) {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(1)
        .thread_stack_size(160 << 10)
        .build()
        .unwrap();
    let error = soon(runtime.spawn(call)).await.unwrap().unwrap_err();
    runtime.shutdown_background();
    assert_eq!(root(&error).kind(), ErrorKind::LoadCycle, "{error:?}");
}

async fn a_bulk_loader_may_request_other_keys(eviction: Eviction) {
    let cache = cache(eviction);
    let loader = |missing: Vec<&'static str>| {
        let inner = cache.clone();
        async move {
            inner.get_or_load("z", plain(), || async { Ok::<_, Error>(1_u32) }).await?;
            let more = async |missing| Ok::<_, Error>(rows(missing));
            inner.get_many_or_load(["x", "y"], plain(), more).await?;
            Ok::<_, Error>(rows(missing))
        }
    };
    assert_eq!(cache.get_many_or_load(["a", "b"], plain(), loader).await.unwrap().len(), 2);
    assert_eq!(cache.stats().load_cycles, 0);
}

/// Loads `x`, which needs `b`.
async fn load_x(cache: HydraCache) -> CacheResult<u32> {
    let inner = cache.clone();
    let load = || async move { inner.get_or_load("b", plain(), || async { Ok::<_, Error>(2_u32) }).await };
    cache.get_or_load("x", plain(), load).await
}

/// The batch loads `a` and `b`, and `a` needs `x`. Another task loads `x`, which needs `b`.
async fn a_load_of_another_task_may_need_a_key_of_the_batch(eviction: Eviction) {
    let cache = cache(eviction);
    let (started, begun) = tokio::sync::oneshot::channel::<()>();
    let (outer, inner) = (cache.clone(), cache.clone());
    let mut gate = Some((started, outer));
    let loader = move |missing: Vec<&'static str>| {
        let gate = gate.take();
        async move {
            if let Some((started, cache)) = gate {
                started.send(()).unwrap();
                // The other task now waits for `b`.
                for _ in 0..5 {
                    tokio::task::yield_now().await;
                }
                load_x(cache).await?;
            }
            Ok::<_, Error>(rows(missing))
        }
    };
    let other = async move {
        begun.await.unwrap();
        load_x(inner).await
    };
    let batch = tokio::spawn(async move { cache.get_many_or_load(["a", "b"], plain(), loader).await });
    let (batch, x) = soon(futures_util::future::join(batch, tokio::spawn(other))).await;
    assert_eq!(batch.unwrap().unwrap().len(), 2);
    assert_eq!(x.unwrap().unwrap(), 2);
}

/// The first cache loads from the second one, under the same keys. There, `a` needs `b` of the first cache.
async fn two_caches_with_the_same_keys_are_told_apart(eviction: Eviction) {
    fn load(caches: [HydraCache; 2], keys: Vec<&'static str>) -> BoxFuture<'static, CacheResult<usize>> {
        let [first, second] = caches.clone();
        let from_second = move |missing: Vec<&'static str>| {
            let (second, caches) = (second.clone(), caches.clone());
            async move {
                let from_source = |missing: Vec<&'static str>| {
                    let caches = caches.clone();
                    async move {
                        if missing.contains(&"a") {
                            load(caches, vec!["b"]).await?;
                        }
                        Ok::<_, Error>(rows(missing))
                    }
                };
                second.get_many_or_load(missing, plain(), from_source).await
            }
        };
        async move { first.get_many_or_load(keys, plain(), from_second).await.map(|found| found.len()) }
            .boxed()
    }
    let caches = [cache(eviction), cache(eviction)];
    assert_eq!(soon(load(caches, vec!["a", "b"])).await.unwrap(), 2);
}
