//! Caches that take long to execute an invalidation. A subscription that nobody reads is such a cache.

use std::time::Duration;

use hydracache_cluster::HydraClusterBuilder;
use hydracache_runtime::ClusterControlPlane as _;
use test_fixtures::nodes::{Node, settings, three};
use tokio::time::timeout;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_slow_leader_confirms_nothing_but_goes_on_leading() {
    let mut nodes = three().await;
    let leader = nodes[0].cluster.status().leader;
    nodes.sort_by_key(|node| Some(node.cluster.status().member) != leader);
    let [slow, other, _] = &nodes;
    other.cache.invalidate_tag("earlier").await.unwrap();
    let stuck = slow.cluster.invalidation_bus().subscribe();
    let mut invalidated = std::pin::pin!(async { other.cache.invalidate_tag("orders").await });
    assert!(timeout(Duration::from_secs(4), &mut invalidated).await.is_err(), "it was confirmed too early");
    slow.until("its lease ends", |_| !slow.cluster.has_lease()).await;
    assert!(slow.cluster.status().position < other.cluster.status().position);
    assert_eq!((other.cluster.has_lease(), other.cluster.status().leader), (true, leader));
    drop(stuck);
    invalidated.await.unwrap();
    slow.until_it_answers().await;
}

/// Whether a slow follower may still answer when an invalidation has returned.
async fn answers_after_the_confirmation(leader: &Node, slow: HydraClusterBuilder) -> bool {
    let slow = Node::start(slow).await;
    leader.cache.invalidate_tag("earlier").await.unwrap();
    slow.until_it_answers().await;
    let _stuck = slow.cluster.invalidation_bus().subscribe();
    leader.cache.invalidate_tag("orders").await.unwrap();
    slow.cluster.has_lease()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_invalidation_waits_until_a_slow_follower_has_no_lease() {
    let leader = Node::start(settings("a", &[])).await;
    for slow in [settings("b", &[&leader]), settings("x", &[&leader]).client()] {
        assert!(!answers_after_the_confirmation(&leader, slow).await);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_follower_that_reports_early_is_detected() {
    let leader = Node::start(settings("a", &[])).await;
    let _bug = hydracache_cluster::plant(hydracache_cluster::PlantedBug::ReportBeforeInvalidation);
    assert!(answers_after_the_confirmation(&leader, settings("b", &[&leader])).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_was_evicted_invalidates_again_when_it_is_back() {
    let leader = Node::start(settings("a", &[])).await;
    let slow = Node::start(settings("b", &[&leader])).await;
    let seen_by = |node: &Node| node.cluster.membership().nodes().get("b").map(|node| node.generation());
    let first = seen_by(&slow);
    let stuck = slow.cluster.invalidation_bus().subscribe();
    leader.cache.invalidate_tag("orders").await.unwrap();
    leader.until("the eviction", |_| seen_by(&leader).is_none()).await;
    drop(stuck);
    slow.until("its next generation", |_| seen_by(&slow) > first).await;
    slow.cache.invalidate_tag("orders").await.unwrap();
}
