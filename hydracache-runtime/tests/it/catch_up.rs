//! `catch_up`, and copies in memory whose changes the second tier does not report.

use std::convert::Infallible;
use std::future::ready;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use futures_util::future::join;
use hydracache_runtime::testing::{InMemoryTier, ManualClock};
use hydracache_runtime::{CacheOptions, ErrorKind, HydraCache, InMemoryInvalidationBus, Runtime};
use tokio::sync::oneshot;

use crate::support::soon;

const LEASE: Duration = Duration::from_secs(1);

struct Processes {
    here: HydraCache,
    /// The connection of `here`.
    connection: InMemoryTier,
    clock: ManualClock,
    there: HydraCache,
    source: AtomicU32,
    loads: AtomicU32,
}

fn tagged() -> CacheOptions {
    CacheOptions::new().tag("numbers")
}

impl Processes {
    fn new(reports: bool) -> Self {
        let (tier, clock) = (InMemoryTier::new(), ManualClock::new());
        let connection = if reports { tier.clone() } else { tier.clone().without_reports() };
        let here = HydraCache::local().clock(clock.clone()).tier(connection.same_connection()).build();
        let there = HydraCache::local().tier(tier).build();
        Self { here, connection, clock, there, source: 0.into(), loads: 0.into() }
    }

    /// Reads a value that stays in memory.
    async fn read(&self) -> u32 {
        let load = || {
            let value = self.source.load(Ordering::SeqCst);
            ready(Ok::<_, Infallible>(value))
        };
        let before = self.here.stats().loads;
        let value =
            soon(self.here.typed_memory_only("inner").get_or_load("key", tagged(), load)).await.unwrap();
        self.loads.fetch_add(u32::from(self.here.stats().loads > before), Ordering::SeqCst);
        value
    }

    async fn write(&self) {
        self.source.fetch_add(1, Ordering::SeqCst);
        self.there.invalidate_tag("numbers").await.unwrap();
    }
}

#[tokio::test]
async fn it_ends_old_values_and_keeps_the_others() {
    for reports in [true, false] {
        let all = Processes::new(reports);
        all.read().await;
        all.here.catch_up().await.unwrap();
        assert_eq!((all.read().await, all.loads.load(Ordering::SeqCst)), (0, 1), "reports: {reports}");
        all.write().await;
        all.here.catch_up_blocking().unwrap();
        assert_eq!(all.read().await, 1, "reports: {reports}");
    }
}

#[tokio::test]
async fn it_holds_without_a_connection_and_after_a_new_one() {
    for reconnects in [false, true] {
        let all = Processes::new(true);
        all.read().await;
        all.connection.disconnect();
        all.write().await;
        if reconnects {
            all.connection.resume();
        }
        assert_eq!(all.read().await, 0, "nobody could tell it");
        Runtime::builder().cache(all.here.clone()).build().unwrap().catch_up().await.unwrap();
        assert_eq!(all.read().await, 1);
    }
}

#[tokio::test]
async fn trying_is_exact_with_a_connection_and_keeps_values_for_a_lease_without_one() {
    for reports in [true, false] {
        let all = Processes::new(reports);
        all.read().await;
        all.write().await;
        assert!(all.here.try_catch_up_blocking().unwrap());
        assert_eq!((all.read().await, all.here.stats().catch_up_failures), (1, 0), "reports: {reports}");

        all.connection.disconnect();
        all.write().await;
        let caches =
            Runtime::builder().cache(all.here.clone()).named("local", HydraCache::local().standalone());
        assert!(!caches.build().unwrap().try_catch_up().await.unwrap());
        assert_eq!((all.read().await, all.here.stats().catch_up_failures), (1, 1), "reports: {reports}");
        all.clock.advance(LEASE);
        assert_eq!(all.read().await, 2, "reports: {reports}");
    }
}

#[tokio::test]
async fn a_runtime_tries_all_caches_even_after_an_error() {
    let all = Processes::new(false);
    let with_bus = HydraCache::local().invalidation_bus(InMemoryInvalidationBus::new(8));
    let caches = Runtime::builder().cache(with_bus).named("shared", all.here.clone()).build().unwrap();
    all.connection.disconnect();
    assert_eq!(caches.try_catch_up().await.unwrap_err().kind(), ErrorKind::Configuration);
    assert_eq!(all.here.stats().catch_up_failures, 1);
}

#[tokio::test]
async fn a_later_call_does_not_take_the_value_of_an_earlier_load() {
    let all = Processes::new(false);
    let ((has_read, read), (finish, may_finish)) = (oneshot::channel(), oneshot::channel());
    let slow = all.here.get_or_load("key", tagged(), || async move {
        has_read.send(()).unwrap();
        may_finish.await.map(|()| 0)
    });
    let later = async {
        read.await.unwrap();
        all.write().await;
        all.here.catch_up().await.unwrap();
        let joins = all.here.get_or_load("key", tagged(), || ready(Ok::<_, Infallible>(1)));
        join(joins, async { finish.send(()).unwrap() }).await.0
    };
    let (slow, later) = soon(Box::pin(join(slow, later))).await;
    assert_eq!((slow.unwrap(), later.unwrap(), all.here.stats().joins), (0, 1, 1));
}

#[tokio::test]
async fn a_value_in_memory_outlives_its_lease_while_all_that_it_was_made_of_is_unchanged() {
    let all = std::sync::Arc::new(Processes::new(false));
    let outer = async || {
        let inner = std::sync::Arc::clone(&all);
        let load = || async move { Ok::<_, Infallible>(inner.read().await) };
        all.here.typed_memory_only("outer").get_or_load("key", CacheOptions::new(), load).await.unwrap()
    };
    for _ in 0..3 {
        assert_eq!((outer().await, all.here.stats().loads), (0, 2));
        all.clock.advance(LEASE);
    }
    all.write().await;
    assert_eq!(outer().await, 1);
}

#[tokio::test]
async fn a_cache_with_a_bus_cannot_and_one_without_others_need_not() {
    HydraCache::local().build().catch_up().await.unwrap();
    assert!(HydraCache::local().build().try_catch_up().await.unwrap());
    let with_bus = HydraCache::local().invalidation_bus(InMemoryInvalidationBus::new(8)).build();
    let error = with_bus.catch_up().await.unwrap_err();
    assert!(error.kind() == ErrorKind::Configuration && error.to_string().contains("second tier"), "{error}");
}
