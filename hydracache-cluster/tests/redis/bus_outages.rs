//! What `catch_up` and `try_catch_up` cost and report while Redis hangs, is gone or is too slow.

use std::time::Duration;

use futures_util::future::join_all;
use hydracache_runtime::HydraCache;
use test_tools::log::Log;
use test_tools::wait::until;

use crate::bus_losses::invalidate_by_job;
use crate::bus_replica::{Monitor, Valve, bus, patient, store};
use crate::process::run;
use crate::server::Server;
use crate::turn;

async fn impatient_replica(url: &str) -> HydraCache {
    let cache = patient(bus(url)).tier_timeout(Duration::from_millis(100)).build();
    until_caught_up(&cache).await;
    cache
}

async fn until_caught_up(cache: &HydraCache) {
    until("the cache catches up", async || cache.try_catch_up().await.unwrap()).await;
}

async fn request(cache: &HydraCache) {
    cache.catch_up().await.unwrap();
    store(cache, "row").await;
}

#[test]
fn calls_that_wait_together_share_a_flush_and_log_nothing() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    run(async {
        let reader = impatient_replica(&server.url()).await;
        let (log, _collecting) = Log::of_this_thread();
        store(&reader, "row").await;
        server.freeze();
        join_all((0..30).map(|_| request(&reader))).await;
        let reloads = reader.stats().loads - 1;
        assert!((1..=3).contains(&reloads), "{reloads} reloads");
        assert_eq!(log.text(), "");
    });
}

#[test]
fn a_flush_does_not_cover_a_later_call_and_repeated_ones_log_one_warning() {
    let _turn = turn();
    let Some(mut server) = Server::start() else { return };
    run(async {
        let reader = impatient_replica(&server.url()).await;
        let (log, _collecting) = Log::of_this_thread();
        server.kill();
        for _ in 0..30 {
            request(&reader).await;
        }
        assert_eq!(reader.stats().loads, 30);
        assert_eq!(log.count(&["WARN", "keeps flushing", "`try_catch_up`"]), 1, "{}", log.text());
    });
}

#[test]
fn try_catch_up_keeps_the_cache_in_an_outage_and_counts_its_failures() {
    let _turn = turn();
    let Some(mut server) = Server::start() else { return };
    run(async {
        let reader = impatient_replica(&server.url()).await;
        store(&reader, "row").await;
        server.freeze();
        assert!(!reader.try_catch_up().await.unwrap());
        server.kill();
        let monitor = Monitor::of(&reader);
        let before = monitor.metric("hydracache_catch_up_failures_total");
        for _ in 0..20 {
            assert!(!reader.try_catch_up().await.unwrap());
            assert!(reader.contains_key("row").await);
        }
        assert_eq!(monitor.metric("hydracache_catch_up_failures_total"), before + 20);

        server.restart();
        until_caught_up(&reader).await;
        assert!(!reader.contains_key("row").await, "the stream was lost");
    });
}

#[test]
fn a_bus_that_is_always_too_slow_is_reported_until_a_call_succeeds() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let valve = Valve::to(&server);
    run(async {
        let reader = impatient_replica(&valve.proxy.url).await;
        let monitor = Monitor::of(&reader);
        let (log, _collecting) = Log::of_this_thread();
        store(&reader, "row").await;
        valve.close().await;
        invalidate_by_job(&server, "row");
        for _ in 0..12 {
            assert!(!reader.try_catch_up().await.unwrap());
        }
        assert_eq!(log.count(&["WARN", "keeps returning `false`", "`tier_timeout`"]), 1, "{}", log.text());
        monitor.until_health_says(&["Degraded", "too slow", "`tier_timeout`"]).await;

        valve.open();
        until_caught_up(&reader).await;
        assert!(!reader.contains_key("row").await);
        assert!(monitor.health().contains("Serving"), "{}", monitor.health());
    });
}
