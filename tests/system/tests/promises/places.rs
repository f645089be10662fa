//! Where a value is loaded and kept: the nodes of a test, and what connects them.

use std::collections::HashMap;
use std::sync::{Arc, LazyLock, Mutex, OnceLock, Weak};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use hydracache::DiskTier;
use hydracache::bus::CacheInvalidationBus;
use hydracache::cluster::{
    ClusterCandidate, ClusterControlPlane, ClusterGeneration, ClusterLoads, ClusterMembership, ClusterNode,
    InMemoryCluster, PeerCall, PeerFunctions, PeerValue,
};
use hydracache::testing::{InMemoryTier, ManualClock};
use hydracache::tier::RedisTier;
use hydracache::tier::{Marker, NearCopies, Tier, TierRead};
use hydracache::{CacheResult, HydraCache, LocalBuilder, Runtime};
use tempfile::TempDir;
pub(crate) use test_tools::servers::redis;

use crate::entrances::{Source, runtime_of};
use crate::support::{HUNG, block_on, until};
use crate::watched_bus::{AfterMessage, WatchedBus};

/// Runs the buses and the loads whose callers have left.
pub(crate) static TOKIO: LazyLock<tokio::runtime::Runtime> = LazyLock::new(|| {
    tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap()
});

/// A thread with a quarter of the usual stack, so that a recursion need not be very deep to fill it.
pub(crate) fn small_thread<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> JoinHandle<T> {
    thread::Builder::new().stack_size(512 << 10).spawn(work).unwrap()
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Place {
    Memory,
    /// In memory, and each annotated entrance has a size of its own.
    Sized,
    Tier,
    Disk,
    Redis,
    Owner,
    /// The nodes share only invalidations. It matters to writers alone.
    Bus,
}

impl Place {
    pub(crate) fn has_one_node(self) -> bool {
        matches!(self, Self::Memory | Self::Sized)
    }

    /// Those of readers, without Redis if there is no server.
    pub(crate) fn all() -> impl Iterator<Item = Self> {
        [Self::Memory, Self::Sized, Self::Tier, Self::Disk, Self::Owner]
            .into_iter()
            .chain(redis().map(|_| Self::Redis))
    }
}

type NewNode = dyn Fn(&'static str, LocalBuilder) -> (Runtime, Option<Arc<dyn Tier>>) + Send + Sync;

pub(crate) struct Nodes {
    pub(crate) near: Runtime,
    /// Shares a tier with `near`, or owns all keys. In memory it is `near` itself.
    pub(crate) far: Runtime,
    bus: Arc<WatchedBus>,
    clock: ManualClock,
    lifetimes: Lifetimes,
    tiers: [Option<Arc<dyn Tier>>; 2],
    node: Box<NewNode>,
    _folder: Option<TempDir>,
}

impl Nodes {
    pub(crate) fn new(place: Place, near: LocalBuilder, far: LocalBuilder, source: &Arc<dyn Source>) -> Self {
        test_tools::open_files::raise_limit();
        let (clock, lifetimes, tier) = (ManualClock::new(), Lifetimes::default(), InMemoryTier::new());
        let (cluster, owner) = (Arc::new(InMemoryCluster::new("promises")), Arc::default());
        let bus = Arc::new(WatchedBus::new(cluster.invalidation_bus()));
        let folder = (place == Place::Disk).then(|| tempfile::tempdir().unwrap());
        let (path, prefix) = (
            folder.as_ref().map(|folder| folder.path().to_owned()),
            format!("promises-{:?}", Marker::random()),
        );
        let (shared, source) = ((clock.clone(), lifetimes.clone(), bus.clone()), source.clone());
        let node = move |id: &'static str, settings: LocalBuilder| {
            let ((clock, lifetimes, bus), mut real_tier) = (&shared, None);
            let local = settings.clock(clock.clone());
            let cache = match place {
                Place::Memory | Place::Sized => local.build(),
                Place::Bus => local.shared_invalidation_bus(bus.clone()).build(),
                Place::Tier => local
                    .tier(TimedTier(Arc::new(tier.clone()), lifetimes.clone(), bus.after_message.clone()))
                    .build(),
                Place::Disk | Place::Redis => {
                    let real: Arc<dyn Tier> = match &path {
                        Some(folder) => Arc::new(DiskTier::open(folder)),
                        None => Arc::new(RedisTier::connect(redis().unwrap()).prefix(&prefix)),
                    };
                    real_tier = Some(Arc::clone(&real));
                    let cache = local
                        .tier(TimedTier(Arc::clone(&real), lifetimes.clone(), bus.after_message.clone()))
                        .tier_timeout(HUNG)
                        .build();
                    until("the tier answers", || block_on(real.read(None, &[])).is_ok());
                    cache
                }
                Place::Owner => {
                    let member = Member {
                        id,
                        cluster: cluster.clone(),
                        bus: bus.clone(),
                        owner: Arc::downgrade(&owner),
                    };
                    let builder =
                        HydraCache::member().local(local).node_id(id).control_plane(Arc::new(member));
                    TOKIO.block_on(builder.start()).unwrap()
                }
            };
            let runtime = runtime_of(cache, source.clone(), place).build().unwrap();
            runtime.serve_peers();
            (runtime, real_tier)
        };
        let (near, of_near) = node("near", near);
        let (far, of_far) = if place.has_one_node() { (near.clone(), None) } else { node("far", far) };
        Self {
            near,
            far,
            bus,
            clock,
            lifetimes,
            tiers: [of_near, of_far],
            node: Box::new(node),
            _folder: folder,
        }
    }

    /// Replaces `near` by a node with nothing in its memory.
    pub(crate) fn restart_near(&mut self, settings: LocalBuilder) {
        self.deliver();
        (self.near, self.tiers[0]) = (self.node)("near", settings);
    }

    /// Waits until each node has what the other one has sent.
    pub(crate) fn deliver(&self) {
        for node in [&self.near, &self.far] {
            block_on(node.default_cache().drain(HUNG)).unwrap();
        }
        for tier in self.tiers.iter().flatten() {
            // A read reports the changes of others. `catch_up` would also end the copies without a lease.
            block_on(tier.read(None, &[])).unwrap();
        }
        until("the bus has delivered", || self.bus.is_applied());
    }

    /// Runs `read` on `far` after each message of `write`.
    pub(crate) fn between_messages(&self, read: fn(), write: impl FnOnce()) {
        let (far, tier) = (self.far.clone(), self.tiers[1].clone());
        self.bus.after_message.set(Some(Box::new(move || {
            if let Some(tier) = &tier {
                block_on(tier.read(None, &[])).unwrap();
            }
            far.sync_scope(read);
        })));
        write();
        self.deliver();
        self.bus.after_message.set(None);
    }

    pub(crate) fn advance(&self, time: Duration) {
        self.deliver();
        self.lifetimes.lock().unwrap().values_mut().for_each(|left| *left = left.saturating_sub(time));
        self.clock.advance(time);
    }
}

/// The time that each record in the tier has left. No two have the same bytes.
type Lifetimes = Arc<Mutex<HashMap<Bytes, Duration>>>;

/// A tier whose values expire by the clock of the test instead of the real one.
#[derive(Debug)]
struct TimedTier(Arc<dyn Tier>, Lifetimes, Arc<AfterMessage>);

#[async_trait]
impl Tier for TimedTier {
    fn is_local(&self) -> bool {
        self.0.is_local()
    }

    fn start(&self, near: NearCopies) -> CacheResult<()> {
        self.0.start(near)
    }

    async fn read(&self, name: Option<&str>, markers: &[String]) -> CacheResult<TierRead> {
        let mut read = self.0.read(name, markers).await?;
        if let Some((name, (bytes, _))) = name.zip(read.value.take()) {
            let left = self.1.lock().unwrap()[&bytes];
            if left.is_zero() {
                self.0.replace(name, &bytes, None).await?;
            } else {
                read.value = Some((bytes, left));
            }
        }
        Ok(read)
    }

    async fn create(&self, markers: &[String], ttl: Duration) -> CacheResult<TierRead> {
        self.0.create(markers, ttl).await
    }

    async fn change(&self, markers: &[String], ttl: Duration) -> CacheResult<()> {
        self.0.change(markers, ttl).await?;
        self.2.run();
        Ok(())
    }

    async fn change_at_once(&self, markers: &[String], ttl: Duration) -> CacheResult<()> {
        self.0.change_at_once(markers, ttl).await
    }

    async fn change_from(
        &self,
        marker: &str,
        expected: Marker,
        ttl: Duration,
    ) -> CacheResult<Option<Marker>> {
        self.0.change_from(marker, expected, ttl).await
    }

    async fn replace(&self, name: &str, old: &[u8], new: Option<(Bytes, Duration)>) -> CacheResult<bool> {
        self.1.lock().unwrap().extend(new.clone());
        self.0.replace(name, old, new).await
    }
}

/// A node of an `InMemoryCluster`, which by itself has no loads at the owner.
#[derive(Clone)]
struct Member {
    id: &'static str,
    cluster: Arc<InMemoryCluster>,
    bus: Arc<WatchedBus>,
    /// Weak, because the functions own the cache, which owns this node.
    owner: Weak<OnceLock<Arc<dyn PeerFunctions>>>,
}

impl std::fmt::Debug for Member {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str(self.id)
    }
}

#[async_trait]
impl ClusterControlPlane for Member {
    async fn join(&self, candidate: ClusterCandidate) -> CacheResult<ClusterNode> {
        self.cluster.join(candidate).await
    }

    async fn leave(&self, id: &str, generation: ClusterGeneration) -> CacheResult<Option<ClusterNode>> {
        Ok(InMemoryCluster::leave(&self.cluster, id, generation))
    }

    fn membership(&self) -> &ClusterMembership {
        self.cluster.membership()
    }

    fn invalidation_bus(&self) -> Arc<dyn CacheInvalidationBus> {
        self.bus.clone()
    }

    fn loads(&self) -> Option<Arc<dyn ClusterLoads>> {
        Some(Arc::new(self.clone()))
    }

    fn serve(&self, functions: Arc<dyn PeerFunctions>) {
        if self.id == "far" {
            self.owner.upgrade().unwrap().get_or_init(|| functions);
        }
    }
}

#[async_trait]
impl ClusterLoads for Member {
    fn owner(&self, _: &str, _: &str) -> Option<String> {
        (self.id != "far").then(|| "far".to_owned())
    }

    /// On another thread, so that the owner inherits nothing from the caller, as over a network.
    async fn load(&self, call: PeerCall) -> CacheResult<PeerValue> {
        let (owner, (answer, answered)) =
            (self.owner.upgrade().unwrap().get().unwrap().clone(), tokio::sync::oneshot::channel());
        small_thread(move || {
            let _tokio = TOKIO.enter();
            _ = answer.send(block_on(owner.call(call.function, call.version, &call.arguments)));
        });
        answered.await.unwrap()
    }
}
