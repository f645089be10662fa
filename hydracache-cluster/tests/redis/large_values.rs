//! Values that take longer to fetch than `tier_timeout`, and timeouts with other causes.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use hydracache_cluster::RedisTier;
use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::{HydraCache, Runtime};

use crate::process::{Process, run, until};
use crate::proxy::Proxy;
use crate::server::{Server, calls};
use crate::turn;

const TIMEOUT: Duration = Duration::from_millis(500);
const LEASE: Duration = Duration::from_secs(600);

/// A new replica behind a proxy. The server already has the value of `key`.
struct Replica {
    process: Process,
    former: Process,
    proxy: Proxy,
    clock: ManualClock,
    runtime: Runtime,
}

impl Replica {
    async fn start(server: &Server) -> Self {
        let former = Process::patient(server.tier(), &Arc::default());
        former.share("key").await;
        let proxy = Proxy::to(&server.url());
        let clock = ManualClock::new();
        let cache = HydraCache::local().clock(clock.clone()).tier(RedisTier::connect(&proxy.url));
        let cache = cache.tier_timeout(TIMEOUT).near_lease(LEASE).build();
        let runtime = Runtime::builder().cache(cache.clone()).build().unwrap();
        let process = Process { cache, source: Arc::clone(&former.source), loads: Arc::default() };
        let replica = Self { process, former, proxy, clock, runtime };
        replica.until_it_is_answered().await;
        replica
    }

    async fn until_it_is_answered(&self) {
        until(async || self.process.cache.invalidate_tag("other").await.is_ok()).await;
    }

    /// Reads the key after each copy without a lease has ended.
    async fn read_later(&self) -> u32 {
        self.clock.advance(LEASE);
        self.process.read("key").await
    }

    fn loads(&self) -> u64 {
        self.process.loads.load(Ordering::SeqCst).into()
    }

    fn is_reported(&self) -> bool {
        self.runtime.problems().iter().any(|problem| problem.contains("Raise `tier_timeout`"))
    }
}

#[test]
fn a_value_that_is_too_slow_to_fetch_loads_three_times_and_is_reported() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    run(async {
        let replica = Replica::start(&server).await;
        // The connection is busy with the value until something is pushed to this list.
        replica
            .proxy
            .replace(|name| (name == "GET").then(|| ["BLPOP", "arrived", "0"].map(String::from).into()));
        let failures_before = replica.process.status().failures;
        for _ in 0..8 {
            assert_eq!(replica.read_later().await, 0);
            server.command(&["RPUSH", "arrived", "1"]);
            replica.until_it_is_answered().await;
            server.command(&["DEL", "arrived"]);
        }
        assert_eq!(calls(&server, "blpop"), 2);
        // On a busy machine other calls can time out too, and each of those may cost a load.
        let other_failures = replica.process.status().failures - failures_before - 2;
        assert!(replica.loads() <= 3 + other_failures, "{} loads", replica.loads());
        assert!(replica.is_reported(), "{:?}", replica.runtime.problems());

        replica.proxy.replace(|_| None);
        replica.former.source.store(1, Ordering::SeqCst);
        replica.former.cache.invalidate_tag("numbers").await.unwrap();
        replica.process.cache.catch_up().await.unwrap();
        assert_eq!(replica.process.read("key").await, 1, "the copy hears of invalidations");
        // The next value is shared again.
        replica.process.share("key").await;
    });
}

#[test]
fn a_pause_of_the_server_costs_no_load_afterwards_and_is_not_reported() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    run(async {
        let replica = Replica::start(&server).await;
        replica.proxy.hold(true);
        for _ in 0..2 {
            replica.read_later().await;
        }
        replica.proxy.hold(false);
        replica.until_it_is_answered().await;
        until(async || {
            replica.read_later().await;
            replica.process.status().hits == 1
        })
        .await;
        assert_eq!((replica.process.status().misses, replica.is_reported()), (0, false));
    });
}
