//! A cluster of NATS in which the node of a consumer dies.

use std::process::{Child, Command, Stdio};
use std::time::Duration;

use futures_util::TryStreamExt as _;
use hydracache_cluster::NatsBus;
use hydracache_cluster::async_nats::jetstream::stream::{Config, Stream};
use hydracache_cluster::async_nats::{self, jetstream};
use hydracache_runtime::insight::Insight;
use hydracache_runtime::{CacheOptions, HydraCache, HydraCacheRegistry};
use tokio::time::{interval, timeout};

/// Dropping it kills the server.
struct Node {
    process: Child,
    url: String,
    _folder: tempfile::TempDir,
}

impl Drop for Node {
    fn drop(&mut self) {
        self.process.kill().unwrap();
        self.process.wait().unwrap();
    }
}

/// The name of each node is its position.
fn cluster() -> Vec<Node> {
    let ports = [(); 6].map(|()| test_tools::ports::free_address().port());
    let urls = ports.map(|port| format!("nats://127.0.0.1:{port}"));
    let node = |at: usize| {
        let folder = tempfile::tempdir().unwrap();
        let start = |program| {
            let mut command = Command::new(program);
            command.args([
                "--name",
                &at.to_string(),
                "--addr",
                "127.0.0.1",
                "--port",
                &ports[at].to_string(),
            ]);
            command.args([
                "--cluster_name",
                "test",
                "--cluster",
                &urls[3 + at],
                "--routes",
                &urls[3..].join(","),
            ]);
            command.args(["--jetstream", "--store_dir"]).arg(folder.path()).stderr(Stdio::null()).spawn()
        };
        let process = start("nats-server")
            .or_else(|_| start("/usr/sbin/nats-server"))
            .expect("nats-server is installed");
        Node { process, url: urls[at].clone(), _folder: folder }
    };
    (0..3).map(node).collect()
}

async fn eventually<T>(what: &str, seconds: u64, attempt: impl AsyncFn() -> Option<T>) -> T {
    let mut pace = interval(Duration::from_millis(50));
    let attempts = async {
        loop {
            pace.tick().await;
            if let Ok(Some(result)) = timeout(Duration::from_secs(2), attempt()).await {
                return result;
            }
        }
    };
    timeout(Duration::from_secs(seconds), attempts).await.expect(what)
}

/// The node of a consumer that waits for messages.
async fn node_of_consumer(stream: &Stream) -> Option<usize> {
    let consumers: Vec<_> = stream.consumers().try_collect().await.ok()?;
    consumers.into_iter().find(|consumer| consumer.num_waiting > 0)?.cluster?.leader?.parse().ok()
}

#[tokio::test]
async fn invalidations_arrive_soon_after_the_node_of_the_consumer_has_died() {
    if crate::server().is_none() {
        return;
    }
    let mut nodes = cluster();
    let client =
        eventually("the server starts", 60, async || async_nats::connect(&nodes[0].url).await.ok()).await;
    let context = jetstream::new(client.clone());
    let process = |name: &str| {
        HydraCache::local().invalidation_bus(NatsBus::new(client.clone()).unwrap().stream(name)).build()
    };
    // The client would notice the death of its own node.
    let (name, there, node) = loop {
        let name = crate::unique();
        let config =
            Config { name: name.clone(), subjects: vec![name.clone()], num_replicas: 3, ..Config::default() };
        let stream = eventually("the cluster forms", 60, async || {
            context.get_or_create_stream(config.clone()).await.ok()
        })
        .await;
        let there = process(&name);
        let node = eventually("the cache subscribes", 60, async || node_of_consumer(&stream).await).await;
        if node != 0 {
            break (name, there, node);
        }
    };
    there.get_or_insert_with("user:1", CacheOptions::new().tag("users"), || async { 1 }).await.unwrap();
    nodes.remove(node);
    let here = process(&name);
    here.invalidate_tag("users").fire();
    // The election of new leaders takes up to nine seconds for each attempt. The library alone needs 45.
    eventually("the invalidation arrives", 40, async || (!there.contains_key("user:1").await).then_some(()))
        .await;
}

#[tokio::test]
async fn a_cache_whose_servers_are_gone_says_so_and_keeps_no_old_value() {
    if crate::server().is_none() {
        return;
    }
    let nodes = cluster();
    let client =
        eventually("the server starts", 60, async || async_nats::connect(&nodes[0].url).await.ok()).await;
    let bus = NatsBus::new(client).unwrap().max_lag(Duration::from_secs(2));
    let cache = HydraCache::local().invalidation_bus(bus).build();
    let insight = Insight::start(&HydraCacheRegistry::new().with_cache("main", cache.clone()));
    let health = || format!("{:?}", insight.health());
    // The cache is flushed when its bus begins to work. So the value comes after that.
    let is_cached = async || {
        health().contains("Serving")
            && cache.put("key", 1, CacheOptions::new()).await.is_ok()
            && cache.contains_key("key").await
    };
    eventually("the bus works", 60, async || is_cached().await.then_some(())).await;
    drop(nodes);
    // The end of an earlier lease can also flush the cache, so the outage is awaited first.
    let is_noticed = async || health().contains("bus of main was last read").then_some(());
    eventually("the outage is noticed", 20, is_noticed).await;
    eventually("the cache is flushed", 20, async || (!cache.contains_key("key").await).then_some(())).await;
    assert!(health().contains("Degraded") && health().contains("bus of main was last read"), "{}", health());
}
