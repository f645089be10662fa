//! Loaders that request other keys: a cycle is an error that names the keys, and everything else works.

use std::pin::pin;
use std::sync::{Arc, mpsc};
use std::time::Duration;

use futures_util::future::{BoxFuture, join, join_all};
use futures_util::{FutureExt, poll};
use hydracache_runtime::{CacheOptions, CacheResult, Error, ErrorKind, Eviction, HydraCache};
use tokio::sync::{Barrier, Semaphore, oneshot};

use crate::support::{EVICTIONS, roomy, within};

/// Loads `key` by requesting the keys in `needed` and adding up their values.
fn sum(cache: HydraCache, key: String, needed: Vec<String>) -> BoxFuture<'static, CacheResult<u64>> {
    async move {
        let inner = cache.clone();
        let load = || async move {
            let mut total = 1;
            for other in needed {
                total += sum(inner.clone(), other, Vec::new()).await?;
            }
            Ok::<_, Error>(total)
        };
        cache.get_or_load(key, CacheOptions::new(), load).await
    }
    .boxed()
}

/// The steps of a ring that does not end.
const ENDLESS: u64 = u64::MAX;

/// Loads key `at` of a ring in which each key needs the next one, for `steps` more. Its first load waits at
/// `barrier`.
fn in_ring(
    cache: HydraCache,
    (at, keys): (u64, u64),
    steps: u64,
    barrier: Option<Arc<Barrier>>,
) -> BoxFuture<'static, CacheResult<u64>> {
    async move {
        let inner = cache.clone();
        let load = || async move {
            if let Some(barrier) = barrier {
                barrier.wait().await;
            }
            let Some(steps) = steps.checked_sub(1) else { return Ok(7) };
            in_ring(inner, ((at + 1) % keys, keys), steps, None).await
        };
        cache.get_or_load(format!("k{at}"), CacheOptions::new(), load).await
    }
    .boxed()
}

/// A cycle is reported at a depth that its thread would not survive, so these threads have small stacks.
fn on_small_threads(test: impl Future<Output = ()> + Send + 'static) {
    let mut builder = tokio::runtime::Builder::new_multi_thread();
    let runtime = builder.worker_threads(4).thread_stack_size(160 << 10).enable_time().build().unwrap();
    runtime.block_on(runtime.spawn(test)).unwrap();
}

/// The innermost error of the cache, below the errors of the loaders that passed it on.
fn root(error: &Error) -> &Error {
    error.downcast_ref::<Error>().map_or(error, root)
}

fn assert_cycle(error: &Error, names: &[&str]) {
    let cycle = root(error);
    assert_eq!(cycle.kind(), ErrorKind::LoadCycle, "{error:?}");
    for name in names {
        assert!(cycle.to_string().contains(name), "the error must name `{name}`: {cycle}");
    }
}

#[test]
fn a_loader_that_always_requests_its_own_key_is_an_error() {
    on_small_threads(async {
        for eviction in EVICTIONS {
            let cache = roomy(eviction);
            let error =
                within("a load that requests itself", in_ring(cache.clone(), (0, 1), ENDLESS, None)).await;
            assert_cycle(&error.unwrap_err(), &["`k0` -> `k0`"]);
            assert_eq!(cache.stats().load_cycles, 1, "{eviction:?}");
            assert_eq!(within("the key afterwards", sum(cache, "k0".to_owned(), vec![])).await.unwrap(), 1);
        }
    });
}

/// Each level asks twice, so the time would grow exponentially if each call descended to the limit.
#[test]
fn a_loader_that_ignores_the_error_of_a_cycle_ends() {
    fn stubborn(cache: HydraCache) -> BoxFuture<'static, CacheResult<u64>> {
        let inner = cache.clone();
        let load = || async move {
            let _ = stubborn(inner.clone()).await;
            stubborn(inner).await
        };
        async move { cache.get_or_load("k0", CacheOptions::new(), load).await }.boxed()
    }
    on_small_threads(async {
        assert_cycle(&stubborn(roomy(Eviction::Clock)).await.unwrap_err(), &["`k0` -> `k0`"]);
    });
}

#[test]
fn a_loader_may_request_its_own_key_thousands_of_times_and_more_often_on_a_larger_stack() {
    for (stack, times) in [(2 << 20, 2_000), (256 << 20, 10_000)] {
        let call = move || {
            let tokio = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
            tokio.block_on(in_ring(roomy(Eviction::Clock), (0, 1), times, None)).unwrap()
        };
        assert_eq!(std::thread::Builder::new().stack_size(stack).spawn(call).unwrap().join().unwrap(), 7);
    }
}

#[tokio::test]
async fn a_loader_may_request_its_own_key_once() {
    let call = sum(roomy(Eviction::Clock), "self".to_owned(), vec!["self".to_owned()]);
    assert_eq!(within("a load that requests itself once", call).await.unwrap(), 2);
}

#[test]
fn two_loaders_that_request_each_other_in_one_task_are_an_error() {
    on_small_threads(async {
        let error =
            within("two keys", in_ring(roomy(Eviction::Clock), (0, 2), ENDLESS, None)).await.unwrap_err();
        assert_cycle(&error, &["`k0` -> `k1`", "`k1` -> `k0`"]);
    });
}

/// Each key is loaded by its own task. When all loads are running, each requests the next key.
async fn ring(eviction: Eviction, keys: u64, steps: u64) -> Vec<CacheResult<u64>> {
    let cache = roomy(eviction);
    let barrier = Arc::new(Barrier::new(usize::try_from(keys).unwrap()));
    let tasks =
        (0..keys).map(|n| tokio::spawn(in_ring(cache.clone(), (n, keys), steps, Some(Arc::clone(&barrier)))));
    let results = within("a ring of tasks", join_all(tasks)).await;
    results.into_iter().map(|result| result.expect("no task panics")).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn tasks_whose_loads_go_around_a_ring_three_times_get_their_values() {
    for eviction in EVICTIONS {
        for keys in [2_u64, 3, 10] {
            for _ in 0..50 {
                let results = ring(eviction, keys, 3 * keys).await;
                assert!(results.iter().all(|result| matches!(result, Ok(7))), "{eviction:?}: {results:?}");
            }
        }
    }
}

#[test]
fn tasks_whose_loads_form_a_cycle_get_an_error_that_names_it() {
    on_small_threads(async {
        for keys in [2_u64, 3, 10] {
            let names: Vec<_> = (0..keys).map(|n| format!("k{n}")).collect();
            let names: Vec<_> = names.iter().map(String::as_str).collect();
            for result in ring(Eviction::Clock, keys, ENDLESS).await {
                assert_cycle(&result.unwrap_err(), &names);
            }
        }
    });
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_shared_dependency_is_not_a_cycle() {
    for eviction in EVICTIONS {
        for round in 0..200 {
            let cache = roomy(eviction);
            let name = |part: &str| format!("{part}{round}");
            let left = sum(cache.clone(), name("left"), vec![name("bottom"), name("base")]);
            let right = sum(cache.clone(), name("right"), vec![name("base"), name("bottom")]);
            let top = cache.clone();
            let (left, right) = (tokio::spawn(left), tokio::spawn(right));
            let sides = [name("left"), name("right")];
            let load = move || {
                let inner = top.clone();
                async move {
                    let [left, right] = sides.map(|side| sum(inner.clone(), side, Vec::new()));
                    let (left, right) = join(left, right).await;
                    Ok::<_, Error>(left? + right?)
                }
            };
            let call = cache.get_or_load("top", CacheOptions::new(), load);
            within("a diamond", call).await.expect("there is no cycle");
            within("its sides", join(left, right)).await.0.unwrap().unwrap();
            assert_eq!(cache.stats().load_cycles, 0, "{eviction:?}");
        }
    }
}

#[tokio::test]
async fn a_loader_may_request_the_same_key_twice_concurrently() {
    for eviction in EVICTIONS {
        let cache = roomy(eviction);
        let inner = cache.clone();
        let call = cache.get_or_load("top", CacheOptions::new(), || async move {
            let twice = (0..2).map(|_| {
                inner.get_or_load("base", CacheOptions::new(), || async {
                    tokio::task::yield_now().await;
                    Ok::<_, Error>(1_u64)
                })
            });
            let both = join_all(twice).await;
            both.into_iter().sum::<CacheResult<u64>>()
        });
        assert_eq!(within("twice the same key", call).await.unwrap(), 2, "{eviction:?}");
        assert_eq!(cache.stats().loads, 2, "{eviction:?}");
    }
}

/// The loader of `top` starts to load `slow`, drops that call, and waits for something else. `slow` continues
/// in the background and requests `top`. That is no cycle, because `top` no longer waits for `slow`.
#[tokio::test]
async fn a_dropped_dependency_is_not_part_of_a_cycle() {
    for eviction in EVICTIONS {
        let cache = roomy(eviction);
        let (open_top, top_opened) = oneshot::channel::<()>();
        let (open_slow, slow_opened) = oneshot::channel::<()>();
        let (first, second) = (cache.clone(), cache.clone());
        let mut top = pin!(cache.get_or_load("top", CacheOptions::new(), || async move {
            let mut slow = Box::pin(first.get_or_load("slow", CacheOptions::new().adopt(), || async move {
                slow_opened.await.unwrap();
                second.get_or_load("top", CacheOptions::new(), || async { Ok::<_, Error>(9_u64) }).await
            }));
            assert!(poll!(slow.as_mut()).is_pending());
            drop(slow);
            top_opened.await.unwrap();
            Ok::<_, Error>(1_u64)
        }));
        assert!(poll!(top.as_mut()).is_pending());
        assert_eq!(cache.stats().adopted, 1, "{eviction:?}: `slow` continues");
        let mut slow =
            pin!(cache.get_or_load("slow", CacheOptions::new(), || async { Ok::<_, Error>(9_u64) }));
        assert!(poll!(slow.as_mut()).is_pending());
        open_slow.send(()).unwrap();
        // The detached load runs until it waits for `top`, or fails.
        tokio::task::yield_now().await;
        open_top.send(()).unwrap();
        assert_eq!(within("`top`", top).await.unwrap(), 1, "{eviction:?}");
        assert_eq!(within("`slow`", slow).await.expect("there is no cycle"), 1, "{eviction:?}");
        assert_eq!(cache.stats().load_cycles, 0, "{eviction:?}");
    }
}

/// Loads rung `depth` on one `side` of a ladder. It requests both keys of the rung below. The lowest rung
/// waits at `gate`.
fn rung(
    cache: HydraCache,
    side: u64,
    depth: u64,
    gate: Arc<Semaphore>,
) -> BoxFuture<'static, CacheResult<u64>> {
    async move {
        let inner = cache.clone();
        let load = || async move {
            if depth == 0 {
                let _open = gate.acquire().await.unwrap();
                return Ok::<_, Error>(1);
            }
            let below = (0..2).map(|side| rung(inner.clone(), side, depth - 1, Arc::clone(&gate)));
            join_all(below).await.into_iter().sum::<CacheResult<u64>>()
        };
        cache.get_or_load(format!("{side}:{depth}"), CacheOptions::new(), load).await
    }
    .boxed()
}

/// A ladder of 25 rungs has 2^25 paths from top to bottom. The search for cycles must visit its 50 loads, not
/// each path.
#[test]
fn the_search_for_cycles_visits_each_load_once() {
    const DEPTH: u64 = 25;
    let (done, wait) = mpsc::channel();
    // Without optimisation, each of the nested loads needs up to 100 kB of the stack.
    let thread = std::thread::Builder::new().stack_size(16 << 20);
    let search = move || {
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        runtime.block_on(async {
            let (cache, gate) = (roomy(Eviction::Clock), Arc::new(Semaphore::new(0)));
            let mut top = pin!(rung(cache.clone(), 0, DEPTH, Arc::clone(&gate)));
            assert!(poll!(top.as_mut()).is_pending());
            let inner = cache.clone();
            let mut beside = pin!(cache.get_or_load("beside", CacheOptions::new(), || async move {
                rung(inner, 0, DEPTH, Arc::new(Semaphore::new(0))).await
            }));
            assert!(poll!(beside.as_mut()).is_pending());
            gate.add_permits(1);
            assert_eq!(top.await.unwrap(), 1 << DEPTH);
            assert_eq!(beside.await.unwrap(), 1 << DEPTH);
            assert_eq!(cache.stats().loads, 2 * DEPTH + 2);
        });
        done.send(()).expect("the test is waiting");
    };
    thread.spawn(search).unwrap();
    wait.recv_timeout(Duration::from_secs(30)).expect("the search over 52 loads ends quickly");
}
