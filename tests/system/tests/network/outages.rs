//! A cluster without a majority: what its nodes say, and a start with caching switched off.

use std::sync::Arc;

use hydracache_cluster::HydraCluster;
use hydracache_runtime::{CacheOptions, ClusterControlPlane, ErrorKind, HydraCacheConfig, Runtime};
use test_fixtures::nodes::{Node, settings, three};
use test_tools::ports;

use crate::log;

/// Two addresses at which nobody listens.
pub(crate) fn free_addresses() -> [String; 2] {
    [(); 2].map(|()| ports::free_address().to_string())
}

async fn error_of_start(node: &Arc<HydraCluster>) -> String {
    node.member_cache().start().await.unwrap_err().to_string()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cache_that_is_switched_off_starts_alone_and_invalidates_later() {
    let seeds = free_addresses();
    let node = |at: usize| settings(["a", "b"][at], &[]).listen(&seeds[at]).seeds(&seeds);
    let off = HydraCacheConfig::from_toml("enabled = false");
    let a = node(0).start().await.unwrap();
    let runtime =
        Runtime::builder().config(off).cluster_cache(a.member_cache()).await.unwrap().build().unwrap();
    let cache = runtime.default_cache();
    assert_eq!(cache.invalidate_tag("early").await.unwrap_err().kind(), ErrorKind::NotConfirmed);

    let b = Node::start(node(1)).await;
    b.until_it_answers().await;
    b.cache.put("order:7", 1, CacheOptions::new().tag("orders")).await.unwrap();
    cache.invalidate_tag("orders").await.unwrap();
    assert!(!b.cache.contains_key("order:7").await);
    assert_eq!(cache.stats().distributed_invalidations_published, 2);
    b.until("`a` joins", |_| cache.cluster_diagnostics().is_some()).await;
}

/// All cases in one test, because each waits for the timeout of the start.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_start_that_fails_names_its_cure() {
    log::record();
    let guard = Node::start(settings("guard", &[]).token("the token of this cluster")).await;
    let _stranger = settings("stranger", &[&guard]).token("the token of another one").start().await.unwrap();
    let [a, b, c] = three().await;
    let _client = Node::start(settings("web", &[&a]).client()).await;
    drop((b, c));
    let (b, _c) = (settings("b", &[&a]).start().await.unwrap(), settings("c", &[&a]).start().await.unwrap());
    // It accepts connections and never answers.
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let seed = silent.local_addr().unwrap().to_string();
    let laptop = settings("laptop", &[]).seed(&seed).start().await.unwrap();
    let (lost_votes, alone) = tokio::join!(error_of_start(&b), error_of_start(&laptop));
    assert!(lost_votes.contains("restart `a`") && lost_votes.contains("`web`"), "{lost_votes}");
    assert!(a.cluster.failure().unwrap().contains("restart `a`"), "`/health` of the survivor says the same");
    assert!(alone.contains(&seed) && alone.contains("without seeds"), "{alone}");
    assert!(log::count(&["WARN", "waiting for the cluster `orders` to admit the node `laptop`", &seed]) > 0);
    assert_eq!(log::count(&["without the token", "guard"]), 1, "however often it has tried");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_targets_of_a_write_and_a_backlog_take_few_entries_of_the_log() {
    let node = Node::start(settings("a", &[])).await;
    node.until_it_answers().await;
    let position = || node.cluster.status().position;
    // The new leader confirms nothing for three seconds, so these queue up.
    let before = position();
    (0..2_000).for_each(|id| node.cache.invalidate_tag(format!("order:{id}")).fire());
    node.cache.invalidate_tag("orders").await.unwrap();
    node.cache.invalidate_tags((0..100).map(|id| format!("user:{id}"))).await.unwrap();
    assert!(position() - before < 10, "{} entries", position() - before);
}
