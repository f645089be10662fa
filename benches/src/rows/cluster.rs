//! A cluster of three nodes in this process, which talk over loopback: loads at the owner, and invalidations
//! that are final.

use std::hint::black_box;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use axum::Router;
use axum::routing::post;
use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hydracache::{ClusterControlPlane, HydraCache, Runtime, cached};
use hydracache_cluster::HydraCluster;
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::contestants::ours::runtime_with;
use crate::number::{as_f64, median, nanos, short, whole};
use crate::rounds::Effort;
use crate::table::Section;
use crate::workload::{Failure, Record};

const CALLERS: u64 = 1_000;

/// Loads of [`slow`].
static LOADS: AtomicU64 = AtomicU64::new(0);

#[cached(crate = ::hydracache, name = "cluster.user", key = "user:{id}", loader)]
async fn user(id: u64) -> Result<Record, Failure> {
    Ok(Record::of(id))
}

/// Takes longer than all callers need to start.
#[cached(crate = ::hydracache, name = "cluster.slow", key = "slow:{id}", loader)]
async fn slow(id: u64) -> Result<Record, Failure> {
    LOADS.fetch_add(1, Ordering::SeqCst);
    sleep(Duration::from_millis(200)).await;
    Ok(Record::of(id))
}

struct Node {
    cluster: Arc<HydraCluster>,
    cache: HydraCache,
    runtime: Runtime,
}

impl Node {
    async fn start(node_id: &str, seeds: &[&Self]) -> Self {
        const SETTINGS: &str = "the settings are right";
        let seeds = seeds.iter().map(|seed| seed.cluster.address().to_string());
        let settings = HydraCluster::builder("bench").node_id(node_id).listen("127.0.0.1:0").seeds(seeds);
        let cluster = settings.start().await.expect(SETTINGS);
        let cache = cluster.member_cache().start().await.expect(SETTINGS);
        let runtime = runtime_with(cache.clone()).build().expect(SETTINGS);
        runtime.serve_peers();
        Self { cluster, cache, runtime }
    }

    fn is_ready(&self) -> bool {
        let nodes = self.cluster.membership().nodes();
        let serving = nodes.owners().filter(|node| !node.loaders().is_empty()).count();
        self.cluster.status().voters.len() == 3 && serving == 3 && self.cluster.has_lease()
    }
}

async fn start() -> [Node; 3] {
    let a = Node::start("a", &[]).await;
    let b = Node::start("b", &[&a]).await;
    let c = Node::start("c", &[&a]).await;
    let nodes = [a, b, c];
    while !nodes.iter().all(Node::is_ready) {
        sleep(Duration::from_millis(10)).await;
    }
    // The first one after an election waits until all earlier leases have expired.
    nodes[1].cache.invalidate_tag("warm").await.expect("the cluster has a leader");
    nodes
}

pub(crate) fn measure(effort: Effort) -> Section {
    let runtime =
        tokio::runtime::Builder::new_multi_thread().enable_all().build().expect("there are threads");
    runtime.block_on(measure_cluster(effort))
}

async fn measure_cluster(effort: Effort) -> Section {
    let rounds = if effort.quick { 200 } else { 2_000 };
    let nodes = start().await;
    let mut section = Section::new("A cluster of three nodes on loopback");
    section.note(
        "All nodes run in one process and share its cores. An invalidation returns when no node can return an older value. A load at the owner \
         finds the value in the owner's cache. The logs are in memory. The echo is a bare request of the same size to a server with the same HTTP library.",
    );
    let (at_owner, echo) = loads_at_owner(&nodes, rounds).await;
    let mut final_after = Vec::new();
    for round in 0..rounds {
        let begin = Instant::now();
        let node = &nodes[usize::try_from(round % 3).unwrap_or(0)];
        node.cache.invalidate_tag("users").await.expect("the cluster has a leader");
        final_after.push(nanos(begin.elapsed()));
    }
    final_after.sort_by(f64::total_cmp);
    let slowest = final_after[final_after.len() * 99 / 100];
    let final_after = median(final_after);
    let per_second = throughput(&nodes, rounds * 20).await;
    let loads = stampedes(&nodes, if effort.quick { 3 } else { 20 }).await;
    let micros = |nanos: f64| format!("{} µs", short(nanos / 1e3));
    section.table(&["", "median", "99 of 100 below"]);
    section.line(vec!["an invalidation, final on all nodes".into(), micros(final_after), micros(slowest)]);
    section.line(vec!["a load at the owner".into(), micros(at_owner), String::new()]);
    section.line(vec!["an echo over HTTP".into(), micros(echo), String::new()]);
    section.at_most("an invalidation is final after 2 ms", 2.0, final_after / 1e6, "ms");
    section.at_most("a load at the owner: 1.5 × an echo", 1.5, at_owner / echo, "×");
    section.note(format!(
        "Invalidations per second, from all nodes at once: {}.",
        crate::number::short(per_second)
    ));
    section.at_least("invalidations per second", 10_000.0, per_second, "");
    section.holds(
        format!("{} callers on three nodes: exactly one load in each run", whole(CALLERS)),
        format!("{loads:?}"),
        loads.iter().all(|loads| *loads == 1),
    );
    section
}

/// The median times of a load at the owner and of an echo, in nanoseconds.
async fn loads_at_owner(nodes: &[Node; 3], rounds: u64) -> (f64, f64) {
    let [asking, owning, _] = nodes;
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("there is a free port");
    let url = format!("http://{}/echo", listener.local_addr().expect("it is bound"));
    let routes = Router::new().route("/echo", post(async |body: Bytes| body));
    tokio::spawn(async move { axum::serve(listener, routes).await });
    let mut connector = HttpConnector::new();
    connector.set_nodelay(true);
    let client: Client<_, Full<Bytes>> = Client::builder(TokioExecutor::new()).build(connector);
    let body = Bytes::from(vec![7; 100]);
    let (mut loads, mut echoes) = (Vec::new(), Vec::new());
    let is_owned = |id: &u64| {
        let nodes = asking.cluster.membership().nodes();
        nodes.owner(user::key(*id).as_str()).is_some_and(|owner| owner.node_id() == "b")
    };
    let count = usize::try_from(rounds).unwrap_or(usize::MAX);
    for id in (0..).filter(is_owned).take(count) {
        owning.runtime.scope(user(id)).await.expect("it does not fail");
        let begin = Instant::now();
        black_box(asking.runtime.scope(user(id)).await.expect("it does not fail"));
        loads.push(nanos(begin.elapsed()));
        let request = axum::http::Request::post(&url).body(Full::new(body.clone())).expect("it is valid");
        let begin = Instant::now();
        let answer = client.request(request).await.expect("the server runs").into_body().collect().await;
        black_box(answer.expect("the server runs").to_bytes());
        echoes.push(nanos(begin.elapsed()));
    }
    assert_eq!(asking.cache.stats().loads, 0, "the owner has all values");
    (median(loads), median(echoes))
}

/// Invalidations per second, of different keys from all nodes at the same time.
async fn throughput(nodes: &[Node; 3], invalidations: u64) -> f64 {
    let begin = Instant::now();
    let mut running = JoinSet::new();
    for id in 0..invalidations {
        let cache = nodes[usize::try_from(id % 3).unwrap_or(0)].cache.clone();
        running.spawn(
            async move { cache.remove(format!("order:{id}")).await.expect("the cluster has a leader") },
        );
    }
    running.join_all().await;
    as_f64(invalidations) / begin.elapsed().as_secs_f64()
}

/// The loads of each run, in which callers on all nodes request a new key.
async fn stampedes(nodes: &[Node; 3], runs: u64) -> Vec<u64> {
    let mut loads = Vec::new();
    for id in 0..runs {
        LOADS.store(0, Ordering::SeqCst);
        let mut callers = JoinSet::new();
        for caller in 0..CALLERS {
            let runtime = nodes[usize::try_from(caller % 3).unwrap_or(0)].runtime.clone();
            callers.spawn(async move { runtime.scope(slow(id)).await.expect("it does not fail") });
        }
        callers.join_all().await;
        loads.push(LOADS.load(Ordering::SeqCst));
    }
    loads
}
