//! The settings of a cache, which do not change after it was built.

use std::time::Duration;

use super::context::context_hook::ContextHook;
use crate::base::sync::Arc;
use crate::base::sync::standby::Standby;
use crate::base::time::clock::{Clock, SystemClock};
use crate::lease::ClusterLease;
use crate::memory::store::Eviction;

/// The settings of a cache, validated by its builder.
#[derive(Debug)]
#[allow(clippy::struct_excessive_bools, reason = "each is a setting of its own")]
pub(crate) struct CacheConfig {
    pub(crate) name: String,
    pub(crate) default_ttl: Option<Duration>,
    pub(crate) time_to_idle: Option<Duration>,
    /// In percent of the time to live.
    pub(crate) jitter: u8,
    /// The capacity is in bytes, not in entries.
    pub(crate) in_bytes: bool,
    /// Also 0 for a custom store, whose capacity is not known.
    pub(crate) capacity: u64,
    /// The cache has no stated size, so a large value counts as several entries.
    pub(crate) has_default_size: bool,
    /// A size of the cache is zero.
    pub(crate) has_no_room: bool,
    /// Not used with a custom store.
    pub(crate) eviction: Eviction,
    pub(crate) max_entry_bytes: Option<u64>,
    pub(crate) event_capacity: usize,
    pub(crate) access_events: bool,
    pub(crate) max_detached_loads: u64,
    pub(crate) max_extra_loads: u64,
    /// In nanoseconds.
    pub(crate) detached_load_timeout: u64,
    /// In nanoseconds.
    pub(crate) abandoned_write_timeout: u64,
    /// The cache does not belong to the runtime of the process.
    pub(crate) is_standalone: bool,
    pub(crate) clock: Arc<dyn Clock>,
    /// A copy of `clock`, unless the user has set a clock. Hits read the copy without a virtual call.
    pub(crate) system_clock: Option<SystemClock>,
    pub(crate) sharing: SharingConfig,
    /// All pools share their entries.
    pub(crate) has_one_database: bool,
    pub(crate) context_hooks: Vec<ContextHook>,
    /// Holds back the threads of the cache. Other parts refer to it weakly, because the work that it is going
    /// to start holds those parts.
    pub(crate) standby: Arc<Standby>,
}

/// The settings of a cache that matter only beside other processes. The default is a cache that is alone.
#[derive(Debug, Default)]
pub(crate) struct SharingConfig {
    /// `None` unless the user has set one.
    #[cfg(feature = "sharing")]
    pub(crate) codec: Option<Arc<dyn crate::entry::encoding::CacheCodec>>,
    /// Without a valid lease the cache does not answer. `None`: it always answers.
    pub(crate) lease: Option<Arc<dyn ClusterLease>>,
    /// The longest time to live of copies whose owner is another node. Zero: none are kept.
    pub(crate) near_ttl: Duration,
    /// A failed call may return a stale value that the second tier cannot confirm.
    pub(crate) serves_unverified_stale: bool,
    /// What a function without a `version` has computed is shared with other builds.
    pub(crate) keeps_across_builds: bool,
    /// Its second tier stores no names of markers, and so needs no digests of secret keys.
    pub(crate) has_tier_that_hides_keys: bool,
}

impl CacheConfig {
    /// What a size or a lifetime of zero does to the cache, for those who have meant "unlimited".
    pub(crate) fn effect_of_zero(&self) -> Option<&'static str> {
        if self.has_no_room {
            Some("stores nothing in memory, because its size is zero")
        } else if self.time_to_idle == Some(Duration::ZERO) {
            Some("stores nothing by default, because its time to idle is zero")
        } else if self.default_ttl == Some(Duration::ZERO) {
            Some("stores nothing by default, because its TTL is zero")
        } else {
            None
        }
    }
}
