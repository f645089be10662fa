//! The state of a tier, as its cache sees it.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, SystemTime};

use super::breaker::Openings;
use crate::event::Durations;

/// The state and the counters of the second tier of a cache. See
/// [`HydraCache::tier_status`](crate::HydraCache::tier_status).
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct TierStatus {
    /// The name of the tier, such as `Redis`.
    pub name: String,
    /// Whether calls reach the tier. `false` while the circuit breaker is open, while invalidations wait that
    /// the tier has not accepted, or while a follower of an outbox is behind. Reads then go to the source.
    pub available: bool,
    /// The last error of the tier, since the start of the cache.
    pub last_error: Option<String>,
    /// What the server cannot do, such as reporting changes, each with the consequence and the fix. Usually
    /// empty.
    pub limitations: Vec<String>,
    /// Invalidations that the tier has not accepted yet.
    pub waiting_invalidations: u64,
    /// Values found in the tier.
    pub hits: u64,
    /// Reads for which the tier had no valid value.
    pub misses: u64,
    /// Reads that waited for the load of another process.
    pub waits: u64,
    /// Values stored in the tier.
    pub stores: u64,
    /// Values that were loaded but not stored, because another process has written or invalidated them
    /// meanwhile.
    pub refused_stores: u64,
    /// Calls that failed or took too long.
    pub failures: u64,
    /// Reads that did not ask the tier, because it was not [`available`](Self::available).
    pub skipped: u64,
    /// Stored bytes that could not be read: damaged, or written by another program.
    pub unreadable: u64,
    /// Half of the calls that succeeded took no longer than this; zero if there was none.
    pub median_latency: Duration,
    /// 99 of 100 calls that succeeded took no longer than this; zero if there was none.
    pub p99_latency: Duration,
    /// How often the circuit breaker has opened, because several calls in a row had failed.
    pub breaker_openings: u64,
    /// When the circuit breaker has opened last.
    pub breaker_opened_at: Option<SystemTime>,
    /// How much room the tier takes, if it tells. A folder does, and Redis does not.
    pub size: Option<TierSize>,
}

/// How much room a tier takes. See [`Tier::size`](crate::Tier::size).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TierSize {
    /// The bytes in use, by all processes. An estimate.
    pub bytes: u64,
    /// The limit in bytes.
    pub max_bytes: u64,
}

/// The counters behind a [`TierStatus`].
#[derive(Debug, Default)]
pub(crate) struct Counts {
    pub(crate) hits: AtomicU64,
    pub(crate) misses: AtomicU64,
    pub(crate) waits: AtomicU64,
    pub(crate) stores: AtomicU64,
    pub(crate) refused_stores: AtomicU64,
    pub(crate) failures: AtomicU64,
    pub(crate) skipped: AtomicU64,
    pub(crate) unreadable: AtomicU64,
    /// How long the calls took that succeeded.
    pub(crate) latency: Durations,
}

impl Counts {
    pub(crate) fn increment(count: &AtomicU64) {
        count.fetch_add(1, Ordering::Relaxed);
    }

    /// Joins the counters with what the caller knows.
    pub(crate) fn status(
        &self,
        tier: &dyn super::Tier,
        available: bool,
        waiting_invalidations: u64,
        last_error: Option<String>,
        openings: Openings,
    ) -> TierStatus {
        let read = |count: &AtomicU64| count.load(Ordering::Relaxed);
        let latencies = self.latency.histogram();
        let latency = |share| {
            Duration::try_from_secs_f64(latencies.percentile(share).unwrap_or(0.0) / 1e9).unwrap_or_default()
        };
        TierStatus {
            name: tier.name().to_owned(),
            limitations: tier.limitations(),
            available,
            last_error,
            waiting_invalidations,
            hits: read(&self.hits),
            misses: read(&self.misses),
            waits: read(&self.waits),
            stores: read(&self.stores),
            refused_stores: read(&self.refused_stores),
            failures: read(&self.failures),
            skipped: read(&self.skipped),
            unreadable: read(&self.unreadable),
            median_latency: latency(0.5),
            p99_latency: latency(0.99),
            breaker_openings: openings.count,
            breaker_opened_at: openings.last,
            size: tier.size(),
        }
    }
}
