//! Servers that are killed, frozen, restarted from an old snapshot, or full.

use std::net::TcpListener;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use hydracache_cluster::RedisBus;
use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::{ErrorKind, HydraCache, PlantedBug, plant};
use test_tools::wait::until;

use crate::process::{NOISE, Process, TIMEOUT, run};
use crate::server::Server;
use crate::{speed, turn};

#[test]
fn a_killed_server_costs_no_call_more_than_its_timeout_and_is_used_again_after_its_restart() {
    let _turn = turn();
    let Some(mut server) = Server::start() else { return };
    let source = Arc::default();
    run(async {
        let [here, there] = [(); 2].map(|()| Process::new(server.tier(), &source));
        here.share("key").await;
        assert_eq!(there.read("key").await, 0);
        server.kill();
        source.store(1, Ordering::SeqCst);
        let error = here.cache.invalidate_tag("numbers").await.unwrap_err();
        assert_eq!(error.kind(), ErrorKind::NotConfirmed);
        here.until(false).await;
        assert_eq!(here.read("key").await, 1, "from the source");
        server.restart();
        here.until(true).await;
        there.until(true).await;
        here.share("key").await;
        let loads = there.loads.load(Ordering::SeqCst);
        there.cache.invalidate_key("nothing").await.unwrap();
        until("the new value arrives", async || there.read("key").await == 1).await;
        assert_eq!(there.loads.load(Ordering::SeqCst), loads, "the value comes from the server");
    });
}

#[test]
fn a_frozen_server_costs_no_call_more_than_its_timeout() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let source = Arc::default();
    run(async {
        let process = Process::new(server.tier(), &source);
        process.share("key").await;
        server.freeze();
        process.until(false).await;
        source.store(1, Ordering::SeqCst);
        let begin = Instant::now();
        process.cache.invalidate_tag("numbers").await.unwrap_err();
        let took = begin.elapsed();
        assert!(took < crate::speed::limit(3 * TIMEOUT + NOISE), "an invalidation took {took:?}");
        assert_eq!(process.read("key").await, 1);
        server.thaw();
        process.until(true).await;
        assert_eq!(process.read("key").await, 1);
    });
}

#[test]
fn values_of_an_old_snapshot_are_not_used() {
    let _turn = turn();
    let Some(mut server) = Server::start() else { return };
    let source = Arc::default();
    run(async {
        let here = Process::new(server.tier(), &source);
        here.share("key").await;
        assert!(server.command(&["SAVE"]).starts_with("+OK"));
        source.store(1, Ordering::SeqCst);
        here.cache.invalidate_tag("numbers").await.unwrap();
        // It might flush after the restart, which would hide what the server has.
        drop(here);
        // The snapshot has the old value together with its old markers.
        server.kill();
        server.restart();
        assert!(server.command(&["DBSIZE"]) != ":0\r\n", "the server has read its snapshot");
        let there = Process::new(server.tier(), &source);
        there.until(true).await;
        assert_eq!(there.read("key").await, 1);
    });
}

#[test]
fn a_full_server_accepts_invalidations() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let source = Arc::default();
    run(async {
        let [here, there] = [(); 2].map(|()| Process::patient(server.tier(), &source));
        here.share("key").await;
        assert_eq!(there.read("key").await, 0);
        server.command(&["CONFIG", "SET", "maxmemory", "1"]);
        source.store(1, Ordering::SeqCst);
        here.cache.invalidate_tag("numbers").await.unwrap();
        until("the new value arrives", async || there.read("key").await == 1).await;
    });
}

/// Returns what a process reads after it has lost its connection, another one has invalidated, and the lease
/// has expired.
async fn read_after_a_lost_report(server: &Server) -> u32 {
    let (source, clock) = (Arc::default(), ManualClock::new());
    let there = Process::new(server.tier(), &source);
    there.share("key").await;
    let cache = HydraCache::local().clock(clock.clone()).tier(server.tier()).build();
    let here = Process { cache, source: Arc::clone(&source), loads: Arc::default() };
    assert_eq!(here.read("key").await, 0);
    source.store(1, Ordering::SeqCst);
    // The server forgets what it had to report.
    server.command(&["CLIENT", "KILL", "TYPE", "normal"]);
    while there.cache.invalidate_tag("numbers").await.is_err() {}
    clock.advance(Duration::from_secs(1));
    here.read("key").await
}

#[test]
fn a_copy_in_memory_is_not_used_after_its_lease() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    assert_eq!(run(read_after_a_lost_report(&server)), 1);
    let planted = plant(PlantedBug::EndlessLease);
    let value = run(read_after_a_lost_report(&server));
    drop(planted);
    assert_eq!(value, 0, "the bug was not detected");
}

/// One attempt to connect takes 8 s. The first one is for the position, which a new cache publishes.
#[test]
fn a_write_on_a_bus_waits_at_most_ten_seconds_for_servers_that_never_answer() {
    let _turn = turn();
    let silent = [(); 4].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
    let hosts = silent.each_ref().map(|one| one.local_addr().unwrap().to_string()).join(",");
    let bus = RedisBus::connect(format!("redis://{hosts}")).unwrap();
    let (cache, began) = (HydraCache::local().invalidation_bus(bus).build(), Instant::now());
    let error = run(async { cache.invalidate_tag("numbers").await }).unwrap_err();
    assert_eq!(error.kind(), ErrorKind::NotConfirmed);
    assert!(began.elapsed() < speed::limit(Duration::from_secs(11)), "{:?}", began.elapsed());
}
