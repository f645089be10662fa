//! `link: peers`: a cluster put together from its parts. Gossip finds the nodes, a raft log admits them, and
//! they ask each other for values over HTTP. A node whose name begins with `client` owns no keys.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};

use anyhow::{Context as _, Result, bail};
use hydracache::cluster::{
    ClusterCandidate, ClusterControlPlane as _, ClusterDiscovery as _, ClusterGeneration, ClusterNode,
    ClusterOwner, InMemoryCluster,
};
use hydracache::{CacheOptions, HydraCache, LocalBuilder};
use hydracache_cluster::ClusterAdmissionBridge;
use hydracache_cluster::chitchat::{ChitchatDiscovery, transport::ChannelTransport};
use hydracache_cluster::http::{
    AxumPeerFetchService, OwnerLoadDescriptor, OwnerLoadRegistry, OwnerLoadValue, PeerFetchReadThrough,
    PeerFetchReadThroughStatus, PeerFetchRouter,
};
use hydracache_cluster::raft::{RaftMetadataRuntime, RaftMetadataRuntimeConfig};
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::sync::oneshot;

use super::{Load, Loader, PAUSE};
use crate::document::{Fault, Step, Via};
use crate::kit::{Row, lock};

const LOADER: &str = "rows";

pub(crate) struct Peers {
    log: Arc<RaftMetadataRuntime>,
    announcer: ChitchatDiscovery,
    observer: Arc<ChitchatDiscovery>,
    bridge: ClusterAdmissionBridge,
    router: PeerFetchRouter,
    running: Mutex<BTreeMap<String, Arc<Peer>>>,
    admitted: Mutex<Vec<ClusterNode>>,
}

struct Peer {
    generation: ClusterGeneration,
    reads: PeerFetchReadThrough,
    /// Dropping it stops the HTTP server.
    _serving: oneshot::Sender<()>,
}

impl Peers {
    pub(super) async fn start(name: &str) -> Result<Self> {
        let transport = ChannelTransport::default();
        // Names on the transport in memory, not sockets.
        let [one, other] = [1, 2].map(|port| SocketAddr::from(([127, 0, 0, 1], port)));
        let gossip = |id, own, seed: SocketAddr| {
            ChitchatDiscovery::start_over(&transport, name, id, own, [seed.to_string()])
        };
        let observer = Arc::new(gossip("observer", one, other).await?);
        let log =
            Arc::new(RaftMetadataRuntime::with_config(RaftMetadataRuntimeConfig::single_node(name, 1))?);
        Ok(Self {
            announcer: gossip("announcer", other, one).await?,
            bridge: ClusterAdmissionBridge::new(observer.clone(), log.clone()),
            router: PeerFetchRouter::new(),
            running: Mutex::default(),
            admitted: Mutex::default(),
            observer,
            log,
        })
    }

    /// Starts the cache and the server of a node, and waits until the log has admitted it.
    pub(super) async fn join(&self, loader: &Arc<Loader>, local: LocalBuilder) -> Result<HydraCache> {
        let (name, generation) = (&loader.node, self.log.membership().nodes().next_generation());
        let cache = local.shared_invalidation_bus(self.log.invalidation_bus()).try_build()?;
        let service = AxumPeerFetchService::new(name, generation, Arc::new(cache.clone()));
        let routes = service.with_owner_loads(owner_loads(Arc::clone(loader))).routes();
        let (listener, (serving, ended)) = (TcpListener::bind("127.0.0.1:0").await?, oneshot::channel());
        let url = format!("http://{}", listener.local_addr()?);
        let server = axum::serve(listener, routes);
        tokio::spawn(server.with_graceful_shutdown(async { ended.await.unwrap_or(()) }).into_future());
        let candidate = if name.starts_with("client") {
            ClusterCandidate::client(name)
        } else {
            ClusterCandidate::member(name).peer_fetch_base_url(url)
        };
        self.announcer.announce(candidate.generation(generation)).await?;
        self.until_admitted(name, generation).await?;
        let reads = PeerFetchReadThrough::new(cache.clone());
        lock(&self.running).insert(name.clone(), Arc::new(Peer { generation, reads, _serving: serving }));
        Ok(cache)
    }

    /// Nodes join one at a time: the log bumps a generation that another node has taken meanwhile.
    async fn until_admitted(&self, name: &str, generation: ClusterGeneration) -> Result<()> {
        while self.log.membership().nodes().get(name).map(ClusterNode::generation) != Some(generation) {
            tokio::time::sleep(PAUSE).await;
            let admitted = self.bridge.poll().await?;
            lock(&self.admitted).extend(admitted);
        }
        Ok(())
    }

    pub(crate) async fn leave(&self, name: &str) -> Result<()> {
        self.log.leave(name, self.peer(name)?.generation).await?;
        Ok(())
    }

    pub(super) async fn end(&self, name: &str, is_killed: bool) -> Result<()> {
        if !is_killed {
            self.leave(name).await?;
        }
        lock(&self.running).remove(name);
        Ok(())
    }

    fn peer(&self, name: &str) -> Result<Arc<Peer>> {
        lock(&self.running).get(name).cloned().with_context(|| format!("the node `{name}` is not running"))
    }

    pub(crate) fn owner(&self, key: &str) -> Result<ClusterNode> {
        self.log.membership().owner_for_key(key).owner.context("no member is left to own the key")
    }

    /// Where a request goes. With a fault, its sender has a wrong idea of who is there.
    fn address(&self, key: &str, fault: Option<Fault>) -> Result<ClusterOwner> {
        let owner = self.owner(key)?;
        let (name, generation) = match fault {
            Some(Fault::WrongOwner) => ("another member", owner.generation().get()),
            Some(Fault::StaleGeneration) => (owner.node_id(), owner.generation().get() + 1),
            _ => return Ok(self.log.membership().owner_for_key(key)),
        };
        let idea = InMemoryCluster::new("mistaken");
        let member = ClusterCandidate::member(name).generation(ClusterGeneration::new(generation));
        idea.join_member(member.peer_fetch_base_url(owner.peer_fetch_base_url().unwrap_or_default()))?;
        Ok(idea.owner_for_key(key))
    }

    /// A value from the owner of its key, and where it was found.
    pub(crate) async fn read(
        &self,
        node: &str,
        key: &str,
        step: &Step,
        options: CacheOptions,
    ) -> Result<(Row, &'static str)> {
        let (peer, owner) = (self.peer(node)?, self.address(key, step.fault)?);
        let (value, error, is_local) = if step.via() == Via::Router {
            let found = self.router.fetch_owner_value(owner).await;
            (found.value, found.error.map(|error| format!("{:?}: {error}", found.status)), false)
        } else {
            let found = if step.via() == Via::OwnerLoad {
                let name = if step.fault == Some(Fault::MissingLoader) { "unregistered" } else { LOADER };
                let load = step.tags().iter().fold(OwnerLoadDescriptor::new(name), OwnerLoadDescriptor::tag);
                peer.reads.get_or_load_encoded(owner, load).await?
            } else {
                peer.reads.fetch_encoded(owner, options).await?
            };
            let is_local = found.status == PeerFetchReadThroughStatus::LocalHit;
            (found.value, found.error.map(|error| format!("{:?}: {error}", found.status)), is_local)
        };
        if let Some(error) = error {
            bail!(error);
        }
        let codec = codec();
        if let Some(value) = value {
            codec.put_encoded(key, value, CacheOptions::new()).await?;
        }
        Ok((codec.get::<Row>(key).await?.flatten(), if is_local { "cache" } else { "owner" }))
    }

    pub(crate) fn diagnostics(&self) -> Value {
        let (router, log) = (self.router.diagnostics(), self.log.snapshot());
        let reads: Vec<_> = lock(&self.running).values().map(|peer| peer.reads.diagnostics()).collect();
        let endpoints = log.nodes.members().map(|node| (node.node_id(), node.peer_fetch_base_url()));
        json!({
            "endpoints": endpoints.collect::<BTreeMap<_, _>>(),
            "bridge": { "candidates": self.observer.candidates(), "admitted": *lock(&self.admitted) },
            "commands_committed": log.commands_committed,
            "router": {
                "attempts": router.attempts,
                "hits": router.hits,
                "misses": router.misses,
                "generation_mismatches": router.generation_mismatches,
                "transport_errors": router.transport_errors,
            },
            "read_through": {
                "attempts": reads.iter().map(|each| each.attempts).sum::<u64>(),
                "local_hits": reads.iter().map(|each| each.local_hits).sum::<u64>(),
                "remote_hits": reads.iter().map(|each| each.remote_hits).sum::<u64>(),
                "remote_misses": reads.iter().map(|each| each.remote_misses).sum::<u64>(),
            },
        })
    }
}

/// Only a cache turns values into the bytes that peers send, and back.
fn codec() -> HydraCache {
    HydraCache::local().standalone().max_capacity(16).build()
}

fn owner_loads(loader: Arc<Loader>) -> OwnerLoadRegistry {
    OwnerLoadRegistry::new().register(LOADER, move |request| {
        let loading = loader.load(Load::of(request.key()));
        async move {
            let (row, codec) = (loading.await.map_err(hydracache::Error::Backend)?, codec());
            codec.put(request.key(), row, CacheOptions::new()).await?;
            let bytes = codec.get_encoded(request.key()).await?;
            Ok(bytes.map(|bytes| OwnerLoadValue::encoded(bytes, request.cache_options())))
        }
    })
}
