//! Nodes that start before their cluster, with `join_in_background`.

use std::time::{Duration, Instant};

use hydracache_cluster::HydraClusterBuilder;
use hydracache_runtime::insight::Insight;
use hydracache_runtime::{CacheOptions, ClusterLifecycle, ErrorKind, HydraCache, HydraCacheRegistry};
use test_fixtures::nodes::{Node, TIMEOUT, settings};

use crate::outages::free_addresses;
use crate::speed;

pub(crate) async fn start(settings: HydraClusterBuilder) -> Node {
    let cluster = settings.start().await.unwrap();
    Node { cache: cluster.member_cache().join_in_background().start().await.unwrap(), cluster }
}

async fn read(node: &Node, key: &str, in_source: u32) -> u32 {
    node.cache.get_or_insert_with(key, CacheOptions::new(), move || async move { in_source }).await.unwrap()
}

pub(crate) fn health(cache: &HydraCache) -> String {
    format!("{:?}", Insight::start(&HydraCacheRegistry::new().with_cache("main", cache.clone())).health())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_is_cut_off_until_it_joins_and_keeps_no_value_from_before() {
    let seeds = free_addresses();
    let node = |at: usize| settings(["a", "b"][at], &[]).listen(&seeds[at]).seeds(&seeds);
    let a = start(node(0).serve_stale(TIMEOUT)).await;
    assert_eq!([read(&a, "price", 1).await, read(&a, "price", 2).await], [1, 2]);
    let report = health(&a.cache);
    assert!(report.contains("Degraded") && report.contains("has not joined orders"), "{report}");
    assert!(!a.cluster.is_ready());
    assert_eq!(a.cache.invalidate_tag("early").await.unwrap_err().kind(), ErrorKind::NotConfirmed);

    let b = start(node(1)).await;
    a.cache.drain(TIMEOUT).await.unwrap();
    assert_eq!(a.cache.stats().distributed_invalidations_published, 1);
    for node in [&a, &b] {
        node.until("it is healthy", |_| health(&node.cache).contains("Serving")).await;
    }
    assert_eq!(read(&a, "price", 3).await, 3, "it has not heard of the writes before it joined");
    for attempt in 0.. {
        a.until_it_answers().await;
        if read(&a, "price", 3).await == read(&a, "price", 4).await {
            break;
        }
        assert!(attempt < 10, "it does not use its cache");
    }
    b.cache.invalidate_key("price").fire();
    b.cache.drain(TIMEOUT).await.unwrap();
    assert_eq!(read(&a, "price", 5).await, 5);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_stops_while_it_joins_sends_its_invalidations_first() {
    let a = Node::start(settings("a", &[])).await;
    a.until_it_answers().await;
    read(&a, "price", 1).await;
    let job = start(settings("job", &[&a]).client()).await;
    job.cache.invalidate_key("price").fire();
    let began = Instant::now();
    job.cluster.stop().await.unwrap();
    // A busy machine can exceed the time limit of `stop`. Then the node must have used all of it.
    let has_timed_out = !speed::is_checked() && began.elapsed() >= Duration::from_secs(5);
    assert!(read(&a, "price", 2).await == 2 || has_timed_out);
    assert_eq!(job.cache.invalidate_key("late").await.unwrap_err().kind(), ErrorKind::NotConfirmed);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_leaves_before_its_admission_does_not_stay() {
    let seeds = free_addresses();
    let node = |at: usize| settings(["a", "b"][at], &[]).listen(&seeds[at]).seeds(&seeds);
    let a = start(node(0)).await;
    assert!(a.cache.leave_cluster().await.unwrap().is_none());
    let _b = start(node(1)).await;
    let lifecycle = || a.cache.cluster_diagnostics().map(|own| own.lifecycle);
    a.until("it has left", |_| lifecycle() == Some(ClusterLifecycle::Stopped)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_is_refused_says_why_and_does_not_use_its_cache() {
    let cluster = settings("a", &[]).start().await.unwrap();
    let cache = cluster.member_cache().node_id("b").join_in_background().start().await.unwrap();
    let node = Node { cluster, cache };
    node.until_it_answers().await;
    assert!(health(&node.cache).contains("cannot join as `b`"));
    assert_eq!([read(&node, "price", 1).await, read(&node, "price", 2).await], [1, 2]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_does_not_start_if_all_seeds_that_answer_refuse_its_token() {
    const OUTDATED: &str = "the outdated token";
    let running = Node::start(settings("a", &[]).token("the current token")).await;
    let [own, down] = free_addresses();
    let node = settings("b", &[&running]).listen(&own).seeds([&own, &down]).token(OUTDATED);
    let node = node.start().await.unwrap();
    let joining = || node.member_cache().join_in_background();
    // A busy machine can exceed the second for which the node waits.
    let mut error = None;
    for _ in 0..10 {
        error = joining().start().await.err();
        if error.is_some() {
            break;
        }
    }
    let error = error.expect("the node is refused");
    assert_eq!(error.kind(), ErrorKind::Configuration);
    assert!(
        error.to_string().contains(&format!("({}) refuse the token", running.cluster.address())),
        "{error}"
    );
    joining().local(HydraCache::local().enabled(false)).start().await.unwrap();

    // One seed that accepts the token is enough.
    start(settings("c", &[&running]).seed(&own).token(OUTDATED)).await;
}
