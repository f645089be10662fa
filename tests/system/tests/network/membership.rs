//! Nodes join, restart and leave.

use std::collections::BTreeSet;

use hydracache_cluster::HydraCluster;
use hydracache_runtime::{CacheOptions, ClusterControlPlane as _};
use test_fixtures::nodes::{Node, settings, three};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restarted_node_continues_with_its_log() {
    let folder = tempfile::tempdir().unwrap();
    let file = || folder.path().join("a.log");
    let a = Node::start(settings("a", &[]).log_file(file())).await;
    let (member, generation) = (a.cluster.status().member, a.cache.cluster_diagnostics().unwrap().generation);
    a.until_it_answers().await;
    a.cache.invalidate_tag("orders").await.unwrap();
    let position = a.cluster.status().position;
    a.cluster.stop().await.unwrap();
    drop(a);
    // The file is free when the thread of the node has exited.
    let again = loop {
        match settings("a", &[]).log_file(file()).start().await {
            Ok(cluster) => break cluster,
            Err(error) => assert_eq!(error.kind(), hydracache_cluster::ErrorKind::Storage, "{error}"),
        }
    };
    let cache = again.member_cache().start().await.unwrap();
    assert_eq!(again.status().member, member);
    let again = Node { cluster: again, cache };
    again.until("the same position", |status| status.position >= position).await;
    let cache = &again.cache;
    assert!(cache.cluster_diagnostics().unwrap().generation > generation, "it is another process");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_without_a_log_replaces_its_former_member() {
    let [a, b, c] = three().await;
    let old = c.cluster.status().member;
    drop(c);
    let c = Node::start(settings("c", &[&a, &b])).await;
    let new = c.cluster.status().member;
    assert_ne!(new, old);
    let expected = BTreeSet::from([a.cluster.status().member, b.cluster.status().member, new]);
    c.until("the new member votes", |status| status.voters == expected).await;
    c.until_it_answers().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_shrinks_to_one_node() {
    let [a, b, c] = three().await;
    c.cluster.decommission().await.unwrap();
    let own = a.cluster.status().member;
    a.until("one voter", |status| status.voters.len() == 1).await;
    // The only voter goes.
    let (other, last) = if a.cluster.status().voters.contains(&own) { (a, b) } else { (b, a) };
    other.cluster.decommission().await.unwrap();
    last.until("one member", |status| status.voters.len() == 1 && status.learners.is_empty()).await;
    last.until_it_answers().await;
    last.cache.invalidate_tag("orders").await.unwrap();
    assert_eq!(last.cache.cluster_diagnostics().unwrap().participant_count(), 1);
    assert!(last.cluster.decommission().await.unwrap_err().to_string().contains("start one that may vote"));
}

/// Three nodes that start together found one cluster, not three.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_that_start_together_found_one_cluster() {
    // The ports must be known before the start.
    let ports: Vec<u16> = {
        let listeners: Vec<_> = (0..3).map(|_| std::net::TcpListener::bind("127.0.0.1:0").unwrap()).collect();
        listeners.iter().map(|listener| listener.local_addr().unwrap().port()).collect()
    };
    let addresses: Vec<String> = ports.iter().map(|port| format!("127.0.0.1:{port}")).collect();
    // This name also has an address of IPv6, on which nobody listens.
    let seeds: Vec<String> = ports.iter().map(|port| format!("localhost:{port}")).collect();
    let start = |node_id: &'static str, address: &String| {
        let settings = HydraCluster::builder("orders").node_id(node_id).listen(address).seeds(seeds.clone());
        tokio::spawn(Node::start(settings))
    };
    let starting: Vec<_> =
        ["a", "b", "c"].into_iter().zip(&addresses).map(|(id, at)| start(id, at)).collect();
    let mut voters = BTreeSet::new();
    for node in starting {
        let node = node.await.unwrap();
        node.until("three voters", |status| status.voters.len() == 3).await;
        voters.insert(node.cluster.status().voters);
        // Without this node, the next one would see only two voters.
        std::mem::forget(node);
    }
    assert_eq!(voters.len(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_behind_one_address_found_one_cluster() {
    let service = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let seed = service.local_addr().unwrap().to_string();
    let start = async |node_id| settings(node_id, &[]).seed(&seed).founders(2).start().await.unwrap();
    let nodes = [start("a").await, start("b").await, start("c").await];
    let addresses = nodes.each_ref().map(|node| node.address());
    tokio::spawn(async move {
        for turn in 0_u64..u64::MAX {
            let target =
                addresses[usize::from(xxhash_rust::xxh3::xxh3_64(&turn.to_le_bytes()).to_le_bytes()[0]) % 3];
            let mut client = service.accept().await.unwrap().0;
            tokio::spawn(async move {
                tokio::io::copy_bidirectional(&mut client, &mut tokio::net::TcpStream::connect(target).await?)
                    .await
            });
        }
    });
    let node = Node { cache: nodes[0].member_cache().start().await.unwrap(), cluster: nodes[0].clone() };
    node.until("three voters", |status| status.voters.len() == 3).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_without_a_vote_names_no_dead_leader() {
    let a = Node::start(settings("a", &[])).await;
    let b = Node::start(settings("b", &[&a]).without_vote()).await;
    b.until("a leader", |status| status.leader.is_some()).await;
    drop(a);
    b.until("no leader", |status| status.leader.is_none()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_clusters_of_one_name_do_not_use_their_caches_when_they_meet() {
    let (a, b) = (Node::start(settings("a", &[])).await, Node::start(settings("b", &[])).await);
    a.cache.get_or_insert_with("key", CacheOptions::new(), || async { 1 }).await.unwrap();
    let _between = settings("c", &[&a, &b]).without_vote().start().await.unwrap();
    for node in [&a, &b] {
        node.until("the other is found", |status| status.rival.is_some()).await;
        assert!(!node.cluster.has_lease() && node.cluster.failure().unwrap().contains("second cluster"));
    }
    a.cache.invalidate_tag("orders").await.unwrap_err();
    drop(b);
    a.until_it_answers().await;
    assert_eq!(a.cache.get::<i32>("key").await.unwrap(), None, "the other may have invalidated it");
}
