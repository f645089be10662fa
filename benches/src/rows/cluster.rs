//! A cluster of three nodes in this process, which talk over loopback: loads at the owner.

use std::hint::black_box;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use axum::Router;
use axum::routing::post;
use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hydracache::cluster::ClusterControlPlane;
use hydracache::{HydraCache, Runtime, cached};
use hydracache_cluster::HydraCluster;
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::contestants::ours::runtime_with;
use crate::number::{median, nanos, short, whole};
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

pub(super) struct Node {
    pub(super) cluster: Arc<HydraCluster>,
    pub(super) cache: HydraCache,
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

pub(super) async fn start() -> [Node; 3] {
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
        "All nodes run in one process and share its cores. A load at the owner \
         finds the value in the owner's cache. The logs are in memory. The echo is a bare request of the same size to a server with the same HTTP library.",
    );
    let (at_owner, echo) = loads_at_owner(&nodes, rounds).await;
    let loads = stampedes(&nodes, if effort.quick { 3 } else { 20 }).await;
    let micros = |nanos: f64| format!("{} µs", short(nanos / 1e3));
    section.table(&["", "median"]);
    section.line(vec!["a load at the owner".into(), micros(at_owner)]);
    section.line(vec!["an echo over HTTP".into(), micros(echo)]);
    section.require(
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
