//! What announcements cost in commands and round trips, and what restricted users make of them.

use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::FutureExt as _;
use hydracache_cluster::RedisTier;
use hydracache_runtime::{CacheInvalidation, CommitList, HydraCache, LocalBuilder};
use test_tools::wait::until;

use crate::bus_refusals::{READS, user};
use crate::bus_replica::{Monitor, bus, patient, replica, settle, store};
use crate::process::{PATIENT, Process, run};
use crate::proxy::{Proxy, far_away};
use crate::server::{Server, calls, rejected_calls};
use crate::turn;

fn on_tier(url: &str) -> LocalBuilder {
    HydraCache::local().tier(RedisTier::connect(url)).tier_timeout(PATIENT).near_lease(PATIENT)
}

fn open(cache: &HydraCache, what: CacheInvalidation) -> CommitList {
    let list = CommitList::new();
    list.add(cache, what);
    list
}

async fn write(cache: &HydraCache, id: u32) {
    let list = open(cache, CacheInvalidation::Tag(format!("user:{id}")));
    list.announced().await;
    list.commit().await.unwrap();
    cache.drain(PATIENT).await.unwrap();
}

/// How often a new server runs each command for some work, with and without announcements. Also returns the
/// seconds that have begun, because a renewal or an idle command may fall into each.
fn more_commands<const N: usize>(
    cache: impl Fn(&str) -> LocalBuilder,
    commands: [&str; N],
    work: impl AsyncFn(&HydraCache),
) -> Option<([u64; N], u64)> {
    let began = Instant::now();
    let count = |announces| {
        let server = Server::start()?;
        let cache = cache(&server.url()).announce_writes(announces).build();
        run(async {
            write(&cache, 0).await;
            let before = commands.map(|command| calls(&server, command));
            work(&cache).await;
            Some(std::array::from_fn::<_, N, _>(|at| calls(&server, commands[at]) - before[at]))
        })
    };
    let (with, without) = (count(true)?, count(false)?);
    Some((std::array::from_fn(|at| with[at].saturating_sub(without[at])), began.elapsed().as_secs() + 2))
}

#[test]
fn a_write_costs_three_more_commands_on_a_tier_and_one_more_entry_on_a_bus() {
    let _turn = turn();
    let writes = async |cache: &HydraCache| {
        for id in 1..=100 {
            write(cache, id).await;
        }
    };
    let Some((more, seconds)) = more_commands(on_tier, ["set", "hset", "hdel"], writes) else { return };
    assert!(more.iter().all(|count| count.abs_diff(100) <= seconds), "{more:?} in {seconds} s");
    let ([more], seconds) = more_commands(|url| patient(bus(url)), ["xadd"], writes).unwrap();
    assert!(more.abs_diff(100) <= seconds, "{more} in {seconds} s");
}

#[test]
fn loads_and_hits_cost_no_more_commands() {
    let _turn = turn();
    let reads = async |cache: &HydraCache| {
        for id in (0..100).chain(0..100) {
            store(cache, &format!("user:{id}")).await;
            cache.drain(PATIENT).await.unwrap();
        }
    };
    let commands = ["get", "mget", "set", "eval", "hset", "hdel", "hgetall"];
    let Some((more, seconds)) = more_commands(on_tier, commands, reads) else { return };
    assert!(more.iter().all(|count| *count <= 4 * seconds), "{more:?} in {seconds} s");
}

#[test]
fn an_idle_process_reads_the_open_writes_once_a_second() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let began = Instant::now();
    let _cache = on_tier(&server.url()).build();
    run(until("it has read them three times", async || calls(&server, "hgetall") >= 3));
    assert!(began.elapsed() >= Duration::from_secs(2));
}

#[test]
fn a_write_takes_one_more_round_trip_and_catch_up_none() {
    const ROUND_TRIP: Duration = Duration::from_millis(200);
    /// A busy machine only adds time, so one quick attempt is enough.
    async fn assert_round_trips(most: u32, work: impl AsyncFn()) {
        until(&format!("{most} round trips"), async || {
            let began = Instant::now();
            work().await;
            began.elapsed() < (most + 1) * ROUND_TRIP
        })
        .await;
    }
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let url = format!("redis://127.0.0.1:{}", far_away(server.port, ROUND_TRIP / 2));
    let (on_tier, on_bus) = (on_tier(&url).build(), replica(&url));
    run(async {
        for cache in [&on_tier, &on_bus] {
            assert_round_trips(2, async || {
                let list = open(cache, CacheInvalidation::Tag("user:7".to_owned()));
                list.announced().await;
                list.commit().await.unwrap();
            })
            .await;
        }
        let near = self::on_tier(&server.url()).build();
        let running = open(&near, CacheInvalidation::Tag("user:7".to_owned()));
        running.announced().await;
        assert_round_trips(1, async || on_tier.catch_up().await.unwrap()).await;
    });
}

#[test]
fn the_open_writes_are_read_although_two_round_trips_exceed_the_timeout() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let url = format!("redis://127.0.0.1:{}", far_away(server.port, Duration::from_millis(100)));
    let near = on_tier(&server.url()).build();
    run(async {
        let running = open(&near, CacheInvalidation::Tag("user:7".to_owned()));
        running.announced().await;
        store(&near, "shared").await;
        near.drain(PATIENT).await.unwrap();
        let far = on_tier(&url).tier_timeout(Duration::from_millis(350)).build();
        until("it takes the value", async || far.get::<i32>("shared").await.unwrap().is_some()).await;
    });
}

#[test]
fn only_the_first_write_waits_for_a_server_that_hangs() {
    let _turn = turn();
    for cache in [on_tier, |url: &str| patient(bus(url))] {
        let Some(server) = Server::start() else { return };
        let cache = cache(&server.url()).tier_timeout(Duration::from_millis(500)).build();
        run(async {
            until("it is connected", async || cache.invalidate_tag("first").await.is_ok()).await;
            server.freeze();
            let lists = [1, 2].map(|id| CacheInvalidation::Tag(format!("user:{id}")));
            let [first, second] = lists.map(|what| || open(&cache, what));
            first().announced().await;
            assert_eq!(second().announced().now_or_never(), Some(()));
            server.thaw();
        });
    }
}

#[test]
fn a_user_who_may_only_read_repairs_its_own_memory_and_queues_nothing() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let (reader, proxy) = (replica(&user(&server, READS)), Proxy::to(&server.url()));
    let writer = patient(bus(&proxy.url)).abandoned_write_timeout(Duration::ZERO).build();
    let monitor = Monitor::of(&reader);
    run(async {
        settle(&writer, &reader).await;
        store(&reader, "user:7").await;
        let list = open(&writer, CacheInvalidation::Key("user:7".to_owned()));
        list.announced().await;
        proxy.set_target(None);
        monitor.until_health_says(&["fell silent", "`user:7`"]).await;
        assert!(!reader.contains_key("user:7").await);
        assert_eq!(monitor.metric("hydracache_repaired_writes_total"), 1);
        reader.drain(PATIENT).await.unwrap();
    });
}

#[test]
fn a_user_without_hashes_still_writes_and_shares() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let (url, source) = (user(&server, "+@all -@hash"), Arc::default());
    let [here, there] = [(); 2].map(|()| Process::patient(RedisTier::connect(&url), &source));
    run(async {
        crate::topology::assert_shared(&here, &there).await;
        for id in 0..20 {
            write(&here.cache, id).await;
        }
        there.cache.catch_up().await.unwrap();
    });
    let status = here.status();
    std::assert_matches!(&status.limitations[..], [only] if only.contains("`HSET`, `HDEL` and `HGETALL`"));
    assert_eq!(status.last_error, None);
    assert!(rejected_calls(&server, "hset") <= 1, "each attempt is a denial in the log of the server");
}
