//! Shutdown: when a cache is dropped, the thread between it and its bus exits, whatever that thread is doing.

use std::sync::Arc;

use futures_util::future::join;
use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::{CacheInvalidationBus, Error, ErrorKind, HydraCache};
use tokio::sync::oneshot;
use tokio::sync::oneshot::error::TryRecvError;

use crate::bus_support::{faulty_in_memory, in_memory};
use crate::hooked_bus::{Endless, HookedBus, Stuck};
use crate::support::{plain, soon};

/// A cache whose clock stands still.
fn on(bus: Arc<dyn CacheInvalidationBus>) -> HydraCache {
    HydraCache::local().clock(ManualClock::new()).shared_invalidation_bus(bus).build()
}

#[tokio::test]
async fn the_bus_thread_ends_with_its_cache() {
    let (bus, fate) = Stuck::new(in_memory(16), None, None);
    let cache = on(bus);
    cache.remove("k").await.unwrap();
    cache.remove("k").fire();
    drop(cache);
    fate.gone().await;
}

#[tokio::test]
async fn dropping_an_unused_cache_ends_the_bus_thread() {
    for _ in 0..20 {
        let (bus, fate) = Stuck::new(in_memory(16), None, None);
        drop(on(bus));
        fate.gone().await;
    }
}

#[tokio::test]
async fn the_bus_thread_runs_until_the_last_handle_is_dropped() {
    let (bus, fate) = Stuck::new(in_memory(16), None, None);
    let cache = on(bus);
    let view = cache.typed::<u8>("v");
    drop(cache);
    view.remove("k").await.unwrap();
    drop(view);
    fate.gone().await;
}

/// The thread waits to subscribe again, and the clock stands still.
#[tokio::test]
async fn a_closed_bus_does_not_keep_the_thread_alive() {
    let (alive, mut end) = oneshot::channel::<()>();
    let bus = Arc::new(HookedBus::new().subscribing(move |_| alive.is_closed()));
    let cache = on(bus);
    cache.remove("k").await.unwrap();
    assert_eq!(end.try_recv(), Err(TryRecvError::Empty), "the bus is still in use");
    drop(cache);
    soon(end).await.unwrap_err();
}

#[tokio::test]
async fn a_replay_that_never_returns_does_not_keep_the_thread_alive() {
    let shared = faulty_in_memory(16);
    let (bus, fate) = Stuck::new(shared.clone(), None, Some(Endless::Pends));
    let (cache, other) = (on(bus), on(shared.clone()));
    shared.drop_next(1);
    other.remove("k").await.unwrap();
    other.remove("k").await.unwrap();
    fate.stuck().await;
    drop(cache);
    fate.gone().await;
}

/// The remaining messages are retried for ten seconds. Then their callers get an error. One test only,
/// because it takes that long.
#[tokio::test]
async fn a_bus_that_rejects_everything_does_not_keep_the_thread_alive() {
    let fails = async {
        let (alive, end) = oneshot::channel::<()>();
        let bus = HookedBus::new().publishing(move |_| {
            assert!(!alive.is_closed());
            Err(Error::Backend("this bus always fails"))
        });
        let cache = on(Arc::new(bus));
        let waiting = [cache.remove("k"), cache.remove("k")];
        drop(cache);
        for applied in waiting {
            assert_eq!(soon(applied).await.unwrap_err().kind(), ErrorKind::NotConfirmed);
        }
        soon(end).await.unwrap_err();
    };
    let never_ends = async {
        let (bus, fate) = Stuck::new(in_memory(16), Some(Endless::Pends), None);
        let cache = on(bus);
        crate::bus_support::store(&cache, "k", 1_u8, plain());
        let waiting = [cache.remove("k"), cache.remove("k")];
        fate.stuck().await;
        drop(cache);
        for applied in waiting {
            assert_eq!(soon(applied).await.unwrap_err().kind(), ErrorKind::NotConfirmed);
        }
        fate.gone().await;
    };
    join(fails, never_ends).await;
}
