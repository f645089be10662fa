//! The settings that connect a cache to other processes: a bus, a second tier, or a cluster.

use std::time::Duration;

use crate::base::sync::Arc;
use crate::cache::builder::LocalBuilder;
use crate::entry::encoding::CacheCodec;
use crate::lease::ClusterLease;
use crate::sharing::bus::CacheInvalidationBus;
#[cfg(any(feature = "disk", not(all(target_family = "wasm", target_os = "unknown"))))]
use crate::sharing::tier_storage::Tier;

/// # Sharing between processes
///
/// These methods need the `sharing` feature, which `redis` and `disk` enable.
impl LocalBuilder {
    /// Connects the cache to other caches, which then apply each other's invalidations (default: no bus).
    ///
    /// See [`CacheInvalidationBus`] for the transports, and
    /// [`InMemoryInvalidationBus`](crate::InMemoryInvalidationBus) for caches of one process. The cache
    /// starts a thread for the bus.
    #[cfg(not(all(target_family = "wasm", target_os = "unknown")))]
    pub fn invalidation_bus(self, bus: impl CacheInvalidationBus) -> Self {
        self.shared_invalidation_bus(Arc::new(bus))
    }

    /// As [`invalidation_bus`](Self::invalidation_bus), for a bus that several caches share.
    #[cfg(not(all(target_family = "wasm", target_os = "unknown")))]
    pub fn shared_invalidation_bus(self, bus: Arc<dyn CacheInvalidationBus>) -> Self {
        self.with_bus(bus)
    }

    /// Sets the bus, and the function that connects it. Only the setters of a bus or a tier name that
    /// function, so the linker drops it from other programs.
    pub(crate) fn with_bus(mut self, bus: Arc<dyn CacheInvalidationBus>) -> Self {
        self.connections.bus = Some(bus);
        self.connections.connect = Some(super::connect);
        self
    }

    /// Sets the name of this cache on the bus, in events and in errors. At most 255 bytes. By default a
    /// unique name is generated.
    pub fn invalidation_node_id(mut self, id: impl Into<String>) -> Self {
        self.connections.node_id = Some(id.into());
        self
    }

    /// Puts a second tier behind the memory, such as Redis or a folder, so that several processes share their
    /// values (default: none).
    ///
    /// A key that is not in memory is looked up in the tier before its loader runs. One process loads it for
    /// all of them. Invalidations reach every process that uses the same tier and the same cache
    /// [`name`](Self::name). When an awaited invalidation has returned, the tier has accepted it, and other
    /// processes stop using the old value within [`near_lease`](Self::near_lease), usually at once.
    ///
    /// - Loaded values are shared, also those of annotated functions, and so are values of
    ///   [`put`](crate::HydraCache::put). Values of [`fill`](crate::HydraCache::fill), and memory-only
    ///   values, stay in this process.
    /// - If the tier fails, calls use the memory for one lease, and then their loaders. Invalidations are
    ///   kept and sent later.
    /// - The future of the loader is created before the look-up, but only polled if the tier has no value.
    /// - [`tier_status`](crate::HydraCache::tier_status) shows the state of the tier.
    ///
    /// A tier carries invalidations itself, so it cannot be combined with an
    /// [`invalidation_bus`](Self::invalidation_bus).
    #[cfg(not(all(target_family = "wasm", target_os = "unknown")))]
    pub fn tier(mut self, tier: impl Tier) -> Self {
        self.connections.tier = Some(Arc::new(tier));
        self.connections.connect = Some(super::connect);
        self
    }

    /// The second tier, for a configuration that changes it.
    #[cfg(feature = "disk")]
    pub(crate) fn own_tier(&self) -> Option<&dyn Tier> {
        self.connections.tier.as_deref()
    }

    /// Sets how long the second tier keeps a value at most (default 24 hours, and no limit on the disk; at
    /// most ten years). It also applies to values with a longer time to live, or without one.
    ///
    /// The markers of keys and tags live twice as long, and at least 48 hours. A value is lost earlier if one
    /// of its markers expires first. Use the same setting in all processes.
    ///
    /// ```
    /// # use hydracache_runtime as hydracache;
    /// let a_month = std::time::Duration::from_secs(30 * 24 * 3600);
    /// let cache = hydracache::HydraCache::local().tier_max_ttl(a_month);
    /// # drop(cache.build());
    /// ```
    pub fn tier_max_ttl(mut self, limit: Duration) -> Self {
        self.connections.tier_max_ttl = Some(limit);
        self
    }

    /// Sets how long a copy in memory may be used without a sign of life from the second tier (default 1
    /// second).
    ///
    /// This is how long other processes can return a value after it was invalidated, if their connection is
    /// interrupted. A tier that does not report changes is asked again after each lease.
    pub fn near_lease(mut self, lease: Duration) -> Self {
        self.connections.near_lease = lease;
        self
    }

    /// Lets `stale_on_error` and `soft_timeout` return a value while the second tier does not answer (default
    /// `false`).
    ///
    /// **Another process may have invalidated that value meanwhile.** Invalidations that have reached this
    /// process stay final, and the stale window still applies. Without this setting, such a call returns the
    /// error of its loader.
    ///
    /// ```
    /// # use hydracache_runtime as hydracache;
    /// let cache = hydracache::HydraCache::local().serve_unverified_stale(true);
    /// ```
    pub fn serve_unverified_stale(mut self, serves: bool) -> Self {
        self.connections.serves_unverified_stale = serves;
        self
    }

    /// Shares what annotated functions compute with other builds of the program, through a second tier or the
    /// owner of a key (default `false`). By default only a function with a `version` does, so a deploy starts
    /// cold, and a restart stays warm.
    ///
    /// Set it in all programs that should share such values, such as one that warms the cache, or builds for
    /// several architectures.
    ///
    /// **The cache then notices only a changed body.** After a change of a constant, an uncached function or
    /// a library, it returns the values of the former code, until you increment the `version`.
    ///
    /// ```
    /// # use hydracache_runtime as hydracache;
    /// let cache = hydracache::HydraCache::local().keep_across_builds(true);
    /// ```
    pub fn keep_across_builds(mut self, keeps: bool) -> Self {
        self.connections.keeps_across_builds = keeps;
        self
    }

    /// Loads each value that this cache is asked for once, whatever the second tier has (default `false`):
    /// the `--refresh` of a command. That includes nested calls. Later calls and later runs get the new
    /// values.
    ///
    /// A stored value is replaced only after its load has succeeded; a load that fails returns its error. If
    /// the new value differs, the values that were made of the old one are invalidated. A `memory_only` value
    /// invalidates nothing. The cache keeps 16 bytes for each key that it has used. A cache that is not
    /// [`enabled`](Self::enabled) ignores this setting.
    ///
    /// ```
    /// # use hydracache_runtime as hydracache;
    /// let refresh = std::env::args().any(|argument| argument == "--refresh");
    /// let cache = hydracache::HydraCache::local().refresh_all(refresh);
    /// ```
    pub fn refresh_all(mut self, refreshes: bool) -> Self {
        self.connections.refreshes_all = refreshes;
        self
    }

    /// Sets the size in bytes from which values are compressed in the second tier (default 4,096). With
    /// [`usize::MAX`], none are. That is the default on the disk, where reading is faster than decompressing.
    ///
    /// The size is that of the encoded value. The compression is LZ4. Values that it does not make clearly
    /// smaller stay as they are.
    pub fn compress_from(mut self, bytes: usize) -> Self {
        self.connections.compress_from = Some(bytes);
        self
    }

    /// Sets the codec for values that are stored as bytes (default [`PostcardCodec`](crate::PostcardCodec)).
    pub fn codec(mut self, codec: impl CacheCodec) -> Self {
        self.connections.codec = Some(Arc::new(codec));
        self
    }

    /// Makes the cache answer only while it has this lease.
    pub(crate) fn lease(mut self, lease: Option<Arc<dyn ClusterLease>>) -> Self {
        self.connections.lease = lease;
        self
    }

    /// Limits the copies of values that other nodes own.
    pub(crate) fn near_ttl(mut self, near_ttl: Duration) -> Self {
        self.connections.near_ttl = near_ttl;
        self
    }
}
