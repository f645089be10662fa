//! Discovery over UDP, for programs that manage their cluster themselves. `HydraCluster` has its own
//! discovery.

use std::collections::BTreeMap;
use std::fmt;
use std::net::SocketAddr;

use ::chitchat::transport::{Transport, UdpTransport};
use ::chitchat::{ChitchatHandle, ChitchatId, NodeState};
use async_trait::async_trait;
use hydracache_runtime::{CacheResult, ClusterCandidate, ClusterDiscovery, ClusterGeneration, ClusterRole};
use tokio::sync::watch;

use crate::error::{Error, ErrorKind};
use crate::transport::gossip::{KnownNodes, settings, spawn};

pub use ::chitchat::transport;

/// The prefix of the names under which candidates are announced.
const CANDIDATE: &str = "candidate:";

/// The prefix of the names under which nodes say that they leave.
const LEAVING: &str = "leaving:";

/// Finds other nodes with chitchat: each node tells a few others what it knows.
///
/// The messages are neither encrypted nor signed. Use it in networks that nobody else can reach, or use
/// `HydraCluster`.
pub struct ChitchatDiscovery {
    gossip: ChitchatHandle,
    live: watch::Receiver<BTreeMap<ChitchatId, NodeState>>,
}

impl ChitchatDiscovery {
    /// Starts to gossip over UDP at `listen`, with the nodes at `seeds`. All nodes of one cluster use the
    /// same name.
    ///
    /// # Errors
    ///
    /// [`Discovery`](ErrorKind::Discovery) if the address cannot be used.
    ///
    /// # Panics
    ///
    /// Outside a tokio runtime.
    pub async fn start(
        cluster: impl Into<String>,
        node_id: impl Into<String>,
        listen: SocketAddr,
        seeds: impl IntoIterator<Item = String>,
    ) -> Result<Self, Error> {
        Self::start_over(&UdpTransport, cluster, node_id, listen, seeds).await
    }

    /// As [`start`](Self::start), over another transport, for example the in-memory one of chitchat.
    ///
    /// # Errors
    ///
    /// As [`start`](Self::start).
    pub async fn start_over(
        transport: &dyn Transport,
        cluster: impl Into<String>,
        node_id: impl Into<String>,
        listen: SocketAddr,
        seeds: impl IntoIterator<Item = String>,
    ) -> Result<Self, Error> {
        let config = settings(cluster.into(), node_id.into(), listen, seeds.into_iter().collect());
        let failed = |error| Error::new(ErrorKind::Discovery, format!("discovery cannot start: {error}"));
        let socket = transport.open(listen).await.map_err(failed)?;
        let gossip = spawn(config, Vec::new(), socket, KnownNodes::default()).await.map_err(failed)?;
        let live = gossip.with_chitchat(|gossip| gossip.live_nodes_watcher()).await;
        Ok(Self { gossip, live })
    }

    /// Tells the others that a node is about to leave. They no longer return it as a candidate. Nodes with a
    /// higher generation are not concerned.
    ///
    /// # Errors
    ///
    /// None at present.
    pub async fn mark_leaving(
        &self,
        node_id: &str,
        generation: ClusterGeneration,
        _role: ClusterRole,
    ) -> CacheResult<()> {
        self.tell(format!("{LEAVING}{node_id}"), generation.to_string()).await;
        Ok(())
    }

    async fn tell(&self, name: String, value: String) {
        self.gossip.with_chitchat(|gossip| gossip.self_node_state().set(&name, &value)).await;
    }
}

impl fmt::Debug for ChitchatDiscovery {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ChitchatDiscovery").field("id", self.gossip.chitchat_id()).finish_non_exhaustive()
    }
}

#[async_trait]
impl ClusterDiscovery for ChitchatDiscovery {
    async fn announce(&self, candidate: ClusterCandidate) -> CacheResult<()> {
        let bytes = postcard::to_vec(&candidate).expect("a vector accepts any number of bytes");
        self.tell(format!("{CANDIDATE}{}", candidate.node_id()), hex::encode(&bytes)).await;
        Ok(())
    }

    async fn withdraw(&self, node_id: &str, generation: ClusterGeneration) -> CacheResult<()> {
        self.mark_leaving(node_id, generation, ClusterRole::Member).await
    }

    fn candidates(&self) -> Vec<ClusterCandidate> {
        let live = self.live.borrow();
        let said = |prefix: &'static str| {
            let all = live.values().flat_map(NodeState::key_values);
            all.filter_map(move |(name, value)| Some((name.strip_prefix(prefix)?, value)))
        };
        let mut leaving: BTreeMap<&str, u64> = BTreeMap::new();
        for (node_id, generation) in said(LEAVING) {
            let last = leaving.entry(node_id).or_default();
            *last = generation.parse::<u64>().unwrap_or_default().max(*last);
        }
        let mut latest: BTreeMap<&str, ClusterCandidate> = BTreeMap::new();
        for (node_id, candidate) in said(CANDIDATE) {
            let Ok(candidate) =
                postcard::from_bytes::<ClusterCandidate>(&hex::decode(candidate).unwrap_or_default())
            else {
                continue;
            };
            let generation = candidate.requested_generation();
            let leaves =
                leaving.get(node_id).is_some_and(|last| generation.map_or(0, |own| own.get()) <= *last);
            let is_older = |known: &ClusterCandidate| known.requested_generation() > generation;
            if !leaves && !latest.get(node_id).is_some_and(is_older) {
                latest.insert(node_id, candidate);
            }
        }
        latest.into_values().collect()
    }
}
