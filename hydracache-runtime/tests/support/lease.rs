//! A cluster whose nodes need a lease, and schedules in which a read without one must not be answered from
//! the cache.

use std::fmt;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::Poll;

use async_trait::async_trait;
use futures_util::poll;
use hydracache_runtime::{
    CacheInvalidationBus, CacheOptions, CacheResult, ClusterCandidate, ClusterControlPlane,
    ClusterGeneration, ClusterLease, ClusterMembership, ClusterNode, Eviction, HydraCache, InMemoryCluster,
};

use super::function::{Function, late_tag};
use super::source::Source;

/// A lease that the test gives and takes.
#[derive(Default)]
pub(crate) struct Lease {
    is_valid: AtomicBool,
    /// What happens during a later check: how many checks are before it, and the event.
    event: std::sync::Mutex<Option<(u32, Event)>>,
}

type Event = Box<dyn FnOnce() + Send>;

impl Lease {
    pub(crate) fn set(&self, is_valid: bool) {
        self.is_valid.store(is_valid, Ordering::SeqCst);
    }

    /// The node gets its lease during a check, right after `event`. Until then it has none. `checks` come
    /// before it.
    pub(crate) fn begins_after(&self, checks: u32, event: impl FnOnce() + Send + 'static) {
        self.set(false);
        *self.event.lock().unwrap() = Some((checks, Box::new(event)));
    }
}

impl ClusterLease for Lease {
    fn is_valid(&self) -> bool {
        let mut next = self.event.lock().unwrap();
        match next.take() {
            Some((0, event)) => {
                drop(next);
                event();
                self.set(true);
            }
            Some((checks, event)) => *next = Some((checks - 1, event)),
            None => {}
        }
        self.is_valid.load(Ordering::SeqCst)
    }
}

impl fmt::Debug for Lease {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Lease").field("is_valid", &self.is_valid).finish_non_exhaustive()
    }
}

#[derive(Debug)]
struct Leasing {
    cluster: InMemoryCluster,
    lease: Arc<Lease>,
}

#[async_trait]
impl ClusterControlPlane for Leasing {
    async fn join(&self, candidate: ClusterCandidate) -> CacheResult<ClusterNode> {
        self.cluster.join(candidate).await
    }

    async fn leave(&self, node_id: &str, generation: ClusterGeneration) -> CacheResult<Option<ClusterNode>> {
        Ok(self.cluster.leave(node_id, generation))
    }

    fn membership(&self) -> &ClusterMembership {
        self.cluster.membership()
    }

    fn invalidation_bus(&self) -> Arc<dyn CacheInvalidationBus> {
        self.cluster.invalidation_bus()
    }

    fn lease(&self) -> Option<Arc<dyn ClusterLease>> {
        Some(Arc::clone(&self.lease) as _)
    }
}

/// A cache with a valid lease.
pub(crate) async fn leased(eviction: Eviction) -> (HydraCache, Arc<Lease>) {
    let lease = Arc::new(Lease::default());
    lease.set(true);
    let control_plane = Leasing { cluster: InMemoryCluster::new("tests"), lease: Arc::clone(&lease) };
    let local = HydraCache::local().eviction(eviction).max_capacity(10_000);
    let builder = HydraCache::member().local(local).control_plane(Arc::new(control_plane));
    (builder.node_id("a").start().await.unwrap(), lease)
}

/// A node without a lease has missed an invalidation. During a read it receives it and gets a lease. True if
/// the read returns the old value.
pub(crate) async fn lease_begins_during_a_read(eviction: Eviction) -> bool {
    let (cache, lease) = leased(eviction).await;
    cache.put("k", "old".to_owned(), CacheOptions::new()).await.unwrap();
    let invalidated = cache.clone();
    lease.begins_after(0, move || invalidated.remove("k").fire());
    cache.get::<String>("k").await.unwrap().is_some()
}

/// A node loses its lease while it loads, and misses an invalidation. True if a new call returns what was
/// read before.
pub(crate) async fn load_of_a_node_without_a_lease(eviction: Eviction) -> bool {
    let (cache, lease) = leased(eviction).await;
    let (function, source) = (Function::new(cache), Source::new(1));
    let (gate, load) = source.gated();
    let mut leader = pin!(function.call(1, || load));
    assert!(poll!(leader.as_mut()).is_pending());
    lease.set(false);
    let acknowledged = source.bump();
    let mut call = pin!(function.call(1, || source.load()));
    let row = poll!(call.as_mut());
    gate.open();
    leader.await;
    let row = match row {
        Poll::Ready(row) => row,
        Poll::Pending => call.await,
    };
    row.version < acknowledged
}

/// As [`load_of_a_node_without_a_lease`], but the node receives the invalidation and gets a lease while the
/// call arrives. The invalidated tag is known only when the load returns.
pub(crate) async fn lease_begins_while_a_call_arrives(eviction: Eviction) -> bool {
    let (cache, lease) = leased(eviction).await;
    let (function, source) = (Function::new(cache.clone()), Source::new(1));
    let (gate, load) = source.gated();
    let mut leader = pin!(function.call(1, || load));
    assert!(poll!(leader.as_mut()).is_pending());
    let acknowledged = source.bump();
    // The look-up checks the lease first, and then the arrival does.
    lease.begins_after(1, move || cache.invalidate_tag(late_tag(1)).fire());
    let mut call = pin!(function.call(1, || source.load()));
    assert!(poll!(call.as_mut()).is_pending(), "it joins the load, whose tags are not known yet");
    gate.open();
    leader.await;
    call.await.version < acknowledged
}
