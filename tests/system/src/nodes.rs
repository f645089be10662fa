//! Starts nodes and waits for them.

use std::sync::Arc;
use std::time::Duration;

use hydracache::HydraCache;
use hydracache_cluster::{HydraCluster, HydraClusterBuilder, NodeStatus};
use tokio::time::{Instant, sleep};

/// Longer than an election and the end of all leases, also on a busy machine.
pub const TIMEOUT: Duration = Duration::from_secs(60);

/// A node and its cache.
#[derive(Debug)]
pub struct Node {
    /// Its part of the cluster.
    pub cluster: Arc<HydraCluster>,
    /// The cache that it shares with the others.
    pub cache: HydraCache,
}

/// The settings of a node on a free port.
pub fn settings(node_id: &str, seeds: &[&Node]) -> HydraClusterBuilder {
    test_tools::open_files::raise_limit();
    let seeds = seeds.iter().map(|seed| seed.cluster.address().to_string());
    HydraCluster::builder("orders").node_id(node_id).listen("127.0.0.1:0").seeds(seeds)
}

impl Node {
    /// Starts a node with one cache.
    pub async fn start(settings: HydraClusterBuilder) -> Self {
        let cluster = settings.start().await.unwrap();
        let cache = cluster.member_cache().start().await.unwrap();
        Self { cluster, cache }
    }

    /// Waits until the state of the node is as expected.
    pub async fn until(&self, what: &str, is_so: impl Fn(&NodeStatus) -> bool) {
        let begin = Instant::now();
        while !is_so(&self.cluster.status()) {
            assert!(begin.elapsed() < TIMEOUT, "{what}: {:?}", self.cluster.status());
            sleep(Duration::from_millis(5)).await;
        }
    }

    /// Waits until the caches of the node may answer.
    pub async fn until_it_answers(&self) {
        let begin = Instant::now();
        while !self.cluster.has_lease() {
            assert!(begin.elapsed() < TIMEOUT, "no lease: {:?}", self.cluster.status());
            sleep(Duration::from_millis(5)).await;
        }
    }
}

/// A cluster of three nodes, which all vote.
pub async fn three() -> [Node; 3] {
    let a = Node::start(settings("a", &[])).await;
    let b = Node::start(settings("b", &[&a])).await;
    let c = Node::start(settings("c", &[&a])).await;
    let nodes = [a, b, c];
    for node in &nodes {
        node.until("three voters", |status| status.voters.len() == 3).await;
        node.until_it_answers().await;
    }
    nodes
}
