//! Nodes that follow the log through a member.

use hydracache_cluster::ErrorKind;
use hydracache_runtime::CacheOptions;
use test_fixtures::nodes::{Node, TIMEOUT, settings, three};

/// Each node invalidates a value that all of them have.
async fn assert_invalidations_are_final(nodes: &[Node]) {
    for writer in nodes {
        for node in nodes {
            // An invalidation that was sent twice can remove it again.
            while node.cache.get::<u8>("order:7").await.unwrap().is_none() {
                node.until_it_answers().await;
                node.cache
                    .get_or_insert_with("order:7", CacheOptions::new().tag("orders"), || async { 1_u8 })
                    .await
                    .unwrap();
            }
        }
        // During an election it may not be confirmed in time.
        let mut attempts = 0;
        while let Err(error) = writer.cache.invalidate_tag("orders").await {
            attempts += 1;
            assert!(attempts < 5, "{error}");
            // Until that one is confirmed, each further attempt would fail at once.
            writer.cache.drain(TIMEOUT).await.unwrap();
        }
        for node in nodes {
            assert_eq!(node.cache.get::<u8>("order:7").await.unwrap(), None);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn invalidations_are_final_on_clients_also_after_the_leader_has_died() {
    let mut nodes = Vec::from(three().await);
    let client = |name| Node::start(settings(name, &[&nodes[0]]).client());
    nodes.extend(futures_util::future::join_all(["x", "y", "z"].map(client)).await);
    assert_invalidations_are_final(&nodes).await;
    for node in &nodes {
        node.until("ready", |status| status.is_ready && status.leader_node.is_some()).await;
        node.until("no client is a member", |status| status.voters.len() == 3 && status.learners.is_empty())
            .await;
    }
    // Asked once: a leader that is dropped hands over at once, and its successor must stay.
    let leader = nodes[0].cluster.status().leader;
    nodes.retain(|node| Some(node.cluster.status().member) != leader);
    assert_eq!(nodes.len(), 5);
    assert_invalidations_are_final(&nodes).await;
    nodes.pop().unwrap().cluster.decommission().await.unwrap();
    assert_invalidations_are_final(&nodes).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_client_outlives_its_member_and_stops_answering_without_any() {
    let first = Node::start(settings("a", &[])).await;
    let client = Node::start(settings("x", &[&first]).client()).await;
    let second = Node::start(settings("b", &[&first])).await;
    first.cluster.decommission().await.unwrap();
    drop(first);
    let nodes = [second, client];
    assert_invalidations_are_final(&nodes).await;

    let [second, client] = nodes;
    client.cache.get_or_insert_with("order:8", CacheOptions::new(), || async { 1_u8 }).await.unwrap();
    drop(second);
    client.until("no lease", |status| status.leader.is_none() && !client.cluster.has_lease()).await;
    assert_eq!(client.cache.get::<u8>("order:8").await.unwrap(), None);
}

#[tokio::test]
async fn a_client_cannot_found_a_cluster() {
    let error = settings("x", &[]).client().raft_single_node(1).start().await.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Configuration);
    assert!(["set `seeds`", "keeps no log"].iter().all(|text| error.to_string().contains(text)), "{error}");
}
