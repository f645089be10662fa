//! Servers that must be found first: behind Sentinel and in a cluster.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use hydracache_cluster::{RedisBus, RedisTier};
use hydracache_runtime::HydraCache;
use test_tools::wait::until;

use crate::cluster::Cluster;
use crate::process::{NOISE, Process, run};
use crate::server::{Server, on_both_servers, unique};
use crate::turn;

/// The default of `near_lease`.
const LEASE: Duration = Duration::from_secs(1);

/// Invalidates the number in one process, and checks that another one sees the new one in time.
pub(crate) async fn change(here: &Process, there: &Process, to: u32) {
    here.source.store(to, Ordering::SeqCst);
    while here.cache.invalidate_tag("numbers").await.is_err() {}
    // The start of a read counts, because this thread may pause after it.
    let (begin, mut asked_after) = (Instant::now(), std::time::Duration::ZERO);
    while there.read("key").await != to {
        assert!(asked_after < LEASE + NOISE, "an old value was returned after the lease");
        asked_after = begin.elapsed();
    }
    assert_eq!(here.read("key").await, to);
}

/// Checks that one process finds in the tier what the other has loaded.
pub(crate) async fn assert_shared(here: &Process, there: &Process) {
    let mut key = "shared".to_owned();
    loop {
        let failures = there.status().failures;
        there.until(true).await;
        here.share(&key).await;
        let loads = there.loads.load(Ordering::SeqCst);
        there.read(&key).await;
        if there.loads.load(Ordering::SeqCst) == loads {
            return;
        }
        // On a busy machine the server can miss the timeout, and then a load is right.
        assert!(there.status().failures > failures, "the server has answered, but without the value");
        // `there` has the last key in its own memory now.
        key = unique();
    }
}

#[test]
fn a_cluster_is_found_through_any_of_its_nodes_and_a_moved_prefix_is_followed() {
    let _turn = turn();
    let Some(cluster) = Cluster::start() else { return };
    run(async {
        // With several prefixes, the values are on several nodes.
        for round in 0..4 {
            let (prefix, source) = (unique(), Arc::new(AtomicU32::new(0)));
            let [here, there] = [round % 3, (round + 1) % 3].map(|node| {
                let tier = RedisTier::connect(cluster.nodes[node].url()).prefix(&prefix);
                Process::new(tier, &source)
            });
            assert_shared(&here, &there).await;
            change(&here, &there, 1).await;
            cluster.migrate(&prefix).finish();
            change(&there, &here, 2).await;
            assert_shared(&here, &there).await;
        }
        let bus = |node: usize| RedisBus::connect(cluster.nodes[node].url()).unwrap();
        invalidations_arrive(bus(0), bus(1)).await;
    });
}

pub(crate) async fn invalidations_arrive(from: RedisBus, to: RedisBus) {
    let [from, to] = [from, to].map(|bus| HydraCache::local().invalidation_bus(bus).build());
    to.put("key", 1, hydracache_runtime::CacheOptions::new()).await.unwrap();
    while from.invalidate_key("key").await.is_err() {}
    until("the invalidation arrives", async || !to.contains_key("key").await).await;
}

#[test]
fn a_new_primary_is_found_through_sentinel() {
    let _turn = turn();
    let Some(mut primary) = Server::start() else { return };
    let to = primary.port.to_string();
    let replica =
        Server::with(tempfile::tempdir().unwrap(), &["--replicaof", &format!("127.0.0.1 {to}")]).unwrap();
    replica.until(&["INFO", "replication"], "master_link_status:up");
    let folder = tempfile::tempdir().unwrap();
    let settings = format!(
        "sentinel monitor main 127.0.0.1 {to} 1\nsentinel down-after-milliseconds main 500\nsentinel failover-timeout main 5000\n"
    );
    std::fs::write(folder.path().join("sentinel.conf"), settings).unwrap();
    let sentinel = Server::with(folder, &["sentinel.conf", "--sentinel"]).unwrap();
    sentinel.until(&["SENTINEL", "REPLICAS", "main"], &replica.port.to_string());

    // The first address has no Sentinel.
    let url = format!("redis-sentinel://127.0.0.1:1,127.0.0.1:{}#main", sentinel.port);
    let source = Arc::new(AtomicU32::new(0));
    run(async {
        let [here, there] = [(); 2].map(|()| Process::new(RedisTier::connect(&url), &source));
        assert_shared(&here, &there).await;
        change(&here, &there, 1).await;
        primary.kill();
        change(&here, &there, 2).await;
        assert_shared(&here, &there).await;
        let bus = || RedisBus::connect(&url).unwrap();
        invalidations_arrive(bus(), bus()).await;
    });
    replica.until(&["INFO", "replication"], "role:master");

    let url = format!("redis-sentinel://127.0.0.1:{}#other", sentinel.port);
    assert!(problem(RedisTier::connect(url)).contains("does not watch `other`"));
}

/// Sentinel lets the former primary run for ten more seconds. Without the setting, its clients stay there.
#[test]
fn with_min_replicas_to_write_a_planned_failover_leaves_no_old_value() {
    let _turn = turn();
    let Some(primary) = Server::start() else { return };
    let replicas = [primary.replica(), primary.replica()];
    replicas[1].set("replica-priority", "0");
    for server in replicas.iter().chain([&primary]) {
        server.set("min-replicas-to-write", "1");
    }
    let sentinel = Server::sentinel(primary.port);
    let (url, source) = (format!("redis-sentinel://127.0.0.1:{}#main", sentinel.port), Arc::default());
    let process = || Process::patient(RedisTier::connect(&url), &source);
    let running = process();
    run(running.share("key"));
    sentinel.until(&["SENTINEL", "FAILOVER", "main"], "+OK");
    sentinel.until(&["SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main"], &replicas[0].port.to_string());
    run(change(&process(), &running, 1));
}

#[test]
fn a_replica_is_refused() {
    let _turn = turn();
    let Some(primary) = Server::start() else { return };
    let of = format!("127.0.0.1 {}", primary.port);
    let replica = Server::with(tempfile::tempdir().unwrap(), &["--replicaof", &of]).unwrap();
    replica.until(&["INFO", "replication"], "master_link_status:up");
    assert!(problem(replica.tier()).to_lowercase().contains("replica"));
    // Together with its primary it does no harm.
    let source = Arc::default();
    run(async {
        let both = format!("{},127.0.0.1:{}", replica.url(), primary.port);
        let [here, there] = [both, primary.url()].map(|url| Process::new(RedisTier::connect(url), &source));
        assert_shared(&here, &there).await;
    });
}

/// What a cache says about a server that it cannot use.
pub(crate) fn problem(tier: RedisTier) -> String {
    run(async {
        let process = Process::patient(tier, &Arc::default());
        process.until(false).await;
        process.cache.tier_status().unwrap().last_error.unwrap()
    })
}

#[test]
fn the_tier_and_the_bus_work_while_their_slot_moves() {
    on_both_servers(|| {
        let Some(cluster) = Cluster::start() else { return };
        let source = Arc::default();
        let process = || Process::patient(cluster.nodes[0].tier(), &source);
        let bus = || RedisBus::connect(cluster.nodes[0].url()).unwrap().stream("{hydracache}:bus");
        run(async {
            let here = process();
            here.share("key").await;
            let migration = cluster.migrate("hydracache");
            let there = process();
            for version in 1..=2 {
                assert!(migration.step(2));
                here.share(&format!("new:{version}")).await;
                let loads = there.loads.load(Ordering::SeqCst);
                there.read(&format!("new:{version}")).await;
                assert_eq!(there.loads.load(Ordering::SeqCst), loads, "the value comes from a server");
                there.read("key").await;
                change(&here, &there, version).await;
            }
            invalidations_arrive(bus(), bus()).await;
            for status in [here.status(), there.status()] {
                assert!(status.failures == 0 && status.limitations[0].contains("is moving"), "{status:?}");
            }
            migration.finish();
            until("the move is noticed", async || there.status().limitations.is_empty()).await;
            change(&here, &there, 3).await;
        });
    });
}

#[test]
fn processes_from_before_and_after_the_first_replica_share_their_values() {
    on_both_servers(|| {
        let Some(primary) = Server::start() else { return };
        let source = Arc::default();
        run(async {
            let before = Process::patient(primary.tier(), &source);
            before.share("key").await;
            let id = primary.info("master_replid");
            let _replica = primary.replica();
            assert_ne!(primary.info("master_replid"), id);
            let (after, begin) = (Process::patient(primary.tier(), &source), Instant::now());
            while after.status().hits == 0 {
                assert!(begin.elapsed() < crate::speed::limit(10 * LEASE), "they do not share values");
                let key = unique();
                before.share(&key).await;
                after.read(&key).await;
            }
            assert_eq!(before.status().failures, 0);
        });
    });
}
