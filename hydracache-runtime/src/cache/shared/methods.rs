//! The methods of [`HydraCache`] that need the `sharing` feature.

use bytes::Bytes;

use super::cluster_builder::ClusterBuilder;
use crate::base::error::CacheResult;
use crate::cache::HydraCache;
use crate::engine::FillToken;
use crate::entry::options::CacheOptions;
use crate::invalidation::receipt::WriteReceipt;
use crate::sharing::cluster::{
    ClusterDiagnostics, ClusterDiscoveryDiagnostics, ClusterMembershipEvents, ClusterNode,
    ClusterOwnershipDiagnostics, ClusterRole,
};
use crate::sharing::session;
use crate::sharing::tier_protocol::tier_status;
use crate::sharing::tier_storage::TierStatus;

/// # Read and store bytes
impl HydraCache {
    /// Returns the value as bytes: the encoded value in an envelope with its shape and a checksum.
    ///
    /// The value is encoded on the first call. The bytes are kept for later calls.
    ///
    /// # Errors
    ///
    /// [`NotEncodable`](crate::ErrorKind::NotEncodable) for a memory-only value.
    /// [`Encode`](crate::ErrorKind::Encode) if the codec fails, or if the value does not come back equal from
    /// its bytes.
    pub async fn get_encoded(&self, key: impl AsRef<str>) -> CacheResult<Option<Bytes>> {
        self.ops().get_encoded(key.as_ref())
    }

    /// Stores bytes that [`get_encoded`](Self::get_encoded) has returned, from this cache or another one.
    ///
    /// The first typed read decodes them. If they are not a value of the requested type, that read is a miss.
    ///
    /// # Errors
    ///
    /// [`Decode`](crate::ErrorKind::Decode) if the envelope is damaged or unknown: the previous value is
    /// still cached. Otherwise as [`put`](Self::put).
    pub fn put_encoded(
        &self,
        key: impl AsRef<str>,
        bytes: impl Into<Bytes>,
        options: CacheOptions,
    ) -> WriteReceipt {
        self.ops().put_encoded(key.as_ref(), bytes.into(), &options)
    }

    /// As [`fill`](Self::fill), for bytes from [`get_encoded`](Self::get_encoded).
    ///
    /// # Errors
    ///
    /// As [`fill`](Self::fill) and [`put_encoded`](Self::put_encoded).
    pub fn fill_encoded(
        &self,
        token: &FillToken,
        bytes: impl Into<Bytes>,
        options: CacheOptions,
    ) -> CacheResult<bool> {
        self.ops().fill_encoded(token, bytes.into(), &options)
    }
}

/// # Inspect the second tier
impl HydraCache {
    /// The state of the second tier; `None` without one. See
    /// [`LocalBuilder::tier`](crate::LocalBuilder::tier).
    pub fn tier_status(&self) -> Option<TierStatus> {
        tier_status(&self.engine)
    }

    /// The disk tier of the cache, with the folder and the limit that settings have given it; `None` without
    /// one. Needs the feature `disk`.
    ///
    /// ```
    /// # use hydracache_runtime as hydracache;
    /// if let Some(disk) = hydracache::Runtime::current().default_cache().disk() {
    ///     println!("{}", disk.info()?);
    /// }
    /// # Ok::<(), hydracache_runtime::Error>(())
    /// ```
    #[cfg(feature = "disk")]
    pub fn disk(&self) -> Option<&crate::sharing::tier_storage::DiskTier> {
        let tier: &dyn std::any::Any = crate::sharing::tier_protocol::tier_of(&self.engine)?;
        tier.downcast_ref()
    }
}

/// # Join a cluster
impl HydraCache {
    /// A builder for the cache of a cluster member. Members own keys.
    #[cfg(not(all(target_family = "wasm", target_os = "unknown")))]
    pub fn member() -> ClusterBuilder {
        ClusterBuilder::new(ClusterRole::Member)
    }

    /// A builder for the cache of a cluster client (near cache). Clients own no keys.
    #[cfg(not(all(target_family = "wasm", target_os = "unknown")))]
    pub fn client() -> ClusterBuilder {
        ClusterBuilder::new(ClusterRole::Client)
    }

    /// The state of this cache as a node of its cluster. `None` if it was not built for a cluster, or has not
    /// joined it yet.
    pub fn cluster_diagnostics(&self) -> Option<ClusterDiagnostics> {
        session(&self.engine)?.diagnostics()
    }

    /// The nodes that the discovery of this cache has found. `None` without a discovery.
    pub fn cluster_discovery_diagnostics(&self) -> Option<ClusterDiscoveryDiagnostics> {
        session(&self.engine)?.discovery_diagnostics()
    }

    /// How often owners of keys were looked up in the cluster. `None` if the cache was not built for a
    /// cluster.
    pub fn cluster_ownership_diagnostics(&self) -> Option<ClusterOwnershipDiagnostics> {
        Some(session(&self.engine)?.membership().ownership_diagnostics())
    }

    /// Subscribes to the nodes that join and leave from now on. `None` if the cache was not built for a
    /// cluster.
    ///
    /// ```
    /// # mod hydracache { pub use {hydracache_runtime as cluster, hydracache_runtime::*}; }
    /// use std::sync::Arc;
    /// use hydracache::HydraCache;
    /// use hydracache::cluster::{ClusterCandidate, ClusterChange, InMemoryCluster};
    ///
    /// # async fn example() -> Result<(), Box<dyn std::error::Error>> {
    /// let cluster = Arc::new(InMemoryCluster::new("orders"));
    /// let cache = HydraCache::member().shared_cluster(cluster.clone()).node_id("member-a").start().await?;
    /// let mut changes = cache.subscribe_cluster_membership().expect("it belongs to a cluster");
    /// cluster.join_member(ClusterCandidate::member("member-b"))?;
    /// let event = changes.recv().await?;
    /// assert_eq!((event.change, event.node.node_id()), (ClusterChange::Joined, "member-b"));
    /// # Ok(())
    /// # }
    /// ```
    pub fn subscribe_cluster_membership(&self) -> Option<ClusterMembershipEvents> {
        Some(session(&self.engine)?.membership().subscribe())
    }

    /// Leaves the cluster. Returns the node, or `None` if the cache belongs to no cluster, has left before,
    /// or was replaced by a newer generation.
    ///
    /// The cache keeps its entries. It still exchanges invalidations with the cluster, so that they do not
    /// become stale.
    ///
    /// # Errors
    ///
    /// Errors of the cluster and of the discovery. Call it again then.
    pub async fn leave_cluster(&self) -> CacheResult<Option<ClusterNode>> {
        match session(&self.engine) {
            None => Ok(None),
            Some(session) => session.leave().await,
        }
    }
}
