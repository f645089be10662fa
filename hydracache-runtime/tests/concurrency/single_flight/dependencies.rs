//! Loaders that request random other keys, on real threads and with cancelled callers: no call blocks for
//! ever.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use futures_util::future::{BoxFuture, join_all};
use futures_util::{FutureExt, poll};
use hydracache_runtime::{CacheOptions, CacheResult, Error, ErrorKind, Eviction, HydraCache};
use tokio::task::yield_now;

use crate::support::{Dice, EVICTIONS, on_a_small_stack, roomy, within};

const KEYS: u64 = 12;
const TASKS: u64 = 8;
const CALLS: u64 = 700;

/// Which keys a loader may request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Needs {
    /// Only higher keys, so that there is never a cycle.
    Higher,
    /// Any key.
    Any,
}

/// How many loads ran inside a load of their own key.
static REPEATS: AtomicU64 = AtomicU64::new(0);

/// Calls `key`. Its loader requests up to two others, sequentially or concurrently. `around` has a bit for
/// the key of each load around the call.
fn call(
    cache: HydraCache,
    needs: Needs,
    (key, around): (u64, u64),
    seed: Arc<AtomicU64>,
) -> BoxFuture<'static, CacheResult<u64>> {
    async move {
        let inner = cache.clone();
        let load = || async move {
            let mut dice = Dice::new(seed.fetch_add(1, Ordering::Relaxed));
            REPEATS.fetch_add(around >> key & 1, Ordering::Relaxed);
            yield_now().await;
            let lowest = if needs == Needs::Higher { key + 1 } else { 0 };
            let next = |dice: &mut Dice| (lowest < KEYS).then(|| lowest + dice.roll(KEYS - lowest));
            let asked: Vec<_> = (0..dice.roll(3)).filter_map(|_| next(&mut dice)).collect();
            let calls = asked
                .into_iter()
                .map(|other| call(inner.clone(), needs, (other, around | 1 << key), Arc::clone(&seed)));
            let mut sum = 0;
            if dice.roll(2) == 0 {
                for result in join_all(calls).await {
                    sum += result?;
                }
            } else {
                for call in calls {
                    sum += call.await?;
                }
            }
            Ok::<_, Error>(sum % 7)
        };
        cache.get_or_load(key.to_string(), CacheOptions::new().adopt(), load).await
    }
    .boxed()
}

/// Whether an error is not a load cycle.
fn is_other(error: &Error) -> bool {
    match error.downcast_ref::<Error>() {
        Some(cause) => is_other(cause),
        None => error.kind() != ErrorKind::LoadCycle,
    }
}

/// Several tasks call and invalidate random keys, and drop some of the calls. Returns the errors.
async fn play(cache: &HydraCache, needs: Needs) -> Vec<Error> {
    let tasks = (0..TASKS).map(|task| {
        let cache = cache.clone();
        tokio::spawn(async move {
            let mut dice = Dice::new(task);
            let seed = Arc::new(AtomicU64::new(task << 32));
            let mut errors = Vec::new();
            for _ in 0..CALLS {
                let key = dice.roll(KEYS);
                let mut asked = pin!(call(cache.clone(), needs, (key, 0), Arc::clone(&seed)));
                if dice.roll(4) == 0 {
                    let _ = poll!(asked.as_mut());
                } else {
                    errors.extend(asked.await.err());
                }
                cache.remove(dice.roll(KEYS).to_string()).await.unwrap();
            }
            errors
        })
    });
    let errors = within("loads that request each other", join_all(tasks)).await;
    errors.into_iter().flat_map(Result::unwrap).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn loads_without_cycles_never_fail() {
    for eviction in EVICTIONS {
        let cache = roomy(eviction);
        let errors = play(&cache, Needs::Higher).await;
        assert!(errors.is_empty(), "{eviction:?}: {:?}", errors.first());
        let stats = cache.stats();
        assert_eq!(stats.load_cycles, 0, "{eviction:?}");
        assert!(stats.joins > 0 && stats.adopted > 0, "{eviction:?}: {stats:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn loads_with_cycles_always_end() {
    for eviction in EVICTIONS {
        let cache = roomy(eviction);
        let errors = play(&cache, Needs::Any).await;
        assert!(REPEATS.swap(0, Ordering::Relaxed) > 0, "{eviction:?}: no load has needed its own key");
        assert!(errors.is_empty(), "{eviction:?}: each recursion ends by chance, but: {:?}", errors.first());
        // All loads have finished, so every key can be loaded.
        for key in 0..KEYS {
            cache.remove(key.to_string()).await.unwrap();
            let call = cache.get_or_insert_with(key.to_string(), CacheOptions::new(), || async { 1_u64 });
            within("a key afterwards", call).await.unwrap();
        }
    }
}

#[cfg(feature = "eviction")]
#[test]
fn a_cycle_through_another_cache_is_an_error() {
    fn from_other(one: HydraCache, other: HydraCache) -> BoxFuture<'static, CacheResult<u64>> {
        async move { one.get_or_load("k", CacheOptions::new(), || from_other(other, one.clone())).await }
            .boxed()
    }
    let call = from_other(roomy(Eviction::Clock), roomy(Eviction::TinyLfu));
    let error = on_a_small_stack(async || within("two caches", call).await).unwrap_err();
    assert!(!is_other(&error), "{error:?}");
}
