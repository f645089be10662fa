//! Slow loads and background refreshes run in one process for all.

use std::convert::Infallible;
use std::future::{pending, ready};
use std::process::Command;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use hydracache_cluster::RedisTier;
use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::{CacheOptions, HydraCache, LocalBuilder, RefreshOptions};
use tokio::sync::Semaphore;

use crate::process::{PATIENT, run, until};
use crate::server::Server;
use crate::turn;

/// The variable with the URL of a server. It marks a process that a test has started.
const URL: &str = "HYDRACACHE_HANGING_LOADER";

fn on(url: &str) -> LocalBuilder {
    HydraCache::local().tier(RedisTier::connect(url)).tier_timeout(PATIENT)
}

fn loads(caches: &[HydraCache]) -> u64 {
    caches.iter().map(|cache| cache.stats().loads).sum()
}

fn stores(caches: &[HydraCache]) -> u64 {
    caches.iter().map(|cache| cache.tier_status().unwrap().stores).sum()
}

async fn hang(cache: HydraCache) {
    cache.get_or_load("key", CacheOptions::new(), pending::<Result<u32, Infallible>>).await.unwrap();
}

fn has_lock(server: &Server) -> bool {
    server.command(&["KEYS", "*:v:*"]).starts_with("*1")
}

#[test]
fn a_load_that_takes_longer_than_its_lock_lives_runs_once_and_is_stored() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let caches = [(); 5].map(|()| on(&server.url()).build());
    let read = async |cache: &HydraCache| {
        let load = || async {
            tokio::time::sleep(Duration::from_millis(10_500)).await;
            Ok::<_, Infallible>(())
        };
        cache.get_or_load("report", CacheOptions::new(), load).await.unwrap();
    };
    run(async {
        let others = async {
            until(async || has_lock(&server)).await;
            join_all(caches[1..4].iter().map(read)).await
        };
        tokio::join!(read(&caches[0]), others);
        read(&caches[4]).await;
    });
    assert_eq!(loads(&caches), 1);
}

#[test]
fn a_killed_loader_costs_about_a_second() {
    if let Ok(url) = std::env::var(URL) {
        return run(hang(on(&url).build()));
    }
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let mut loader = Command::new(std::env::current_exe().unwrap());
    loader.args(["--exact", "slow_loads::a_killed_loader_costs_about_a_second"]);
    let mut loader = loader.env(URL, server.url()).spawn().unwrap();
    let cache = on(&server.url()).build();
    run(until(async || has_lock(&server)));
    loader.kill().unwrap();
    loader.wait().unwrap();
    let killed = Instant::now();
    run(async {
        cache.get_or_insert_with("key", CacheOptions::new(), || ready(1_u32)).await.unwrap();
        // Well below the life of the load lock.
        assert!(killed.elapsed() < crate::speed::limit(Duration::from_secs(4)), "{:?}", killed.elapsed());
        until(async || cache.tier_status().unwrap().stores == 1).await;
    });
}

#[test]
fn a_load_that_hangs_is_waited_for_until_the_wait_timeout_and_then_replaced() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let caches = [(); 3].map(|()| on(&server.url()).build());
    run(async {
        tokio::spawn(hang(caches[0].clone()));
        until(async || has_lock(&server)).await;
        let (timeout, begin) = (Duration::from_millis(1_500), Instant::now());
        let (options, load) =
            (RefreshOptions::new().wait_timeout(timeout), || ready(Ok::<_, Infallible>(7_u32)));
        caches[1].get_or_load_with_refresh("key", CacheOptions::new(), options, load).await.unwrap();
        assert!(begin.elapsed() >= timeout, "{:?}", begin.elapsed());
        until(async || stores(&caches) == 1).await;
        assert_eq!(caches[2].get::<u32>("key").await.unwrap(), Some(7));
    });
}

/// A load that takes 20 ms.
async fn quick_load(cache: &HydraCache, key: &str, options: RefreshOptions) {
    let load = || async {
        tokio::time::sleep(Duration::from_millis(20)).await;
        Ok::<_, Infallible>(7_u32)
    };
    assert_eq!(cache.get_or_load_with_refresh(key, CacheOptions::new(), options, load).await.unwrap(), 7);
}

/// Lets the first cache lock a key and hang. Returns how long the second then needs for that key.
async fn beside_hung_load(caches: &[HydraCache; 2], key: &str, options: RefreshOptions) -> Duration {
    let hung = caches[0].clone();
    let hung_key = key.to_owned();
    let before = hung.stats().loads;
    tokio::spawn(async move {
        hung.get_or_load(&hung_key, CacheOptions::new(), pending::<Result<u32, Infallible>>).await.unwrap()
    });
    until(async || caches[0].stats().loads > before).await;
    let began = Instant::now();
    quick_load(&caches[1], key, options).await;
    began.elapsed()
}

#[test]
fn a_load_that_hangs_in_another_process_is_passed_when_it_is_overdue() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let caches = [(); 2].map(|()| on(&server.url()).build());
    run(async {
        // The first call connects. It does not load, so it does not add to the usual time.
        assert_eq!(caches[1].get::<u32>("usual").await.unwrap(), None);
        quick_load(&caches[1], "usual", RefreshOptions::new()).await;
        // If these waits counted as the usual time, the last ones would take several seconds.
        for key in ["a", "b", "c", "d", "e", "f"] {
            let took = beside_hung_load(&caches, key, RefreshOptions::new()).await;
            assert!(took >= Duration::from_secs(1), "{key}: {took:?}");
            assert!(took < crate::speed::limit(Duration::from_secs(3)), "{key}: {took:?}");
            assert!(took < Duration::from_secs(25), "{key} has waited for its `wait_timeout`");
        }
        let timeout = Duration::from_secs(2);
        let took = beside_hung_load(&caches, "patient", RefreshOptions::new().wait_timeout(timeout)).await;
        assert!(took >= timeout, "an explicit timeout is kept: {took:?}");
    });
}

#[test]
fn one_of_four_replicas_runs_a_refresh() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let (clock, hour) = (ManualClock::new(), Duration::from_secs(3600));
    // The lease must outlast the jumps of the clock.
    let caches = [(); 4].map(|()| on(&server.url()).clock(clock.clone()).near_lease(100 * hour).build());
    let gate = Arc::new(Semaphore::new(1));
    let read = async |cache: &HydraCache, round: u64| {
        let gate = Arc::clone(&gate);
        let load = move || async move { gate.acquire().await.map(|turn| (turn.forget(), round).1) };
        let (options, ahead) =
            (CacheOptions::new().ttl(4 * hour), RefreshOptions::new().refresh_ahead(2 * hour));
        cache.get_or_load_with_refresh("key", options, ahead, load).await.unwrap()
    };
    run(async {
        for round in 1..=3 {
            for cache in &caches {
                assert_eq!(read(cache, round).await, 1.max(round - 1), "no caller waits for a refresh");
            }
            // All four refreshes are running, and one load may return.
            gate.add_permits((round > 1).into());
            for cache in &caches {
                until(async || cache.peek("key").unwrap() == Some(round)).await;
            }
            assert_eq!(loads(&caches), round);
            // The server misses the jump of the clock. A cache that does not know its own record yet would
            // take that record for a newer one.
            for cache in &caches {
                cache.drain(PATIENT).await.unwrap();
            }
            clock.advance(3 * hour);
        }
    });
}

#[test]
fn a_value_lives_on_the_server_as_long_as_the_cache_allows() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let day = Duration::from_secs(24 * 3600);
    let days_left = |pattern: &str| {
        let script = "return math.ceil(redis.call('TTL', redis.call('KEYS', ARGV[1])[1]) / 86400)";
        server.command(&["EVAL", script, "0", pattern])
    };
    for (cache, value, marker) in [
        (on(&server.url()), ":1\r\n", ":2\r\n"),
        (on(&server.url()).tier_max_ttl(30 * day), ":7\r\n", ":60\r\n"),
    ] {
        server.command(&["FLUSHALL"]);
        let cache = cache.build();
        run(async {
            cache.get_or_insert_with("key", CacheOptions::new().ttl(7 * day), || ready(1)).await.unwrap();
            cache.drain(PATIENT).await.unwrap();
        });
        assert_eq!([days_left("*:v:*"), days_left("*:k:*")], [value, marker]);
    }
}
