//! The caches of a follower answer only for `max_lag` after it has last read the outbox.

use std::time::{Duration, Instant};

use hydracache_runtime::db_support::{ReaderLease, add_reader};
use hydracache_runtime::{CacheInvalidation, HydraCache};

use crate::outbox::targets::Reach;

pub(super) struct Leases {
    all: Vec<(HydraCache, ReaderLease)>,
    max_lag: Duration,
}

impl Leases {
    pub(super) fn new(caches: &[HydraCache], max_lag: Duration) -> Self {
        Self {
            all: caches.iter().map(|cache| (cache.clone(), add_reader(cache, max_lag))).collect(),
            max_lag,
        }
    }

    /// The caches hold nothing that was invalidated before `since`.
    pub(super) fn renew(&self, since: Instant) {
        self.all.iter().for_each(|(_, lease)| lease.renew(since, self.max_lag));
    }

    /// Flushes each cache whose lease has expired, and lets it answer again. So a database that hangs keeps a
    /// cache in front of it. A cache with a second tier would get its old values back from there, so it waits
    /// for the end of the pass.
    pub(super) async fn flush_at_expiry(&self) {
        let in_memory: Vec<_> = self.all.iter().filter(|(cache, _)| cache.tier_status().is_none()).collect();
        while let Some(left) = in_memory.iter().map(|(_, lease)| lease.left()).min() {
            tokio::time::sleep(left).await;
            for (cache, lease) in in_memory.iter().filter(|(_, lease)| lease.left().is_zero()) {
                let now = Instant::now();
                Reach::Memory.apply(cache, &CacheInvalidation::Flush, "outbox");
                lease.renew(now, self.max_lag);
            }
        }
        std::future::pending::<()>().await;
    }
}
