//! What a node says after an incident names the cause, and its advice works.

use std::fs;
use std::path::Path;

use hydracache_cluster::storage::RedbLogStore;
use hydracache_runtime::ClusterControlPlane as _;
use test_fixtures::nodes::{Node, settings};

use crate::background::{health, start};
use crate::log;
use crate::outages::free_addresses;

/// The file of a dropped node is free when its thread has exited.
pub(crate) async fn until_file_is_free(other: &Node, file: &Path) {
    other.until("the log file is free", |_| RedbLogStore::open(file).is_ok()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_that_wait_for_the_one_that_stopped_last_name_it() {
    log::record();
    let folder = tempfile::tempdir().unwrap();
    let file = |node_id: &str| folder.path().join(node_id);
    let [seed, _] = free_addresses();
    let last = || settings("last", &[]).listen(&seed).log_file(file("last"));
    let early = |node_id| settings(node_id, &[]).seed(&seed).log_file(file(node_id));
    let node = Node::start(last()).await;
    let (first, second) = tokio::join!(Node::start(early("first")), Node::start(early("second")));
    node.until("three voters", |status| status.voters.len() == 3).await;
    for node in [&first, &second, &node] {
        node.cluster.stop().await.unwrap();
    }
    drop((first, second));
    for node_id in ["first", "second"] {
        until_file_is_free(&node, &file(node_id)).await;
    }
    drop(node);

    let first = start(early("first")).await;
    let second = start(early("second").seed(first.cluster.address().to_string())).await;
    for (node, name) in [(&first, "admit the node `first`"), (&second, "admit the node `second`")] {
        node.until("it says for whom it waits", |_| log::count(&[name, "waits for `last`;"]) > 0).await;
        assert_eq!(node.cluster.missing_nodes(), ["last"]);
    }
    let _last = last().start().await.unwrap();
    first.until("a leader", |status| status.leader.is_some()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_process_that_was_replaced_names_its_successor() {
    log::record();
    let a = Node::start(settings("a", &[])).await;
    let old = Node::start(settings("twin", &[&a])).await;
    let new = Node::start(settings("twin", &[&a])).await;
    let cause = format!("a newer process at {} has the same `node_id`", new.cluster.address());
    old.until("it has lost its leader", |status| status.leader.is_none()).await;
    let report = health(&old.cache);
    assert!(report.contains(&cause) && !report.contains("has no leader"), "{report}");
    assert_eq!((log::count(&["ERROR", &cause]), log::count(&["twin", "hears of no leader"])), (1, 0));
    assert!(!old.cluster.needs_restart(), "after a restart it would replace the other in turn");
    assert_eq!(new.cluster.failure(), None);

    new.cluster.stop().await.unwrap();
    drop(new);
    old.until("it works again", |_| old.cluster.failure().is_none() && old.cluster.has_lease()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_log_file_from_a_backup_only_needs_to_be_deleted() {
    let folder = tempfile::tempdir().unwrap();
    let (file, backup) = (folder.path().join("log"), folder.path().join("backup"));
    let a = Node::start(settings("a", &[])).await;
    let b = || settings("b", &[&a]).log_file(&file);
    drop(Node::start(b()).await);
    until_file_is_free(&a, &file).await;
    fs::copy(&file, &backup).unwrap();
    // A lease may come before any new entry. An invalidation returns only after `b` has confirmed one.
    let later = Node::start(b()).await;
    later.until_it_answers().await;
    a.cache.invalidate_tag("orders").await.unwrap();
    drop(later);
    until_file_is_free(&a, &file).await;
    fs::copy(&backup, &file).unwrap();

    let restored = b().start().await.unwrap();
    a.until("`b` fails", |_| restored.needs_restart()).await;
    let failure = restored.failure().unwrap();
    assert!(failure.contains("backup") && failure.contains("delete the log file and restart"), "{failure}");
    drop(restored);
    fs::remove_file(&file).unwrap();
    Node::start(b()).await.until_it_answers().await;
}
