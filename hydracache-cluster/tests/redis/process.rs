//! A process that reads a number through a second tier.

use std::future::Future;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use hydracache_cluster::RedisTier;
use hydracache_runtime::{CacheOptions, HydraCache, Tier, TierStatus};
pub(crate) use test_tools::wait::eventually as until;

/// How long a call of the tier may take. On a busy machine, a healthy server can take over 100 ms.
pub(crate) const TIMEOUT: Duration = Duration::from_millis(500);

/// What the scheduler may add to a timeout. The promise itself is 10 milliseconds.
pub(crate) const NOISE: Duration = Duration::from_millis(400);

/// A timeout that only a broken server reaches.
pub(crate) const PATIENT: Duration = Duration::from_secs(30);

pub(crate) fn run<F: Future>(test: F) -> F::Output {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
    let test = async { tokio::time::timeout(Duration::from_secs(120), test).await.expect("the test ends") };
    runtime.block_on(test)
}

/// A cache whose calls and leases outlast any pause of a busy machine.
pub(crate) fn patient_cache(tier: RedisTier) -> HydraCache {
    HydraCache::local().tier(tier).tier_timeout(PATIENT).near_lease(PATIENT).build()
}

/// A process that reads a number from a source.
pub(crate) struct Process {
    pub(crate) cache: HydraCache,
    pub(crate) source: Arc<AtomicU32>,
    pub(crate) loads: Arc<AtomicU32>,
}

impl Process {
    pub(crate) fn new(tier: RedisTier, source: &Arc<AtomicU32>) -> Self {
        let cache = HydraCache::local().tier(tier).tier_timeout(TIMEOUT).build();
        Self { cache, source: Arc::clone(source), loads: Arc::default() }
    }

    /// A process for which a busy machine is no failure.
    pub(crate) fn patient(tier: impl Tier, source: &Arc<AtomicU32>) -> Self {
        let cache = HydraCache::local().tier(tier).tier_timeout(PATIENT).build();
        Self { cache, source: Arc::clone(source), loads: Arc::default() }
    }

    pub(crate) fn status(&self) -> TierStatus {
        self.cache.tier_status().unwrap()
    }

    /// Reads a key. A call must not wait longer for the server than its timeout.
    pub(crate) async fn read(&self, key: &str) -> u32 {
        let (begin, source, loads) = (Instant::now(), Arc::clone(&self.source), Arc::clone(&self.loads));
        let load = || async move {
            loads.fetch_add(1, Ordering::SeqCst);
            Ok::<_, std::io::Error>(source.load(Ordering::SeqCst))
        };
        let value = self.cache.get_or_load(key, CacheOptions::new().tag("numbers"), load).await.unwrap();
        assert!(
            self.status().failures == 0 || begin.elapsed() < crate::speed::limit(TIMEOUT + NOISE),
            "a call took {:?}",
            begin.elapsed()
        );
        value
    }

    /// Loads the key until the tier has stored its value.
    pub(crate) async fn share(&self, key: &str) {
        let stores = || self.cache.tier_status().unwrap().stores;
        let before = stores();
        let stored = async {
            while stores() == before {
                tokio::task::yield_now().await;
            }
        };
        let mut stored = std::pin::pin!(stored);
        loop {
            self.cache.invalidate_key(key).fire();
            self.read(key).await;
            // If the server was too slow for this load, the next one may be faster.
            if tokio::time::timeout(2 * TIMEOUT, &mut stored).await.is_ok() {
                return;
            }
        }
    }

    pub(crate) async fn until(&self, available: bool) {
        let mut key = 0;
        while self.cache.tier_status().unwrap().available != available {
            // New keys, so that each call asks the server.
            self.read(&format!("until:{available}:{key}")).await;
            key += 1;
        }
    }
}
