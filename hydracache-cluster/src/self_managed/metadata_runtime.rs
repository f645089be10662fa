//! [`RaftMetadataRuntime`]: the membership of a cluster in a raft log with a single member.

use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use async_trait::async_trait;
use hydracache_runtime::{
    CacheInvalidationBus, CacheResult, ClusterCandidate, ClusterControlPlane, ClusterGeneration,
    ClusterMembership, ClusterNode, ClusterNodes, Error as CacheError, InMemoryInvalidationBus,
};

use crate::error::Error;
use crate::raft::{LogLimits, LogWrite, MemberId, Members, Output, Replica, SavedLog};
use crate::registry::{JoinId, NodeChange, NodeStart, ProcessId};

/// A single voter elects itself after fewer ticks than this.
const ELECTION: usize = 100;

/// Keeps the log of a [`RaftMetadataRuntime`], for example in a file.
pub trait RaftMetadataStore: fmt::Debug + Send + Sync + 'static {
    /// The log as it was written; the default of [`SavedLog`] if there is none.
    ///
    /// # Errors
    ///
    /// [`Storage`](crate::ErrorKind::Storage) if it cannot be read.
    fn load(&self) -> Result<SavedLog, Error>;

    /// Makes a change. When it returns, the change must survive a power failure.
    ///
    /// # Errors
    ///
    /// [`Storage`](crate::ErrorKind::Storage) if it cannot be written. The runtime then accepts no more
    /// changes until it is started again.
    fn write(&self, write: &LogWrite) -> Result<(), Error>;
}

/// A [`RaftMetadataStore`] that lasts as long as its process.
#[derive(Debug, Default)]
pub struct InMemoryRaftMetadataStore(Mutex<SavedLog>);

impl InMemoryRaftMetadataStore {
    /// A store without a log.
    pub fn new() -> Self {
        Self::default()
    }
}

impl RaftMetadataStore for InMemoryRaftMetadataStore {
    fn load(&self) -> Result<SavedLog, Error> {
        Ok(self.0.lock().unwrap_or_else(PoisonError::into_inner).clone())
    }

    fn write(&self, write: &LogWrite) -> Result<(), Error> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).write(write.clone());
        Ok(())
    }
}

/// The settings of a [`RaftMetadataRuntime`].
#[derive(Debug, Clone)]
pub struct RaftMetadataRuntimeConfig {
    cluster: String,
    member: MemberId,
}

impl RaftMetadataRuntimeConfig {
    /// A raft log with one member, whose id is not 0.
    pub fn single_node(cluster: impl Into<String>, member: MemberId) -> Self {
        Self { cluster: cluster.into(), member }
    }
}

/// The membership of a cluster in a raft log with a single member: it survives a restart, but not the loss of
/// this process.
///
/// It connects the caches of one process, as [`InMemoryCluster`](hydracache_runtime::InMemoryCluster) does.
/// Use `HydraCluster` for a cluster that survives the failure of a node.
///
/// ```
/// # mod hydracache { pub use hydracache_runtime as cluster; }
/// use std::sync::Arc;
///
/// use hydracache_cluster::raft::{InMemoryRaftMetadataStore, RaftMetadataRuntime, RaftMetadataRuntimeConfig};
/// use hydracache::cluster::{ClusterCandidate, ClusterControlPlane};
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> hydracache_runtime::CacheResult<()> {
/// let store = Arc::new(InMemoryRaftMetadataStore::new());
/// let config = RaftMetadataRuntimeConfig::single_node("orders", 1);
/// let runtime = RaftMetadataRuntime::with_config_and_metadata_store(config.clone(), store.clone())?;
/// runtime.join_member(ClusterCandidate::member("member-a")).await?;
///
/// let restarted = RaftMetadataRuntime::with_config_and_metadata_store(config, store)?;
/// assert_eq!(restarted.snapshot().nodes.members().count(), 1);
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct RaftMetadataRuntime {
    membership: ClusterMembership,
    bus: Arc<InMemoryInvalidationBus>,
    log: Mutex<Log>,
}

struct Log {
    replica: Replica,
    store: Arc<dyn RaftMetadataStore>,
    /// The first failed write. Raft counts on each write, so nothing is committed after it.
    failure: Option<Error>,
}

impl fmt::Debug for Log {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Log").field("store", &self.store).finish_non_exhaustive()
    }
}

/// The state of a [`RaftMetadataRuntime`].
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct RaftMetadataSnapshot {
    /// How many nodes have joined or left, since the log began.
    pub commands_committed: usize,
    /// The nodes.
    pub nodes: Arc<ClusterNodes>,
}

impl RaftMetadataRuntime {
    /// Starts with a log in memory.
    ///
    /// # Errors
    ///
    /// As [`with_config_and_metadata_store`](Self::with_config_and_metadata_store).
    pub fn with_config(config: RaftMetadataRuntimeConfig) -> CacheResult<Self> {
        Self::with_config_and_metadata_store(config, Arc::new(InMemoryRaftMetadataStore::new()))
    }

    /// Starts with the log of a store, or begins a new one there.
    ///
    /// # Errors
    ///
    /// If the log cannot be read or written, or is damaged.
    pub fn with_config_and_metadata_store(
        config: RaftMetadataRuntimeConfig,
        store: Arc<impl RaftMetadataStore>,
    ) -> CacheResult<Self> {
        let mut saved = store.load()?;
        if saved == SavedLog::default() {
            saved = SavedLog::founding(Members::founding([config.member], []));
            store.write(&LogWrite::replacing_all(saved.clone()))?;
        }
        // Changes of the members are few, so the log keeps them all.
        let limits = LogLimits { entries: u64::MAX / 4, bytes: u64::MAX / 4 };
        let replica = Replica::start(config.member, saved, limits)?;
        let runtime = Self {
            membership: ClusterMembership::new(config.cluster),
            bus: Arc::default(),
            log: Mutex::new(Log { replica, store, failure: None }),
        };
        runtime.lead(&mut runtime.log())?;
        Ok(runtime)
    }

    fn log(&self) -> MutexGuard<'_, Log> {
        self.log.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Executes what raft asks for.
    fn drive(&self, log: &mut Log) -> CacheResult<()> {
        for output in log.replica.drive() {
            match output {
                Output::Save(write) => {
                    if let Err(error) = log.store.write(&write) {
                        log.failure = Some(error.clone());
                        return Err(error.into());
                    }
                }
                Output::Registry(registry) => self.membership.replace(registry.nodes().clone()),
                // There is nobody else, and no other data.
                _ => {}
            }
        }
        Ok(())
    }

    /// Elects the only member.
    fn lead(&self, log: &mut Log) -> CacheResult<()> {
        for _ in 0..ELECTION {
            self.drive(log)?;
            if log.replica.leads().is_some() {
                return Ok(());
            }
            log.replica.tick();
        }
        Err(CacheError::Backend(
            "the log belongs to another raft member; use the member id with which it began",
        ))
    }

    fn commit(&self, changes: impl IntoIterator<Item = NodeChange>) -> CacheResult<()> {
        let mut log = self.log();
        if let Some(error) = &log.failure {
            return Err(error.clone().into());
        }
        for change in changes {
            let proposed = log.replica.propose(change.to_entry());
            proposed.ok_or_else(|| CacheError::Backend("the raft log accepts no changes"))?;
            self.drive(&mut log)?;
        }
        Ok(())
    }

    /// The present state.
    pub fn snapshot(&self) -> RaftMetadataSnapshot {
        let log = self.log();
        let is_command = |data: &[u8]| {
            let change = NodeChange::from_entry(data);
            matches!(change, Some(NodeChange::Join { .. } | NodeChange::Leave(_) | NodeChange::Evict(_)))
        };
        let entries = log.replica.log().entries.iter();
        let commands_committed = entries.filter(|entry| is_command(&entry.data)).count();
        RaftMetadataSnapshot { commands_committed, nodes: self.membership.nodes() }
    }
}

#[async_trait]
impl ClusterControlPlane for RaftMetadataRuntime {
    async fn join(&self, candidate: ClusterCandidate) -> CacheResult<ClusterNode> {
        let node_id = candidate.node_id().to_owned();
        let nodes = self.membership.nodes();
        if let Some(present) = nodes.get(&node_id)
            && candidate.requested_generation() == Some(present.generation())
        {
            return Ok(present.clone());
        }
        // The log would give an old candidate a new generation. So the nodes decide first whether it was
        // replaced.
        ClusterNodes::clone(&nodes).join(nodes.epoch() + 1, candidate.clone())?;
        let process = ProcessId::random();
        self.commit([NodeChange::Join { id: JoinId { process, attempt: 1 }, candidate }])?;
        let joined = || self.membership.nodes().get(&node_id).cloned();
        let generation = joined().map_or(ClusterGeneration::new(0), |node| node.generation());
        self.commit([NodeChange::Ready(NodeStart { node_id: node_id.clone(), generation })])?;
        joined().ok_or_else(|| CacheError::Backend("the node has left again"))
    }

    async fn leave(&self, node_id: &str, generation: ClusterGeneration) -> CacheResult<Option<ClusterNode>> {
        let node = self.membership.nodes().get(node_id).cloned();
        let Some(node) = node.filter(|node| node.generation() == generation) else { return Ok(None) };
        self.commit([NodeChange::Leave(NodeStart { node_id: node_id.to_owned(), generation })])?;
        Ok(Some(node))
    }

    fn membership(&self) -> &ClusterMembership {
        &self.membership
    }

    fn invalidation_bus(&self) -> Arc<dyn CacheInvalidationBus> {
        Arc::clone(&self.bus) as _
    }
}
