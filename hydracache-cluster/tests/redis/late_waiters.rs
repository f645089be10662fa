//! Calls that join a slow load while their process cannot reach the server.

use std::convert::Infallible;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering::SeqCst};
use std::time::Duration;

use futures_util::future::join_all;
use futures_util::poll;
use hydracache_cluster::RedisTier;
use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::{CacheOptions, HydraCache, RefreshOptions};
use test_tools::wait::until;
use tokio::sync::Semaphore;

use crate::process::{PATIENT, TIMEOUT, patient_cache, run};
use crate::proxy::Proxy;
use crate::server::Server;
use crate::turn;

const LATE_CALLS: usize = 20;
const LOAD_TIME: Duration = Duration::from_secs(20);

/// A process behind a proxy, with a source that answers only when the test allows it.
struct Reader {
    cache: HydraCache,
    clock: ManualClock,
    proxy: Proxy,
    options: RefreshOptions,
    source: Arc<Source>,
}

struct Source {
    version: AtomicU32,
    loads: AtomicU32,
    answers: Semaphore,
}

impl Reader {
    async fn connect(server: &Server, options: RefreshOptions) -> Self {
        let proxy = Proxy::to(&server.url());
        let clock = ManualClock::new();
        let tier = RedisTier::connect(proxy.url.as_str());
        let cache = HydraCache::local().clock(clock.clone()).tier(tier).tier_timeout(TIMEOUT).build();
        until("it is connected", async || cache.try_catch_up().await.unwrap()).await;
        let source = Source { version: 0.into(), loads: 0.into(), answers: Semaphore::new(0) };
        Self { cache, clock, proxy, options, source: Arc::new(source) }
    }

    /// `None` at the load timeout.
    async fn read(&self) -> Option<u32> {
        let source = Arc::clone(&self.source);
        let load = move || async move {
            let version = source.version.load(SeqCst);
            source.loads.fetch_add(1, SeqCst);
            source.answers.acquire().await.map(|answer| (answer.forget(), version).1)
        };
        let tagged = CacheOptions::new().tag("numbers");
        self.cache.get_or_load_with_refresh("key", tagged, self.options, load).await.ok()
    }

    fn loads(&self) -> u32 {
        self.source.loads.load(SeqCst)
    }
}

/// Each late call would exceed a timeout of 25 s if its waits for both loads were added up.
#[test]
fn late_calls_share_one_more_load_if_the_server_cannot_check_the_first() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let limit = Duration::from_secs(25);
    let usual = RefreshOptions::new;
    let closes: fn(&Proxy) = |proxy| proxy.set_target(None);
    let hangs: fn(&Proxy) = |proxy| proxy.hold(true);
    for (name, fault, options) in [
        ("closed", closes, usual()),
        ("hanging", hangs, usual()),
        ("wait_timeout", closes, usual().wait_timeout(limit)),
        ("load_timeout", closes, usual().load_timeout(limit)),
    ] {
        server.command(&["FLUSHALL"]);
        run(async {
            let reader = Reader::connect(&server, options).await;
            let mut first = pin!(reader.read());
            until("the load runs", async || poll!(&mut first).is_pending() && reader.loads() == 1).await;
            fault(&reader.proxy);
            reader.source.version.store(1, SeqCst);
            patient_cache(server.tier()).invalidate_tag("numbers").await.unwrap();

            let before_arrival = Duration::from_secs(2);
            reader.clock.advance(before_arrival);
            let mut late = pin!(join_all((0..LATE_CALLS).map(|_| reader.read())));
            assert!(poll!(&mut late).is_pending());
            reader.clock.advance(LOAD_TIME.saturating_sub(before_arrival));
            reader.source.answers.add_permits(1);
            assert_eq!(first.await, Some(0), "{name}");

            let loads_again = async || {
                let answers = poll!(&mut late);
                assert!(answers.is_pending(), "{name}: {answers:?}");
                reader.loads() > 1
            };
            until("the late calls load", loads_again).await;
            reader.clock.advance(LOAD_TIME);
            assert!(poll!(&mut late).is_pending());
            reader.source.answers.add_permits(LATE_CALLS);
            assert_eq!(late.await, [Some(1); LATE_CALLS], "{name}");
            assert_eq!(reader.loads(), 2, "{name}");
        });
    }
}

/// Usually a call loads by itself after two loads have returned nothing for it.
#[test]
fn late_calls_share_one_more_load_after_an_unchecked_hedge_too() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    run(async {
        let reader = Reader::connect(&server, RefreshOptions::new()).await;
        // A load gets a hedge only after a faster one has succeeded.
        let clock = reader.clock.clone();
        let fast = move || async move {
            clock.advance(Duration::from_millis(10));
            Ok::<_, Infallible>(0_u32)
        };
        reader.cache.get_or_load("fast", CacheOptions::new(), fast).await.unwrap();

        let mut first = pin!(reader.read());
        until("the load runs", async || poll!(&mut first).is_pending() && reader.loads() == 1).await;
        reader.proxy.set_target(None);
        reader.clock.advance(Duration::from_secs(2));
        let mut hedge = pin!(reader.read());
        until("the hedge runs", async || poll!(&mut hedge).is_pending() && reader.loads() == 2).await;
        reader.source.version.store(1, SeqCst);
        reader.clock.advance(Duration::from_secs(2));
        let mut late = pin!(join_all((0..LATE_CALLS).map(|_| reader.read())));
        assert!(poll!(&mut late).is_pending());

        reader.source.answers.add_permits(1);
        assert_eq!(first.await, Some(0));
        let have_rejoined =
            async || poll!(&mut late).is_pending() && reader.cache.stats().rejoins >= LATE_CALLS as u64;
        until("the late calls have refused the result", have_rejoined).await;
        reader.source.answers.add_permits(1);
        assert_eq!(hedge.await, Some(0));
        until("the late calls load", async || poll!(&mut late).is_pending() && reader.loads() > 2).await;
        reader.source.answers.add_permits(LATE_CALLS);
        assert_eq!(late.await, [Some(1); LATE_CALLS]);
        assert_eq!(reader.loads(), 3);
    });
}

#[test]
fn late_calls_share_the_timeout_of_a_source_that_is_down_too() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    run(async {
        let reader = Reader::connect(&server, RefreshOptions::new().load_timeout(PATIENT)).await;
        let mut first = pin!(reader.read());
        until("the load runs", async || poll!(&mut first).is_pending() && reader.loads() == 1).await;
        reader.proxy.set_target(None);
        reader.clock.advance(PATIENT / 2);
        let mut late = pin!(join_all((0..LATE_CALLS).map(|_| reader.read())));
        assert!(poll!(&mut late).is_pending());
        reader.clock.advance(PATIENT / 2);
        assert_eq!(first.await, None);
        assert_eq!(late.await, [None; LATE_CALLS]);
        assert_eq!(reader.loads(), 1);
    });
}
