//! A runtime whose default cache belongs to a cluster.

use super::RuntimeBuilder;
use crate::base::error::Error;
use crate::cache::shared::cluster_builder::ClusterBuilder;
use crate::functions::config::HydraCacheConfig;
use crate::functions::config::of_caches::RuntimeCache;

/// # Join a cluster
impl RuntimeBuilder {
    /// Like [`cache`](Self::cache), for a cache in a cluster: applies the configuration to it, and joins.
    ///
    /// That is the [`config`](Self::config) that was set before, or else the environment.
    ///
    /// ```
    /// # mod hydracache { pub use {hydracache_runtime as cluster, hydracache_runtime::*}; }
    /// use std::sync::Arc;
    /// use hydracache::cluster::InMemoryCluster;
    /// use hydracache::{HydraCache, Runtime};
    ///
    /// # async fn example() -> hydracache_runtime::CacheResult<()> {
    /// let member = HydraCache::member().shared_cluster(Arc::new(InMemoryCluster::new("shop"))).node_id("a");
    /// Runtime::builder().cluster_cache(member).await?.install()?;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// As [`ClusterBuilder::start`].
    pub async fn cluster_cache(mut self, cache: ClusterBuilder) -> Result<Self, Error> {
        let config = self.config.get_or_insert_with(HydraCacheConfig::from_environment);
        self.default = Some(RuntimeCache::in_cluster(cache, config).await?);
        Ok(self)
    }
}
