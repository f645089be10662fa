//! A load that fails: who learns of it, and how many loads it takes.

use std::fmt;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use futures_util::future::{LocalBoxFuture, join_all};
use hydracache_runtime::codegen::ErrorProbe;
use hydracache_runtime::codegen::probes::*;
use hydracache_runtime::{CacheOptions, ErrorKind, LoadError};
use tokio::sync::Semaphore;
use tokio::task::yield_now;

use crate::support::function::Function;
use crate::support::source::{Row, Source};
use crate::support::{EVICTIONS, advance, on_a_small_stack, roomy, within};

const CALLERS: usize = 100;

/// What can be done with an error, found as generated code finds it.
macro_rules! error_cloner {
    ($error:ty) => {
        (&&&&&ErrorProbe::<$error>::new()).error_cloner()
    };
}

/// An error that can neither be cloned nor made from what the cache says.
#[derive(Debug)]
struct Opaque(u64);

/// An error that can be cloned.
#[derive(Debug, Clone, PartialEq)]
struct Copied(u64);

/// An error that cannot be cloned, and that can also hold an error of the cache.
#[derive(Debug)]
enum Status {
    NotFound,
    Unavailable(LoadError),
}

impl fmt::Display for Status {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self:?}")
    }
}

impl From<LoadError> for Status {
    fn from(error: LoadError) -> Self {
        Self::Unavailable(error)
    }
}

/// Counts the loads that run, and the most that ever ran at a time.
#[derive(Debug, Default)]
struct Running {
    now: AtomicU64,
    most: AtomicU64,
}

impl Running {
    async fn load(&self) {
        let now = self.now.fetch_add(1, Ordering::SeqCst) + 1;
        self.most.fetch_max(now, Ordering::SeqCst);
        yield_now().await;
        self.now.fetch_sub(1, Ordering::SeqCst);
    }
}

#[tokio::test]
async fn the_error_of_one_load_reaches_all_who_waited() {
    for eviction in EVICTIONS {
        let cache = roomy(eviction);
        let loads = AtomicU64::new(0);
        let calls = (0..CALLERS).map(|_| {
            cache.get_or_load("k", CacheOptions::new(), || {
                let load = loads.fetch_add(1, Ordering::SeqCst);
                async move {
                    yield_now().await;
                    Err::<Row, _>(std::io::Error::other(format!("failure {load}")))
                }
            })
        });
        for result in within("callers of a load that fails", join_all(calls)).await {
            let error = result.unwrap_err();
            assert_eq!(error.kind(), ErrorKind::Load);
            let cause = error.downcast_ref::<std::io::Error>().expect("the loader's own error");
            assert_eq!(cause.to_string(), "failure 0", "{eviction:?}");
        }
        assert_eq!(loads.load(Ordering::SeqCst), 1, "{eviction:?}");
        assert_eq!(cache.stats().load_failures, 1, "{eviction:?}");
        // An error is not stored.
        let source = Source::new(1);
        let row = cache.get_or_insert_with("k", CacheOptions::new(), || source.load()).await;
        assert_eq!(row.unwrap(), source.row(), "{eviction:?}");
    }
}

#[tokio::test]
async fn an_error_that_can_be_cloned_is_cloned_for_all_who_waited() {
    for eviction in EVICTIONS {
        let function = Function::new(roomy(eviction));
        let error_cloner = error_cloner!(Copied);
        let loads = AtomicU64::new(0);
        let calls = (0..CALLERS).map(|_| {
            function.try_call(1, error_cloner, || async {
                let load = loads.fetch_add(1, Ordering::SeqCst);
                yield_now().await;
                Err(Copied(load))
            })
        });
        let results = within("callers of a load that fails", join_all(calls)).await;
        assert!(results.into_iter().all(|result| result == Err(Copied(0))), "{eviction:?}");
        assert_eq!(loads.load(Ordering::SeqCst), 1, "{eviction:?}");
    }
}

/// One failure must not be a "not found" for the caller that ran the loader and a "service unavailable" for
/// the others.
#[tokio::test]
async fn all_callers_of_a_failed_load_get_the_same_variant() {
    for eviction in EVICTIONS {
        let function = Function::new(roomy(eviction));
        let (error_cloner, running) = (error_cloner!(Status), Running::default());
        let calls = (0..CALLERS).map(|_| {
            function.try_call(1, error_cloner, || async {
                running.load().await;
                Err(Status::NotFound)
            })
        });
        let results = within("callers of a load that fails", join_all(calls)).await;
        assert!(results.iter().all(|result| matches!(result, Err(Status::NotFound))), "{results:?}");
        let most = running.most.load(Ordering::SeqCst);
        assert_eq!(most, CALLERS as u64 - 2, "{eviction:?}");
    }
}

#[test]
fn an_error_of_the_cache_itself_is_converted() {
    fn endless(function: &Function) -> LocalBoxFuture<'_, Result<Row, Status>> {
        Box::pin(async { function.try_call(1, error_cloner!(Status), || endless(function)).await })
    }
    let result = on_a_small_stack(async || endless(&Function::new(roomy(EVICTIONS[0]))).await);
    let Err(Status::Unavailable(error)) = result else { panic!("{result:?}") };
    assert_eq!(error.kind(), ErrorKind::LoadCycle);
}

#[tokio::test]
async fn callers_get_the_own_type_of_a_boxed_error() {
    type Boxed = Box<dyn std::error::Error + Send + Sync>;
    let function = Function::new(roomy(EVICTIONS[0]));
    let anyhow = error_cloner!(anyhow::Error);
    let failure = || std::io::Error::from(std::io::ErrorKind::NotFound);
    let calls = (0..3).map(|_| {
        function.try_call(1, anyhow, || async {
            yield_now().await;
            Err(anyhow::Error::from(failure()).context("the failure"))
        })
    });
    for result in within("callers", join_all(calls)).await {
        assert!(result.unwrap_err().downcast_ref::<std::io::Error>().is_some());
    }
    let boxed = error_cloner!(Boxed);
    let calls = (0..3).map(|_| {
        function.try_call(2, boxed, || async {
            yield_now().await;
            Err::<Row, Boxed>(failure().into())
        })
    });
    for result in within("callers", join_all(calls)).await {
        assert!(result.unwrap_err().is::<std::io::Error>());
    }
}

/// Each load takes one permit to return, so that the time of loads is counted in permits instead of seconds.
#[tokio::test]
async fn after_two_errors_that_cannot_be_shared_callers_load_side_by_side() {
    for eviction in EVICTIONS {
        let function = Function::new(roomy(eviction));
        let error_cloner = error_cloner!(Opaque);
        let loads = AtomicU64::new(0);
        let open = Arc::new(Semaphore::new(0));
        let calls = (0..CALLERS).map(|_| {
            function.try_call(1, error_cloner, || async {
                let load = loads.fetch_add(1, Ordering::SeqCst);
                open.acquire().await.unwrap().forget();
                Err(Opaque(load))
            })
        });
        let mut calls = pin!(join_all(calls));
        // All wait for the first load, then for the second. After that each loads itself.
        let (mut groups, mut ended) = (Vec::new(), 0);
        let results = loop {
            if let Some(results) = advance(&mut calls).await {
                break results;
            }
            let running = loads.load(Ordering::SeqCst) - ended;
            assert!(running > 0, "{eviction:?}: nobody loads after {groups:?}");
            groups.push(running);
            ended += running;
            open.add_permits(usize::try_from(running).unwrap());
        };
        assert_eq!(groups, [1, 1, 98], "{eviction:?}");
        let mut errors: Vec<_> = results.into_iter().map(|result| result.unwrap_err().0).collect();
        errors.sort_unstable();
        assert!(
            errors.iter().copied().eq(0..CALLERS as u64),
            "each has the error of its own load: {errors:?}"
        );
        assert_eq!(function.cache.stats().self_loads, CALLERS as u64 - 2, "{eviction:?}");
    }
}

#[tokio::test]
async fn a_load_for_oneself_that_succeeds_is_stored() {
    for eviction in EVICTIONS {
        let (function, source) = (Function::new(roomy(eviction)), Source::new(1));
        let error_cloner = error_cloner!(Opaque);
        let loads = AtomicU64::new(0);
        let calls = (0..10).map(|_| {
            function.try_call(1, error_cloner, || async {
                let load = loads.fetch_add(1, Ordering::SeqCst);
                yield_now().await;
                if load < 2 { Err(Opaque(load)) } else { Ok(source.read()) }
            })
        });
        let results = within("callers", join_all(calls)).await;
        assert_eq!(results.iter().filter(|result| result.is_err()).count(), 2, "{eviction:?}");
        assert!(function.get(1).is_some(), "{eviction:?}");
    }
}
