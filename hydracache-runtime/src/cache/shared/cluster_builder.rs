//! [`ClusterBuilder`], the settings of a cache that belongs to a cluster.

use std::time::Duration;

use crate::base::error::{CacheResult, Error, ErrorKind};
use crate::base::sync::Arc;
use crate::cache::HydraCache;
use crate::cache::builder::LocalBuilder;
use crate::engine::Initiator;
use crate::sharing::cluster::{
    ClusterCandidate, ClusterControlPlane, ClusterDiscovery, ClusterGeneration, ClusterRole, FencedBus,
    InMemoryCluster, InMemoryClusterDiscovery, LeaseOnceJoined, Session,
};
use crate::sharing::login::LOGIN_TIMEOUT;
use crate::sharing::{enter_cluster, link};

/// Builds a [`HydraCache`] that belongs to a cluster, as a [member](HydraCache::member) or a
/// [client](HydraCache::client).
///
/// Required: [`control_plane`](Self::control_plane) or [`shared_cluster`](Self::shared_cluster), and
/// [`node_id`](Self::node_id).
///
/// ```
/// # mod hydracache { pub use {hydracache_runtime as cluster, hydracache_runtime::*}; }
/// use std::sync::Arc;
/// use hydracache::HydraCache;
/// use hydracache::cluster::InMemoryCluster;
///
/// # async fn example() -> hydracache_runtime::CacheResult<()> {
/// let cluster = Arc::new(InMemoryCluster::new("orders"));
/// let member = HydraCache::member().shared_cluster(cluster.clone()).node_id("member-a").start().await?;
/// let client = HydraCache::client().shared_cluster(cluster).node_id("api-1").connect().await?;
/// // Also invalidates the copies of the client.
/// member.invalidate_tag("user:42").await?;
/// assert_eq!(client.cluster_diagnostics().expect("it belongs to a cluster").participant_count(), 2);
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
#[must_use = "call `start` or `connect` to create the cache"]
pub struct ClusterBuilder {
    pub(crate) local: LocalBuilder,
    cluster: Option<String>,
    control_plane: Option<Arc<dyn ClusterControlPlane>>,
    discovery: Option<Arc<dyn ClusterDiscovery>>,
    bootstrap: Vec<String>,
    candidate: ClusterCandidate,
    near_ttl: Duration,
    joins_in_background: bool,
}

impl ClusterBuilder {
    pub(super) fn new(role: ClusterRole) -> Self {
        Self {
            local: LocalBuilder::new(),
            cluster: None,
            control_plane: None,
            discovery: None,
            bootstrap: Vec::new(),
            candidate: ClusterCandidate::new("", role),
            near_ttl: Duration::MAX,
            joins_in_background: false,
        }
    }

    /// Sets everything that is not about the cluster, such as the name and the codec. Replaces earlier
    /// settings of [`near_cache_capacity`](Self::near_cache_capacity) and [`default_ttl`](Self::default_ttl).
    pub fn local(mut self, settings: LocalBuilder) -> Self {
        self.local = settings;
        self
    }

    /// Sets the capacity in entries, as [`LocalBuilder::max_capacity`] does (default 10,000, and about 1 GB).
    pub fn near_cache_capacity(mut self, entries: u64) -> Self {
        self.local = self.local.max_capacity(entries);
        self
    }

    /// Sets the time to live of entries whose options have none (default: no limit).
    pub fn default_ttl(mut self, ttl: Duration) -> Self {
        self.local = self.local.default_ttl(ttl);
        self
    }

    /// Sets the longest time to live of copies whose owner is another node (default: that of their options).
    /// With zero, no copies are kept, and each call asks the owner.
    ///
    /// Copies share the capacity with own values. The eviction policy keeps those that are read often.
    pub fn near_ttl(mut self, limit: Duration) -> Self {
        self.near_ttl = limit;
        self
    }

    /// Sets the cluster that admits this node.
    pub fn control_plane(mut self, control_plane: Arc<dyn ClusterControlPlane>) -> Self {
        self.control_plane = Some(control_plane);
        self
    }

    /// As [`control_plane`](Self::control_plane), for a cluster within this process.
    pub fn shared_cluster(self, cluster: Arc<InMemoryCluster>) -> Self {
        self.control_plane(cluster)
    }

    /// Sets the name that the cluster must have (default: any). Protects against joining another cluster by
    /// mistake.
    pub fn cluster(mut self, name: impl Into<String>) -> Self {
        self.cluster = Some(name.into());
        self
    }

    /// Sets where this node is announced, so that others find it (default: nowhere).
    pub fn discovery(mut self, discovery: Arc<dyn ClusterDiscovery>) -> Self {
        self.discovery = Some(discovery);
        self
    }

    /// As [`discovery`](Self::discovery), for a discovery within this process.
    pub fn shared_discovery(self, discovery: Arc<InMemoryClusterDiscovery>) -> Self {
        self.discovery(discovery)
    }

    /// Sets the name of this node. It must be unique in the cluster and stay the same after a restart. At
    /// most 255 bytes.
    pub fn node_id(mut self, id: impl Into<String>) -> Self {
        self.candidate = self.candidate.with_node_id(id);
        self
    }

    /// Sets the generation (default: the cluster chooses one). Each start of a node needs a higher one than
    /// the last.
    pub fn generation(mut self, generation: ClusterGeneration) -> Self {
        self.candidate = self.candidate.generation(generation);
        self
    }

    /// Tells the other nodes at which address they reach this one. Opens no socket.
    pub fn bind(mut self, address: impl Into<String>) -> Self {
        self.candidate = self.candidate.address(address);
        self
    }

    /// Adds the address of a node through which this one finds the others. It appears in
    /// [`ClusterDiagnostics::bootstrap`](crate::ClusterDiagnostics::bootstrap). Only discoveries with a
    /// network use it.
    pub fn bootstrap(mut self, address: impl Into<String>) -> Self {
        self.bootstrap.push(address.into());
        self
    }

    /// Tells people where to find the diagnostics of this node.
    pub fn diagnostics_endpoint(mut self, url: impl Into<String>) -> Self {
        self.candidate = self.candidate.diagnostics_endpoint(url);
        self
    }

    /// Lets [`start`](Self::start) return within a second, so that a service also starts while its cluster
    /// is down. The node keeps trying to join. `start` fails only if all seeds that answer refuse the token.
    ///
    /// Until it has joined, it acts like a node that is cut off. Each read loads from the source, and the
    /// health report is degraded. Its invalidations are not confirmed, and are sent when it reaches the
    /// cluster. [`cluster_diagnostics`](HydraCache::cluster_diagnostics) returns `None`. When the node joins,
    /// it drops all that it has stored so far.
    ///
    /// # Risk
    ///
    /// A wrong seed or certificate no longer stops the start, so alert on the health report. If the other
    /// nodes have a working cluster, they miss the writes of this one until it joins. If it exits before
    /// that, they keep the old values until these expire.
    ///
    /// ```
    /// # mod hydracache { pub use {hydracache_runtime as cluster, hydracache_runtime::*}; }
    /// use std::sync::Arc;
    /// use hydracache::cluster::InMemoryCluster;
    /// use hydracache::{HydraCache, Runtime};
    ///
    /// # async fn example() -> hydracache_runtime::CacheResult<()> {
    /// let member = HydraCache::member().shared_cluster(Arc::new(InMemoryCluster::new("shop"))).node_id("a");
    /// Runtime::builder().cluster_cache(member.join_in_background()).await?.install()?;
    /// # Ok(())
    /// # }
    /// ```
    pub fn join_in_background(mut self) -> Self {
        self.joins_in_background = true;
        self
    }

    /// Builds the cache and joins the cluster.
    ///
    /// A cache that is switched off, for example by `HYDRACACHE_ENABLED=false`, returns at once and joins in
    /// the background. Its invalidations reach the other nodes as soon as the cluster works.
    ///
    /// # Errors
    ///
    /// [`Configuration`](ErrorKind::Configuration) for invalid settings, with a list of all of them.
    /// [`NodeReplaced`](ErrorKind::NodeReplaced) if a node with this id and a higher generation has joined.
    /// Errors of the cluster and of the discovery. With
    /// [`join_in_background`](Self::join_in_background), only invalid settings and a refused token are an
    /// error, and the health report has the others.
    ///
    /// # Cancellation
    ///
    /// If the future is dropped early, the node may have joined without a cache.
    pub async fn start(self) -> CacheResult<HydraCache> {
        let problems = self.problems();
        let control_plane = match self.control_plane {
            Some(control_plane) if problems.is_empty() => control_plane,
            // A missing control plane is among the problems.
            _ => {
                let node = self.candidate.node_id();
                let message =
                    format!("the node `{node}` has invalid settings:\n  - {}", problems.join("\n  - "));
                return Err(Error::new(ErrorKind::Configuration, message));
            }
        };
        let bus = control_plane.invalidation_bus();
        let mut lease = control_plane.lease();
        let session = Arc::new(Session::new(Arc::clone(&control_plane), self.discovery, self.bootstrap));
        if self.joins_in_background {
            // The cache is in use before the node has joined, and must not answer until then.
            lease = Some(Arc::new(LeaseOnceJoined { session: Arc::clone(&session), lease }));
        }
        // The cache is built first, so it receives invalidations before it joins, and misses none.
        let cache = self
            .local
            .with_bus(Arc::new(FencedBus::new(Arc::clone(&session), bus)))
            .invalidation_node_id(self.candidate.node_id())
            .lease(lease)
            .near_ttl(self.near_ttl)
            .try_build()?;
        if self.joins_in_background
            && !cache.engine.validity.is_off()
            && let Some(refusal) = control_plane.refused_login(LOGIN_TIMEOUT).await
        {
            return Err(Error::new(ErrorKind::Configuration, refusal));
        }
        match link(&cache.engine) {
            Some(link) if self.joins_in_background || cache.engine.validity.is_off() => {
                // The cache is flushed when the node joins, because nobody could tell it of writes before.
                let engine = Arc::downgrade(&cache.engine);
                let flush = move || {
                    if let Some(engine) = engine.upgrade()
                        && !engine.validity.is_off()
                    {
                        engine.writer().flush(Initiator::Node("cluster"));
                    }
                };
                link.continue_in_background(Arc::clone(&session).keep_joining(self.candidate, flush));
            }
            _ => session.join(self.candidate).await?,
        }
        enter_cluster(&cache.engine, session);
        Ok(cache)
    }

    /// Same as [`start`](Self::start).
    pub async fn connect(self) -> CacheResult<HydraCache> {
        self.start().await
    }

    /// One message for each invalid setting, so that the user sees all of them at once.
    fn problems(&self) -> Vec<String> {
        let mut problems = Vec::new();
        match (&self.control_plane, &self.cluster) {
            (None, _) => {
                problems.push("it has no cluster; set `shared_cluster` or `control_plane`".to_owned());
            }
            (Some(control_plane), Some(expected)) if control_plane.membership().cluster() != expected => {
                let found = control_plane.membership().cluster();
                problems.push(format!("`cluster` is `{expected}`, but the cluster is named `{found}`"));
            }
            _ => {}
        }
        if self.candidate.node_id().is_empty() {
            problems.push("it has no `node_id`; set one that no other node of the cluster has".to_owned());
        }
        if self.local.has_bus() {
            problems.push("it uses the invalidation bus of its cluster; remove the other one".to_owned());
        }
        problems
    }
}
