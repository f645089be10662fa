//! Values whose drop calls their cache. If the cache drops one under a lock, it blocks forever.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, mpsc};
use std::time::{Duration, Instant};

use hydracache_runtime::{CacheOptions, Eviction, HydraCache, TypedCache};

use super::EVICTIONS;

/// The number of keys that a value removes when it is dropped: enough to take every lock of the cache.
const KEYS: u64 = 2_000;

/// The capacity of the caches in these scenarios.
pub(crate) const CAPACITY: u64 = 100;

/// A value that removes many keys when it is dropped.
#[derive(Debug)]
pub(crate) struct Caller {
    cache: HydraCache,
    /// Set while one value is removing keys. The values that it removes do nothing.
    busy: Arc<AtomicBool>,
}

impl Drop for Caller {
    fn drop(&mut self) {
        if self.busy.swap(true, Ordering::SeqCst) {
            return;
        }
        for n in 0..KEYS {
            self.cache.remove(format!("callers:{n}")).fire();
        }
        self.busy.store(false, Ordering::SeqCst);
    }
}

/// A cache with such values.
#[derive(Debug, Clone)]
pub(crate) struct Callers {
    pub(crate) view: TypedCache<Arc<Caller>>,
    busy: Arc<AtomicBool>,
}

impl Callers {
    fn new(eviction: Eviction) -> Self {
        let cache = HydraCache::local().max_capacity(CAPACITY).eviction(eviction).build();
        Self { view: cache.typed_memory_only("callers"), busy: Arc::default() }
    }

    pub(crate) fn cache(&self) -> &HydraCache {
        self.view.cache()
    }

    pub(crate) fn value(&self) -> Arc<Caller> {
        Arc::new(Caller { cache: self.cache().clone(), busy: Arc::clone(&self.busy) })
    }

    /// Stores a value under the key `n`, with the tag `t`.
    pub(crate) fn put(&self, n: u64) {
        self.view.put(n.to_string(), self.value(), CacheOptions::new().tag("t")).fire();
    }
}

/// The number of stores for which `work` does not return in time. A blocked thread is left behind.
pub(crate) fn hangs(limit: Duration, work: fn(&Callers)) -> u64 {
    let started = EVICTIONS.map(|eviction| {
        let (done, wait) = mpsc::channel();
        std::thread::spawn(move || {
            work(&Callers::new(eviction));
            // The receiver is gone if the limit has passed.
            let _ = done.send(());
        });
        wait
    });
    let end = Instant::now() + limit;
    let left = || end.saturating_duration_since(Instant::now());
    let hung = started.into_iter().filter(|wait| match wait.recv_timeout(left()) {
        Ok(()) => false,
        Err(mpsc::RecvTimeoutError::Timeout) => true,
        Err(mpsc::RecvTimeoutError::Disconnected) => panic!("the scenario panicked"),
    });
    hung.count() as u64
}
