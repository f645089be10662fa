//! Counters and contents of a cache, for operators and smoke tests.

use super::CacheStats;

/// The counters of a cache, its size, and the state of its entries.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize)]
#[non_exhaustive]
pub struct CacheDiagnostics {
    /// The name the cache was built with.
    pub name: String,
    /// The counters of the cache.
    pub stats: CacheStats,
    /// All entries in the store, including expired and invalidated ones. Approximate under load.
    pub estimated_entries: u64,
    /// Entries that a read would return.
    pub live_entries: u64,
    /// Expired entries that are kept for calls that accept stale values.
    pub stale_entries: u64,
    /// Expired or invalidated entries that the sweeper has not removed yet.
    pub dead_entries: u64,
    /// The total weight of the entries: their number, or their bytes in a cache limited by bytes. In a cache
    /// without a stated size, a large value counts as several entries.
    pub weight: u64,
    /// The maximum weight; 0 with a custom store.
    pub capacity: u64,
    /// Loads that run in the background because their caller was cancelled.
    pub detached_loads: u64,
    /// Invalidations that were done in this cache and wait to be published on the bus.
    pub unpublished_invalidations: u64,
    /// The different tags of all entries, dead ones included.
    pub tags: u64,
}

impl CacheDiagnostics {
    /// The number of reads: hits, misses, joins and stale values.
    pub fn total_requests(&self) -> u64 {
        self.stats.requests()
    }

    /// Hits divided by reads, or `None` before the first read.
    pub fn hit_ratio(&self) -> Option<f64> {
        self.stats.hit_ratio()
    }

    /// Whether the cache holds no entry.
    pub fn is_empty(&self) -> bool {
        self.estimated_entries == 0
    }

    /// Whether a caller waited for another caller's load.
    pub fn has_single_flight_activity(&self) -> bool {
        self.stats.has_single_flight_activity()
    }

    /// Whether a subscriber was too slow and lost events.
    pub fn has_event_subscriber_lag(&self) -> bool {
        self.stats.has_event_subscriber_lag()
    }

    /// Whether an invalidation was published to a bus or received from one.
    pub fn has_distributed_invalidation_activity(&self) -> bool {
        self.stats.has_distributed_invalidation_activity()
    }

    /// Whether the bus was slow, failed, or lost messages, even if they were recovered.
    pub fn has_distributed_invalidation_bus_issues(&self) -> bool {
        self.stats.has_distributed_invalidation_bus_issues()
    }

    /// Whether a loaded value was not stored because it was invalidated during the load.
    pub fn has_stale_load_discards(&self) -> bool {
        self.stats.has_stale_load_discards()
    }
}
