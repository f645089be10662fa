//! An invalidation that has returned is final on every node.

use std::convert::Infallible;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use hydracache_runtime::{CacheOptions, HydraCache};
use test_fixtures::nodes::{Node, settings, three};

/// The version in the cache, or else in the source.
async fn read(cache: &HydraCache, source: &Arc<AtomicU64>) -> u64 {
    let source = Arc::clone(source);
    let load = move || async move { Ok::<_, Infallible>(source.load(Ordering::SeqCst)) };
    cache.get_or_load("order:7", CacheOptions::new().tag("orders"), load).await.unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_node_returns_an_older_value_after_an_invalidation() {
    let nodes = three().await;
    let source = Arc::new(AtomicU64::new(0));
    for version in 1..=200 {
        for node in &nodes {
            assert_eq!(read(&node.cache, &source).await, version - 1);
        }
        source.store(version, Ordering::SeqCst);
        let writer = &nodes[usize::try_from(version).unwrap() % 3].cache;
        if version % 2 == 0 {
            writer.invalidate_tag("orders").await.unwrap();
        } else {
            writer.remove("order:7").await.unwrap();
        }
        for node in &nodes {
            assert_eq!(read(&node.cache, &source).await, version);
        }
    }
    for node in &nodes {
        assert!(
            node.cache.stats().hits >= 150,
            "the nodes answer from their caches: {:?}",
            node.cache.stats()
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_keeps_the_value_that_it_has_written() {
    let node = Node::start(settings("a", &[])).await;
    node.until_it_answers().await;
    let cache = &node.cache;
    assert!(cache.write_intent("order:7").unwrap().put(1_u64, CacheOptions::new()).await.unwrap());
    assert_eq!(cache.get::<u64>("order:7").await.unwrap(), Some(1));
    cache.remove("order:7").await.unwrap();
    assert!(!cache.contains_key("order:7").await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn without_its_node_a_cache_loads_every_value() {
    let node = Node::start(settings("a", &[])).await;
    node.until_it_answers().await;
    let source = Arc::new(AtomicU64::new(1));
    assert_eq!(read(&node.cache, &source).await, 1);
    source.store(2, Ordering::SeqCst);
    assert_eq!(read(&node.cache, &source).await, 1, "nobody has invalidated it");
    node.cluster.stop().await.unwrap();
    assert_eq!(read(&node.cache, &source).await, 2);
    assert!(node.cache.invalidate_tag("orders").await.is_err(), "other nodes do not hear of it");
}

/// The others wait until the lease of the dead leader has expired, and not longer.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_cluster_goes_on_without_its_leader() {
    let nodes = three().await;
    let leader = nodes[0].cluster.status().leader;
    let (dead, living): (Vec<_>, Vec<_>) =
        nodes.into_iter().partition(|node| Some(node.cluster.status().member) == leader);
    drop(dead);
    let source = Arc::new(AtomicU64::new(1));
    living[0].until("another leader", |status| status.leader.is_some() && status.leader != leader).await;
    for node in &living {
        node.until_it_answers().await;
        assert_eq!(read(&node.cache, &source).await, 1);
    }
    source.store(2, Ordering::SeqCst);
    living[0].cache.invalidate_tag("orders").await.unwrap();
    for node in &living {
        assert_eq!(read(&node.cache, &source).await, 2);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_can_serve_stale_values_while_it_is_alone() {
    let a = Node::start(settings("a", &[]).serve_stale(Duration::from_secs(60))).await;
    let b = Node::start(settings("b", &[&a])).await;
    let c = Node::start(settings("c", &[&a])).await;
    for node in [&a, &b, &c] {
        node.until("three voters", |status| status.voters.len() == 3).await;
        node.until_it_answers().await;
        node.cache.get_or_insert_with("key", CacheOptions::new(), || async { 1 }).await.unwrap();
    }
    b.cache.put("key", 2, CacheOptions::new()).await.unwrap();
    a.cache.put("key", 1, CacheOptions::new()).await.unwrap();
    assert!(!b.cache.contains_key("key").await, "the `put` of another node removes the value");
    assert_eq!(a.cache.get::<i32>("key").await.unwrap(), Some(1), "the log has brought the `put` back");
    // Without `stop`, they keep their votes.
    drop((b, c));
    a.until("the lease ends", |_| !a.cluster.has_lease()).await;
    assert_eq!(a.cache.get::<i32>("key").await.unwrap(), Some(1));
    assert!(a.cluster.status().answers_without_lease > 0);
    a.cache.remove("key").fire();
    assert_eq!(a.cache.get::<i32>("key").await.unwrap(), None, "its own invalidations count");
    a.cache.get_or_insert_with("key", CacheOptions::new(), || async { 1 }).await.unwrap();
    assert!(a.cache.contains_key("key").await);
    a.cache.catch_up().await.unwrap();
    assert!(!a.cache.contains_key("key").await, "a job must not read what the node may have missed");
}
