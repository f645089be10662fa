//! Nodes that keep crashing, that lose their disk, and that come and go in large numbers.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use futures_util::future::join_all;
use hydracache_cluster::Error;
use hydracache_cluster::raft::{LogWrite, MemberId, SavedLog};
use hydracache_cluster::storage::{InMemoryLogStore, LogStore};
use test_fixtures::nodes::{Node, TIMEOUT, settings, three};

use crate::background::health;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_keeps_crashing_is_reported_and_does_not_stop_the_others() {
    let [a, b, c] = three().await;
    let healthy = BTreeSet::from([&a, &c].map(|node| node.cluster.status().member));
    drop(b);

    // It crashes as soon as it votes.
    let b = settings("b", &[&a, &c]).start().await.unwrap();
    a.until("`b` votes again", |status| status.voters.contains(&b.status().member)).await;
    let voters = a.cluster.status().voters;
    drop(b);
    assert!(voters.is_superset(&healthy), "`b` must not be one of two voters: {voters:?}");

    // It crashes before it has the log.
    let b = settings("b", &[&a, &c]).start().await.unwrap();
    a.until("the new `b` replaces the old one", |status| status.voters.len() < 3).await;
    drop(b);
    c.cache.invalidate_tag("orders").fire();
    c.cache.drain(TIMEOUT).await.unwrap();
    a.until("`b` is missed", |_| health(&a.cache).contains("the node `b` of orders does not answer")).await;

    let _b = settings("b", &[&a, &c]).start().await.unwrap();
    a.until("`b` is back", |status| status.missing.is_empty() && status.voters.len() == 3).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_stops_right_after_its_start_does_not_count_as_crashed() {
    let a = Node::start(settings("a", &[])).await;
    let job = Node::start(settings("job", &[&a])).await;
    job.cluster.decommission().await.unwrap();
    drop(job);
    // The leader keeps a crashed member for a minute.
    let begin = Instant::now();
    a.until("it is removed", |status| status.learners.is_empty()).await;
    assert!(begin.elapsed() < TIMEOUT / 2);
}

/// A log that can no longer be written after `is_broken` is set.
#[derive(Debug)]
struct Disk {
    log: InMemoryLogStore,
    is_broken: Arc<AtomicBool>,
    fault: fn() -> Error,
}

impl LogStore for Disk {
    fn member(&self) -> MemberId {
        self.log.member()
    }

    fn read(&self) -> Result<SavedLog, Error> {
        self.log.read()
    }

    fn write(&mut self, write: &LogWrite) -> Result<(), Error> {
        if self.is_broken.load(Ordering::SeqCst) { Err((self.fault)()) } else { self.log.write(write) }
    }
}

async fn replace_failed_voter(fault: fn() -> Error, reason: &str) {
    let is_broken = Arc::new(AtomicBool::new(false));
    let disk = Disk { log: InMemoryLogStore::new(), is_broken: Arc::clone(&is_broken), fault };
    let a = Node::start(settings("a", &[])).await;
    let (b, c) =
        tokio::join!(Node::start(settings("b", &[&a]).log_store(disk)), Node::start(settings("c", &[&a])));
    a.until("three voters", |status| status.voters.len() == 3).await;
    let spare = Node::start(settings("d", &[&a])).await;

    is_broken.store(true, Ordering::SeqCst);
    a.cache.invalidate_tag("orders").fire();
    b.until("it has failed", |status| status.failure.as_ref().is_some_and(|text| text.contains(reason)))
        .await;
    assert!(b.cluster.needs_restart());
    let healthy = BTreeSet::from([&a, &c, &spare].map(|node| node.cluster.status().member));
    a.until("the fourth node votes", |status| status.voters == healthy && status.spare_voters == 1).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_voter_that_has_failed_loses_its_vote_while_its_process_runs() {
    tokio::join!(
        replace_failed_voter(|| Error::storage("the disk is full"), "the disk is full"),
        replace_failed_voter(|| panic!("a bug in the store"), "panicked"),
    );
}

/// Starts clients, some at a time, and then new members.
async fn join_after_clients(starts: usize, at_once: usize, name_length: usize) {
    let member = Node::start(settings("member", &[])).await;
    for first in (0..starts).step_by(at_once) {
        let start = |number| settings(&format!("{number:0name_length$}"), &[&member]).client().start();
        for client in join_all((first..first + at_once).map(start)).await {
            let client = client.unwrap();
            member.until("a client finds the cluster", |_| client.status().is_running).await;
        }
    }
    // They have the lowest names and are enough to found a second cluster, if they do not find the first.
    let new = ["a", "b"].map(|node_id| Node::start(settings(node_id, &[&member]).founders(2)));
    for node in join_all(new).await {
        node.until("three voters", |status| status.voters.len() == 3 && status.rival.is_none()).await;
        node.until_it_answers().await;
    }
    assert!(!member.cluster.needs_restart());
}

/// With these names, eleven nodes fill the 64 KiB of chitchat.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_join_after_many_starts() {
    join_after_clients(15, 5, 6_000).await;
}

/// Their names are as long as those of pods.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "only in the soak"]
async fn nodes_join_after_a_thousand_clients() {
    join_after_clients(1_000, 10, 30).await;
}
