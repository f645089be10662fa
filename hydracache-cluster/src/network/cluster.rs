//! [`HydraCluster`]: a running node.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use hydracache_cluster_clients::__private::Background;
use hydracache_runtime::bus_support::{drain_node, masked};
use hydracache_runtime::{
    CacheInvalidationBus, CacheResult, ClusterBuilder, ClusterCandidate, ClusterControlPlane,
    ClusterGeneration, ClusterLease, ClusterLoads, ClusterLogStatus, ClusterMembership, ClusterNode,
    Error as CacheError, HydraCache, PeerFunctions,
};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

use super::admission::LEAVE_AFTER;
use super::inputs::{Input, Inputs};
use super::log_bus::LogBus;
use super::peer_loads::{Answering, PeerLoads};
use super::shared::Shared;
use super::status::NodeStatus;
use super::{clock, diagnosis, seeds};
use crate::core::{LEASE, TICK};
use crate::registry::Registry;

/// How long a node waits until the cluster has admitted or removed it.
const CHANGE: Duration = Duration::from_secs(30);

/// How often the node logs for whom it waits.
const REPORT_EVERY: Duration = Duration::from_secs(5);

/// How long a node that stops waits until another has its vote. Kubernetes allows 30 seconds for the whole
/// shutdown.
const HAND_OVER: Duration = Duration::from_secs(20);

/// How much of that it waits for its last invalidations. A new leader confirms none for three seconds.
const SIGN_OFF: Duration = Duration::from_secs(5);

/// One node of a cluster, in this process. Its caches share their invalidations and loads with those of all
/// other nodes.
///
/// - **An invalidation that has returned is final on every node.** No node returns an older value afterwards.
///   See [`core`](crate::core) for how, and for what is not covered.
/// - **Each key has an owner.** After a miss of a function with `loader`, the owner runs the function once
///   for the whole cluster. Other functions are loaded by each node for itself.
/// - **An isolated node loads every value from the source** until it is back. So does
///   every node while less than half of the voters run.
///
/// ```
/// # use hydracache_runtime as hydracache;
/// use hydracache_cluster::HydraCluster;
/// use hydracache::CacheOptions;
///
/// # #[tokio::main]
/// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// // A cluster of one node. Other nodes name this one as a seed.
/// let cluster = HydraCluster::builder("orders").node_id("node-a").listen("127.0.0.1:0").start().await?;
/// let cache = cluster.member_cache().start().await?;
/// cache.put("order:7", "paid", CacheOptions::new().tag("orders")).await?;
/// // Returns when no node can return the old value any more.
/// cache.invalidate_tag("orders").await?;
/// assert_eq!(cache.get::<String>("order:7").await?, None);
/// # Ok(())
/// # }
/// ```
///
/// # Deployment
///
/// - Use at least three nodes, so that one can fail. A cluster of two has one voter, and needs that one.
/// - With [`join_in_background`](ClusterBuilder::join_in_background), a service also starts while its cluster
///   is down.
/// - Call [`stop`](Self::stop) before the process exits. It gives the vote of the node to another one.
/// - Restart one node after the other, and wait for [`is_ready`](Self::is_ready).
///
/// The page [`operation`](crate::operation) leads from an application to three replicas in Kubernetes.
///
/// Dropping the last handle and the last cache stops the node at once. It keeps its vote, as after a crash.
#[derive(Debug)]
pub struct HydraCluster {
    pub(super) shared: Arc<Shared>,
    pub(super) inputs: Inputs,
    pub(super) answering: Arc<Answering>,
    pub(super) loads: Arc<PeerLoads>,
    pub(super) address: SocketAddr,
    /// See [`LogBus::buses_behind`].
    pub(super) buses_behind: Arc<AtomicUsize>,
    /// The server stops when it is dropped.
    #[allow(dead_code, reason = "it acts when it is dropped")]
    pub(super) running: watch::Sender<()>,
    /// Runs the connections, until it is dropped.
    pub(super) _network: Arc<Background>,
    /// A restart gives the node an empty log.
    pub(super) forgets_log: bool,
    pub(super) seeds: Vec<String>,
    /// The lowest generation that was asked for.
    pub(super) generation: Option<ClusterGeneration>,
}

impl HydraCluster {
    /// The builder of a cache that belongs to this node. The node owns keys.
    pub fn member_cache(self: &Arc<Self>) -> ClusterBuilder {
        self.join(HydraCache::member())
    }

    /// The builder of a cache that belongs to this node. The node owns no keys, and asks others (near cache).
    pub fn client_cache(self: &Arc<Self>) -> ClusterBuilder {
        self.join(HydraCache::client())
    }

    fn join(self: &Arc<Self>, cache: ClusterBuilder) -> ClusterBuilder {
        let control_plane = Arc::clone(self) as Arc<dyn ClusterControlPlane>;
        let cache = cache.control_plane(control_plane).node_id(&self.shared.node_id);
        match self.generation {
            Some(generation) => cache.generation(generation),
            None => cache,
        }
    }

    /// The address at which other nodes reach this one.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// How far this node has followed the log, and who keeps it.
    pub fn status(&self) -> NodeStatus {
        let answers_without_lease = self.shared.stale.answers.load(Ordering::Relaxed);
        NodeStatus { answers_without_lease, ..self.shared.status.borrow().clone() }
    }

    /// Whether the caches of this node may answer now. If not, they load every value from the source, unless
    /// [`serve_stale`](crate::HydraClusterBuilder::serve_stale) is set.
    pub fn has_lease(&self) -> bool {
        self.shared.gate.has_lease(clock::now())
    }

    /// Whether a rolling restart may go on to the next node: the answer for a readiness probe.
    ///
    /// It becomes true when this node has a lease, and the cluster has all the voters that it can have, each
    /// of them alive. It then stays true until the node stops, because a service that loads from its source
    /// is better than none.
    pub fn is_ready(&self) -> bool {
        self.shared.status.borrow().is_ready
    }

    /// Whether only a restart of the process helps: the answer for a liveness probe.
    ///
    /// That is so after a [`failure`](NodeStatus::failure), and if a node without a log file
    /// [is stranded](NodeStatus::is_stranded). When all stranded nodes have restarted, they found a new
    /// cluster. So use it only if the seeds name every node, as a headless service does.
    pub fn needs_restart(&self) -> bool {
        let status = self.shared.status.borrow();
        status.failure.is_some() || (self.forgets_log && status.is_stranded)
    }

    /// Stops the node, for a restart or for good. Its caches load every value from the source from now on.
    ///
    /// Invalidations of other nodes no longer wait for this one; after a leader, the next one waits up to
    /// three seconds. The node then gives its vote to a node that stays, which takes a few seconds and at
    /// most 20. Nodes that all stop together keep their votes.
    ///
    /// It first sends the targets with `within` that are pending.
    ///
    /// If a process ends without this call, or with unconfirmed invalidations, the other nodes flush their
    /// caches. Call it after the last write: a later invalidation is not confirmed, and causes no flush.
    ///
    /// # Errors
    ///
    /// [`Backend`](hydracache_runtime::ErrorKind::Backend) if the node is overloaded or has stopped before.
    ///
    /// # Cancel safety
    ///
    /// The node still leaves the cluster. It stops when it is dropped.
    pub async fn stop(&self) -> CacheResult<()> {
        self.inputs.send(Input::Release)?;
        let begin = Instant::now();
        if !self.sign_off().await {
            tracing::warn!(
                "this node stops, but cannot tell the cluster that all its invalidations have arrived; the other nodes will flush their caches if it had joined, and may keep old values if not"
            );
        }
        if !self.hand_over(HAND_OVER.saturating_sub(begin.elapsed())).await {
            tracing::info!("this node stops without a successor, and keeps its place in the cluster");
        }
        let mut status = self.shared.status.subscribe();
        self.inputs.send(Input::Stop)?;
        let _ = status.wait_for(|status| !status.is_running).await;
        Ok(())
    }

    /// As [`stop`](Self::stop), but only if the others have confirmed that they no longer need this node.
    ///
    /// # Errors
    ///
    /// [`Backend`](hydracache_runtime::ErrorKind::Backend) if the cluster has no leader, or no other node can
    /// take the vote. The node goes on voting then.
    pub async fn decommission(&self) -> CacheResult<()> {
        let (drained, mut status) = (drain_node(self), self.shared.status.subscribe());
        // If the node has stopped, the next step says so.
        let stopped = async move { drop(status.wait_for(|status| !status.is_running).await) };
        let either = async {
            tokio::select! {
                () = drained => {}
                () = stopped => {}
            }
        };
        self.wait_and_report(either, "confirm the last invalidations of").await?;
        self.inputs.send(Input::Leave)?;
        self.wait_for(|registry| registry.node_of(self.shared.process).is_none(), "remove").await?;
        if !self.hand_over(CHANGE).await {
            self.shared.said.send_modify(|said| said.leaves = false);
            return Err(CacheError::Backend(
                "no other node has taken the place of this one; start one that may vote and try again, or stop all nodes to end the cluster",
            ));
        }
        self.stop().await
    }

    /// Leaves the registry when all invalidations are confirmed, which spares the others a flush (rule 11).
    /// Returns whether it has.
    async fn sign_off(&self) -> bool {
        let (shared, inputs, behind) =
            (Arc::clone(&self.shared), self.inputs.clone(), Arc::clone(&self.buses_behind));
        let drained = drain_node(self);
        let signed_off = async move {
            drained.await;
            let (mut was_idle, mut has_asked) = (false, false);
            loop {
                // Twice, because a bus is also idle for a moment between two messages.
                let is_idle = behind.load(Ordering::SeqCst) == 0;
                if std::mem::replace(&mut was_idle, is_idle) && is_idle {
                    // After an error, the next round repeats it.
                    has_asked |= inputs.send(Input::Leave).is_ok();
                }
                // A node that is still joining is not in the registry either, but may have invalidations.
                if has_asked && shared.registry.borrow().node_of(shared.process).is_none() {
                    return;
                }
                sleep(TICK / 4).await;
            }
        };
        self.loads.runtime.spawn(async { timeout(SIGN_OFF, signed_off).await.is_ok() }).await.unwrap_or(false)
    }

    /// Asks to be removed, and waits while that can happen. Returns whether it has.
    async fn hand_over(&self, limit: Duration) -> bool {
        self.shared.said.send_modify(|said| said.leaves = true);
        let (shared, directory) = (Arc::clone(&self.shared), self.loads.directory.clone());
        // In the runtime of the node, because the caller may run on another executor.
        let removed = self.loads.runtime.spawn(async move {
            let (begin, mut workable_at) = (Instant::now(), Instant::now());
            loop {
                let (status, directory) = (shared.status.borrow().clone(), Arc::clone(&directory.borrow()));
                if status.leader.is_some() || directory.has_majority_of(&status.voters) {
                    workable_at = Instant::now();
                }
                let has_heir = directory
                    .nodes
                    .iter()
                    .any(|node| node.member != status.member && node.said.may_vote && !node.said.leaves);
                // Others that stop too must hear that this node is no heir.
                let is_unheard = directory.nodes.len() > 1 && begin.elapsed() < LEAVE_AFTER;
                let may_happen =
                    status.is_running && (has_heir || is_unheard) && workable_at.elapsed() < LEASE;
                if status.is_removed || !may_happen || begin.elapsed() >= limit {
                    return status.is_removed;
                }
                sleep(TICK).await;
            }
        });
        removed.await.unwrap_or(false)
    }

    async fn wait_for(&self, is_done: impl FnMut(&Arc<Registry>) -> bool, what: &str) -> CacheResult<()> {
        let mut registry = self.shared.registry.subscribe();
        self.wait_and_report(async move { drop(registry.wait_for(is_done).await) }, what).await
    }

    async fn wait_and_report(&self, done: impl Future<Output = ()>, what: &str) -> CacheResult<()> {
        let (mut done, begin) = (std::pin::pin!(done), Instant::now());
        let (cluster, node) = (self.shared.membership.cluster(), &self.shared.node_id);
        while timeout(REPORT_EVERY, &mut done).await.is_err() {
            let is_client = self.shared.said.borrow().client.is_some();
            let reason =
                diagnosis::awaited(&self.status(), &self.loads.directory.borrow(), &self.seeds, is_client);
            if begin.elapsed() >= CHANGE {
                return Err(CacheError::Backend(format!(
                    "the cluster `{cluster}` did not {what} the node `{node}` within {CHANGE:?}: {reason}"
                )));
            }
            tracing::warn!("waiting for the cluster `{cluster}` to {what} the node `{node}`: {reason}");
        }
        Ok(())
    }
}

impl Drop for HydraCluster {
    fn drop(&mut self) {
        // If it is overloaded, the thread exits because all inputs are closed.
        let _ = self.inputs.send(Input::Stop);
    }
}

#[async_trait]
impl ClusterControlPlane for HydraCluster {
    async fn join(&self, candidate: ClusterCandidate) -> CacheResult<ClusterNode> {
        let (own, other) = (&self.shared.node_id, candidate.node_id());
        if own != other {
            let message = format!(
                "this process is the node `{own}`, so it cannot join as `{other}`; use `member_cache` or `client_cache`"
            );
            return Err(CacheError::Backend(message));
        }
        self.inputs.send(Input::Join(candidate.address(self.address.to_string())))?;
        let process = self.shared.process;
        self.wait_for(|registry| registry.node_of(process).is_some(), "admit").await?;
        // Its functions follow when the runtime is installed.
        let names = self.answering.names();
        self.inputs.send(Input::Ready(names.clone()))?;
        // While the node joins in the background, `serve` may have run in between.
        if self.answering.names() != names {
            self.inputs.send(Input::Ready(self.answering.names()))?;
        }
        let node = self.shared.registry.borrow().node_of(process).cloned();
        node.ok_or_else(|| CacheError::Backend("another process has joined as this node"))
    }

    async fn leave(&self, node_id: &str, generation: ClusterGeneration) -> CacheResult<Option<ClusterNode>> {
        let node = self.shared.membership.nodes().get(node_id).cloned();
        let Some(node) = node.filter(|node| node.generation() == generation) else { return Ok(None) };
        self.inputs.send(Input::Leave)?;
        self.wait_for(|registry| registry.node_of(self.shared.process).is_none(), "remove").await?;
        Ok(Some(node))
    }

    async fn refused_login(&self, limit: Duration) -> Option<String> {
        let asked = seeds::refusing_token(self.seeds.clone(), self.address, self.loads.client.clone(), limit);
        // In the runtime of the node, because the caller may run on another executor.
        let refusing = self.loads.runtime.spawn(asked).await.ok()?;
        (!refusing.is_empty()).then(|| diagnosis::token_refused(&self.shared.node_id, &refusing))
    }

    fn own_generation(&self) -> Option<ClusterGeneration> {
        self.shared.registry.borrow().node_of(self.shared.process).map(ClusterNode::generation)
    }

    fn membership(&self) -> &ClusterMembership {
        &self.shared.membership
    }

    fn invalidation_bus(&self) -> Arc<dyn CacheInvalidationBus> {
        Arc::new(LogBus {
            cluster: self.shared.membership.cluster().to_owned(),
            inputs: self.inputs.clone(),
            leader_contact: Arc::clone(&self.shared.leader_contact),
            subscriptions: Arc::clone(&self.shared.subscriptions),
            is_behind: false.into(),
            buses_behind: Arc::clone(&self.buses_behind),
        })
    }

    fn lease(&self) -> Option<Arc<dyn ClusterLease>> {
        Some(Arc::clone(&self.shared) as _)
    }

    fn loads(&self) -> Option<Arc<dyn ClusterLoads>> {
        Some(Arc::clone(&self.loads) as _)
    }

    fn log_status(&self) -> Option<ClusterLogStatus> {
        let status = self.status();
        let lease = self.shared.gate.lease_left(clock::now());
        Some(ClusterLogStatus { position: status.position, leader: status.leader_node, lease })
    }

    fn failure(&self) -> Option<String> {
        diagnosis::failure(&self.status(), &self.loads.directory.borrow())
    }

    fn missing_nodes(&self) -> Vec<String> {
        self.status().missing.into_iter().collect()
    }

    fn spare_voters(&self) -> Option<usize> {
        Some(self.shared.status.borrow().spare_voters)
    }

    fn serve(&self, functions: Arc<dyn PeerFunctions>) {
        let names = functions.names();
        self.answering.set_functions(functions);
        if let Err(error) = self.inputs.send(Input::Ready(names)) {
            tracing::warn!(error = %masked(&error), "the other nodes were not told which functions this one runs");
        }
    }
}
