//! Looks for a value in the local cache and at its owner, and keeps a copy.

use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use hydracache_runtime::{CacheOptions, CacheResult, ClusterOwner, HydraCache};

use super::copies::{Copies, HotRemoteCacheDiagnostics, HotRemoteCachePolicy};
use super::owner_load::OwnerLoadDescriptor;
use super::router::{PeerFetchRouter, PeerFetchRouterStatus};

/// Finds values in the local cache or at their owner, and keeps copies of remote ones.
///
/// ```
/// # mod hydracache { pub use {hydracache_runtime as cluster, hydracache_runtime::*}; }
/// use std::time::Duration;
///
/// use hydracache_cluster::http::{HotRemoteCachePolicy, PeerFetchReadThrough, PeerFetchReadThroughStatus};
/// use hydracache::cluster::InMemoryCluster;
/// use hydracache::{CacheOptions, HydraCache};
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> hydracache_runtime::CacheResult<()> {
/// let cluster = InMemoryCluster::new("orders");
/// let orders = PeerFetchReadThrough::new(HydraCache::local().build())
///     .hot_remote_policy(HotRemoteCachePolicy::new().ttl(Duration::from_secs(30)).max_entries(1_000));
/// let found = orders.fetch_encoded(cluster.owner_for_key("order:7"), CacheOptions::new()).await?;
/// assert_eq!(found.status, PeerFetchReadThroughStatus::NoOwner);
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct PeerFetchReadThrough {
    cache: HydraCache,
    router: PeerFetchRouter,
    policy: PeerFetchReadPolicy,
    copies: Copies,
    attempts: AtomicU64,
    local_hits: AtomicU64,
}

/// Where a value is searched.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum PeerFetchReadPolicy {
    /// In the local cache, then at the owner.
    #[default]
    LocalThenOwner,
    /// At the owner, then in the local cache.
    OwnerThenLocal,
    /// Only at the owner.
    OwnerOnly,
}

/// Where a value was found, or why there is none.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
#[allow(missing_docs, reason = "the others have the meaning of `PeerFetchRouterStatus`")]
pub enum PeerFetchReadThroughStatus {
    /// In the local cache.
    LocalHit,
    /// At the owner.
    RemoteHit,
    /// Neither the local cache nor the owner has a value.
    RemoteMiss,
    NoOwner,
    NoEndpoint,
    GenerationMismatch,
    TransportError,
}

impl From<PeerFetchRouterStatus> for PeerFetchReadThroughStatus {
    fn from(status: PeerFetchRouterStatus) -> Self {
        match status {
            PeerFetchRouterStatus::Hit => Self::RemoteHit,
            PeerFetchRouterStatus::Miss => Self::RemoteMiss,
            PeerFetchRouterStatus::NoOwner => Self::NoOwner,
            PeerFetchRouterStatus::NoEndpoint => Self::NoEndpoint,
            PeerFetchRouterStatus::GenerationMismatch => Self::GenerationMismatch,
            PeerFetchRouterStatus::TransportError => Self::TransportError,
        }
    }
}

/// What was found.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct PeerFetchReadThroughOutcome {
    /// Where the value was found, or why there is none.
    pub status: PeerFetchReadThroughStatus,
    /// The value, as [`get_encoded`](HydraCache::get_encoded) returns it.
    pub value: Option<Bytes>,
    /// Why the owner did not answer.
    pub error: Option<String>,
}

impl PeerFetchReadThroughOutcome {
    /// Whether there is a value.
    pub fn is_hit(&self) -> bool {
        self.value.is_some()
    }
}

/// The counters of a [`PeerFetchReadThrough`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct PeerFetchReadThroughDiagnostics {
    /// All calls.
    pub attempts: u64,
    /// Values from the local cache.
    pub local_hits: u64,
    /// Values from their owners.
    pub remote_hits: u64,
    /// Owners without a value.
    pub remote_misses: u64,
    /// Questions that were not answered, for any reason.
    pub failures: u64,
}

impl PeerFetchReadThrough {
    /// Keeps copies in this cache.
    pub fn new(cache: HydraCache) -> Self {
        Self {
            cache,
            router: PeerFetchRouter::new(),
            policy: PeerFetchReadPolicy::default(),
            copies: Copies::default(),
            attempts: AtomicU64::new(0),
            local_hits: AtomicU64::new(0),
        }
    }

    /// Sets how owners are asked, for example with a token.
    #[must_use]
    pub fn router(mut self, router: PeerFetchRouter) -> Self {
        self.router = router;
        self
    }

    /// Sets where values are searched (default: in the local cache, then at the owner).
    #[must_use]
    pub fn read_policy(mut self, policy: PeerFetchReadPolicy) -> Self {
        self.policy = policy;
        self
    }

    /// Sets limits for the copies.
    #[must_use]
    pub fn hot_remote_policy(mut self, policy: HotRemoteCachePolicy) -> Self {
        self.copies.policy = policy;
        self
    }

    /// Finds a value that is cached here or at its owner. `options` are those of the copy.
    ///
    /// # Errors
    ///
    /// Those of the local cache, for example for a key that is too long. A failure of the owner is part of
    /// the result.
    pub async fn fetch_encoded(
        &self,
        owner: ClusterOwner,
        options: CacheOptions,
    ) -> CacheResult<PeerFetchReadThroughOutcome> {
        self.find(owner, options, None).await
    }

    /// As [`fetch_encoded`](Self::fetch_encoded). If the owner has no value, it loads one.
    ///
    /// # Errors
    ///
    /// As [`fetch_encoded`](Self::fetch_encoded).
    pub async fn get_or_load_encoded(
        &self,
        owner: ClusterOwner,
        load: OwnerLoadDescriptor,
    ) -> CacheResult<PeerFetchReadThroughOutcome> {
        self.find(owner, load.cache_options(), Some(load)).await
    }

    async fn find(
        &self,
        owner: ClusterOwner,
        options: CacheOptions,
        load: Option<OwnerLoadDescriptor>,
    ) -> CacheResult<PeerFetchReadThroughOutcome> {
        self.attempts.fetch_add(1, Ordering::Relaxed);
        let key = owner.key.clone();
        if self.policy == PeerFetchReadPolicy::LocalThenOwner
            && let Some(found) = self.find_here(&key).await?
        {
            return Ok(found);
        }
        // Taken before the owner is asked: an invalidation meanwhile keeps the copy out.
        let token = self.cache.fill_token(&key)?;
        let answer = self.router.ask(owner, load).await;
        match &answer.value {
            Some(value) => {
                let copy = self.copies.options(options);
                let fill = |options| self.cache.fill_encoded(&token, value.clone(), options);
                if copy.map(fill).transpose()? == Some(true) {
                    self.copies.add(&self.cache, &key);
                } else {
                    self.copies.skip();
                }
            }
            None if self.policy == PeerFetchReadPolicy::OwnerThenLocal => {
                if let Some(found) = self.find_here(&key).await? {
                    return Ok(found);
                }
            }
            None => {}
        }
        let (status, value, error) = (answer.status.into(), answer.value, answer.error);
        Ok(PeerFetchReadThroughOutcome { status, value, error })
    }

    async fn find_here(&self, key: &str) -> CacheResult<Option<PeerFetchReadThroughOutcome>> {
        let Some(value) = self.cache.get_encoded(key).await? else { return Ok(None) };
        self.local_hits.fetch_add(1, Ordering::Relaxed);
        let status = PeerFetchReadThroughStatus::LocalHit;
        Ok(Some(PeerFetchReadThroughOutcome { status, value: Some(value), error: None }))
    }

    /// The counters.
    pub fn diagnostics(&self) -> PeerFetchReadThroughDiagnostics {
        let asked = self.router.diagnostics();
        PeerFetchReadThroughDiagnostics {
            attempts: self.attempts.load(Ordering::Relaxed),
            local_hits: self.local_hits.load(Ordering::Relaxed),
            remote_hits: asked.hits,
            remote_misses: asked.misses,
            failures: asked.attempts - asked.hits - asked.misses,
        }
    }

    /// The state of the copies.
    pub fn hot_remote_diagnostics(&self) -> HotRemoteCacheDiagnostics {
        self.copies.diagnostics()
    }
}
