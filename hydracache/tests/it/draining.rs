//! Blocking writes wait for other processes, and `drain` waits for everything else.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::thread::{self, ThreadId};
use std::time::Duration;

use hydracache::bus::{CacheInvalidation, CacheInvalidationMessage};
#[cfg(feature = "sharing")]
use hydracache::bus::{CacheInvalidationBus, CacheInvalidationReceiver, InMemoryInvalidationBus};
use hydracache::prelude::*;
#[cfg(feature = "sharing")]
use hydracache::testing::InMemoryTier;
use hydracache::writes::CommitList;
use hydracache::{Error, ErrorKind};
use tokio::sync::Semaphore;

use crate::support::runtime_over;

const TIMEOUT: Duration = Duration::from_secs(60);

/// Accepts one invalidation for each permit, and fails once the permits are closed.
#[derive(Debug, Clone)]
struct Gated {
    permits: Arc<Semaphore>,
    arrived: Arc<AtomicUsize>,
    accepted: Arc<AtomicUsize>,
    needs: Option<ThreadId>,
}

#[cfg(feature = "sharing")]
impl Gated {
    fn new(needs: Option<ThreadId>) -> (Self, HydraCache) {
        let bus = Self::without_cache(needs);
        (bus.clone(), HydraCache::local().invalidation_bus(bus).build())
    }

    fn without_cache(needs: Option<ThreadId>) -> Self {
        Self {
            permits: Arc::new(Semaphore::new(0)),
            arrived: Arc::default(),
            accepted: Arc::default(),
            needs,
        }
    }

    /// Runs `call`, and accepts its invalidation only after that has arrived. Returns how many were accepted
    /// when it returned.
    fn accepted_during(&self, call: impl FnOnce()) -> usize {
        let (arrived, accepted) = (self.arrived.load(SeqCst), self.accepted.load(SeqCst));
        thread::scope(|scope| {
            scope.spawn(|| {
                while self.arrived.load(SeqCst) == arrived {
                    thread::yield_now();
                }
                self.permits.add_permits(1);
            });
            call();
            self.accepted.load(SeqCst) - accepted
        })
    }
}

#[cfg(feature = "sharing")]
#[async_trait::async_trait]
impl CacheInvalidationBus for Gated {
    async fn publish(&self, message: CacheInvalidationMessage) -> CacheResult<()> {
        if *message.invalidation() != CacheInvalidation::Position {
            self.arrived.fetch_add(1, SeqCst);
            self.permits.acquire().await.map_err(|_| Error::Backend("the gate is closed"))?.forget();
            self.accepted.fetch_add(1, SeqCst);
        }
        Ok(())
    }

    fn subscribe(&self) -> Box<dyn CacheInvalidationReceiver> {
        InMemoryInvalidationBus::default().subscribe()
    }

    fn needs_thread(&self) -> Option<ThreadId> {
        self.needs
    }
}

#[cached(skip(source))]
fn plan(id: u32, source: u32) -> u32 {
    source
}

#[invalidates(plan(1))]
fn write(fails: bool) -> Result<(), ()> {
    if fails { Err(()) } else { Ok(()) }
}

#[cache_put(plan(1))]
fn replace(fails: bool) -> Result<u32, ()> {
    if fails { Err(()) } else { Ok(2) }
}

#[cfg(feature = "sharing")]
#[test]
fn a_blocking_write_returns_after_the_bus_has_accepted_it() {
    let writes: [fn(); 5] = [
        || _ = write(false),
        || _ = write(true),
        || _ = replace(false),
        || _ = replace(true),
        || _ = plan::invalidate(1).wait_blocking().unwrap(),
    ];
    for (way, write) in writes.into_iter().enumerate() {
        let (bus, cache) = Gated::new(None);
        let caches = runtime_over(cache);
        assert_eq!(bus.accepted_during(|| caches.sync_scope(write)), 1, "way {way}");
    }
}

#[cfg(feature = "sharing")]
#[test]
fn a_failure_of_the_bus_is_reported_and_does_not_change_the_result() {
    let (bus, cache) = Gated::new(None);
    bus.permits.close();
    assert_eq!(runtime_over(cache.clone()).sync_scope(|| replace(false)), Ok(2));
    assert_eq!(cache.invalidate_tag("plans").wait_blocking().unwrap_err().kind(), ErrorKind::NotConfirmed);
    let error = cache.drain_blocking(Duration::from_millis(1)).unwrap_err();
    assert_eq!(error.kind(), ErrorKind::NotConfirmed);
    assert!(
        error.to_string().contains("`default` has 2 invalidations and 0 other writes left (the gate"),
        "{error}"
    );
}

#[cfg(feature = "sharing")]
#[test]
fn a_thread_that_the_bus_needs_does_not_wait_for_it() {
    let (bus, cache) = Gated::new(Some(thread::current().id()));
    let error = cache.remove("plans").wait_blocking().unwrap_err();
    assert!(error.to_string().contains("`spawn_blocking`"), "{error}");
    bus.permits.add_permits(1);
    cache.drain_blocking(TIMEOUT).unwrap();
    assert_eq!(bus.accepted.load(SeqCst), 1);
}

#[cfg(feature = "toml")]
#[cached(bulk = ids)]
fn plans(ids: &[u32]) -> std::collections::HashMap<u32, u32> {
    ids.iter().map(|id| (*id, 2)).collect()
}

#[test]
#[cfg(feature = "toml")]
fn with_caching_off_a_blocking_refresh_waits_like_a_write() {
    let refreshes: [fn(); 2] =
        [|| assert_eq!(plan::refresh(1, 2), 2), || assert_eq!(plans::refresh(&[1])[&1], 2)];
    for setting in ["enabled = false", "caches.default.enabled = false"] {
        let switched_off = |needs| {
            let bus = Gated::without_cache(needs);
            let runtime = hydracache::Runtime::builder()
                .config(hydracache::settings::HydraCacheConfig::from_toml(setting));
            let runtime = runtime.named("side", HydraCache::local().standalone());
            (bus.clone(), runtime.cache(HydraCache::local().invalidation_bus(bus)).build().unwrap())
        };
        for refresh in refreshes {
            let (bus, caches) = switched_off(None);
            assert_eq!(bus.accepted_during(|| caches.sync_scope(refresh)), 1, "{setting}");

            let (bus, caches) = switched_off(Some(thread::current().id()));
            caches.sync_scope(refresh);
            assert_eq!(caches.default_cache().stats().unconfirmed_writes, 1, "{setting}");
            bus.permits.add_permits(1);
            caches.default_cache().drain_blocking(TIMEOUT).unwrap();
        }
    }
}

#[cfg(feature = "sharing")]
#[test]
fn a_commit_waits_for_each_of_its_caches() {
    let [(slow, first), (quick, second)] = [(); 2].map(|()| Gated::new(None));
    let list = CommitList::new();
    list.add(&first, CacheInvalidation::Flush);
    list.add(&second, CacheInvalidation::Flush);
    slow.permits.close();
    quick.permits.add_permits(1);
    assert_eq!(list.commit().wait_blocking().unwrap_err().kind(), ErrorKind::NotConfirmed);
}

#[cfg(feature = "sharing")]
#[test]
fn a_drain_sends_the_invalidation_of_a_failed_write_again() {
    let (bus, cache) = Gated::new(None);
    bus.permits.add_permits(2);
    runtime_over(cache.clone()).sync_scope(|| write(true)).unwrap_err();
    cache.drain_blocking(TIMEOUT).unwrap();
    assert_eq!(bus.accepted.load(SeqCst), 2);
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn a_drain_waits_for_the_values_of_a_second_tier() {
    let cache = HydraCache::local().tier(InMemoryTier::new()).tier_timeout(TIMEOUT).build();
    runtime_over(cache.clone()).sync_scope(|| (0..200).for_each(|id| _ = plan(id, 1)));
    cache.drain(TIMEOUT).await.unwrap();
    assert_eq!(cache.tier_status().unwrap().stores, 200);
    HydraCache::local().build().drain(Duration::ZERO).await.unwrap();
}
