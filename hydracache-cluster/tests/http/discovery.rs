//! Discovery over UDP, its bridge to a control plane, and a control plane with a raft log.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use hydracache_cluster::chitchat::ChitchatDiscovery;
use hydracache_cluster::chitchat::transport::ChannelTransport;
use hydracache_cluster::raft::{
    InMemoryRaftMetadataStore, LogWrite, RaftMetadataRuntime, RaftMetadataRuntimeConfig, RaftMetadataStore,
    SavedLog,
};
use hydracache_cluster::{ClusterAdmissionBridge, Error, HydraCluster};
use hydracache_runtime::{
    CacheOptions, ClusterCandidate, ClusterControlPlane, ClusterDiscovery, ClusterGeneration, ClusterRole,
    ErrorKind, HydraCache,
};
use test_tools::wait::until;

fn config() -> RaftMetadataRuntimeConfig {
    RaftMetadataRuntimeConfig::single_node("orders", 1)
}

fn candidate(node_id: &str, generation: u64) -> ClusterCandidate {
    ClusterCandidate::member(node_id).generation(ClusterGeneration::new(generation))
}

#[tokio::test]
async fn the_members_survive_a_restart() {
    let store = Arc::new(InMemoryRaftMetadataStore::new());
    let runtime = RaftMetadataRuntime::with_config_and_metadata_store(config(), store.clone()).unwrap();
    runtime.join_member(candidate("member-a", 1)).await.unwrap();
    // A repeated request changes nothing.
    runtime.join_member(candidate("member-a", 1)).await.unwrap();

    let recovered = RaftMetadataRuntime::with_config_and_metadata_store(config(), store.clone()).unwrap();
    assert_eq!(recovered.snapshot().commands_committed, 1);
    let later = recovered.join_member(candidate("member-a", 2)).await.unwrap();
    let error = recovered.join_member(candidate("member-a", 1)).await.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::NodeReplaced);
    assert_eq!(recovered.leave("member-a", ClusterGeneration::new(1)).await.unwrap(), None);
    assert_eq!(recovered.leave("member-a", later.generation()).await.unwrap(), Some(later));
    assert_eq!(recovered.snapshot().commands_committed, 3);
    assert_eq!(recovered.snapshot().nodes.all().count(), 0);

    let other = RaftMetadataRuntimeConfig::single_node("orders", 2);
    let error = RaftMetadataRuntime::with_config_and_metadata_store(other, store).unwrap_err();
    assert!(error.to_string().contains("another raft member"), "{error}");
}

/// A disk that is full from the start of the test on.
#[derive(Debug, Default)]
struct Full {
    log: InMemoryRaftMetadataStore,
    is_full: AtomicBool,
}

impl RaftMetadataStore for Full {
    fn load(&self) -> Result<SavedLog, Error> {
        self.log.load()
    }

    fn write(&self, write: &LogWrite) -> Result<(), Error> {
        if self.is_full.load(Ordering::SeqCst) {
            Err(Error::storage("the disk is full"))
        } else {
            self.log.write(write)
        }
    }
}

#[tokio::test]
async fn nothing_is_committed_after_a_failed_write() {
    let store = Arc::new(Full::default());
    let runtime = RaftMetadataRuntime::with_config_and_metadata_store(config(), store.clone()).unwrap();
    store.is_full.store(true, Ordering::SeqCst);
    for _ in 0..2 {
        let error = runtime.join_member(candidate("member-a", 1)).await.unwrap_err();
        assert!(error.to_string().contains("the disk is full"), "{error}");
        // Also when there is room again: the log lacks an entry.
        store.is_full.store(false, Ordering::SeqCst);
    }
    assert_eq!(runtime.snapshot().nodes.all().count(), 0);
    let restarted = RaftMetadataRuntime::with_config_and_metadata_store(config(), store).unwrap();
    restarted.join_member(candidate("member-a", 1)).await.unwrap();
}

#[tokio::test]
async fn caches_of_one_process_share_the_runtime() {
    let runtime = Arc::new(RaftMetadataRuntime::with_config(config()).unwrap());
    let cache = |node_id: &str| HydraCache::member().control_plane(runtime.clone()).node_id(node_id).start();
    let (one, other) = (cache("a").await.unwrap(), cache("b").await.unwrap());
    other.put("key", 1, CacheOptions::new()).await.unwrap();
    one.invalidate_key("key").await.unwrap();
    until("the invalidation arrives", async || !other.contains_key("key").await).await;
    assert_eq!(one.cluster_diagnostics().unwrap().member_count, 2);
}

#[tokio::test]
async fn nodes_find_each_other_and_join() {
    let transport = ChannelTransport::default();
    let address = |port| SocketAddr::from(([127, 0, 0, 1], port));
    let start = async |node_id: &str, port| {
        let seeds = ["127.0.0.1:1".to_owned()];
        let discovery =
            ChitchatDiscovery::start_over(&transport, "orders", node_id, address(port), seeds).await;
        let discovery = Arc::new(discovery.unwrap());
        discovery.announce(candidate(node_id, 7)).await.unwrap();
        discovery
    };
    let (a, b) = (start("member-a", 1).await, start("member-b", 2).await);
    let runtime = Arc::new(RaftMetadataRuntime::with_config(config()).unwrap());
    let bridge = ClusterAdmissionBridge::new(a.clone(), runtime.clone());
    until("both nodes join", async || {
        bridge.poll().await.unwrap();
        runtime.snapshot().nodes.members().count() >= 2
    })
    .await;
    assert_eq!(bridge.poll().await.unwrap(), []);

    b.mark_leaving("member-b", ClusterGeneration::new(7), ClusterRole::Member).await.unwrap();
    until("the member leaves", async || a.candidates().len() == 1).await;
    b.announce(candidate("member-b", 8)).await.unwrap();
    // A later start is a candidate again.
    until("the gossip arrives", async || a.candidates().len() == 2).await;
}

#[tokio::test]
async fn the_builder_has_other_names_for_listen_and_start() {
    let cluster = HydraCluster::builder("orders")
        .node_id("member-a")
        .generation(ClusterGeneration::new(5))
        .chitchat_udp("127.0.0.1:0")
        // There is nobody.
        .seed("127.0.0.1:1")
        .raft_single_node(1)
        .build()
        .await
        .unwrap();
    let member = cluster.member_cache().start().await.unwrap();
    assert_eq!(member.cluster_diagnostics().unwrap().member_count, 1);
    assert_eq!(cluster.membership().nodes().get("member-a").unwrap().generation(), ClusterGeneration::new(5));
}
