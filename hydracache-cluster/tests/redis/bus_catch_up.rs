//! `catch_up` on a `RedisBus`.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use futures_util::future::join_all;
use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::{CacheInvalidationBus, CacheInvalidationReceive, HydraCache};
use test_tools::wait::until;

use crate::bus_losses::{invalidate_by_job, replace_stream};
use crate::bus_replica::{STREAM, Valve, bus, last_number, patient, replica, settle, store};
use crate::failover::promote;
use crate::process::run;
use crate::proxy::Proxy;
use crate::server::{Server, calls, on_both_servers};
use crate::turn;

#[test]
fn it_waits_for_a_late_subscription_and_does_not_flush() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        let valve = Valve::to(&server);
        let [writer, reader] = [&server.url(), &valve.proxy.url].map(|url| replica(url));
        run(async {
            reader.catch_up().await.unwrap();
            for earlier_messages in [0, 2, 30, 30, 0] {
                store(&reader, "row").await;
                valve.close().await;
                for _ in 0..earlier_messages {
                    writer.invalidate_key("other").await.unwrap();
                }
                writer.invalidate_key("row").await.unwrap();
                let caller = reader.clone();
                let call = tokio::task::spawn_blocking(move || caller.catch_up_blocking());
                for _ in 0..3 {
                    valve.until_next_read().await;
                }
                assert!(!call.is_finished() && reader.contains_key("row").await);
                valve.open();
                call.await.unwrap().unwrap();
                assert_eq!((reader.contains_key("row").await, reader.stats().flushes), (false, 0));
            }
        });
    });
}

#[test]
fn a_call_does_not_use_a_request_from_before_it_began() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let far = crate::proxy::far_away(server.port, Duration::from_millis(2));
    let [writer, reader] = [server.url(), format!("redis://127.0.0.1:{far}")].map(|url| replica(&url));
    run(async {
        for _ in 0..100 {
            store(&reader, "row").await;
            let later = async {
                writer.invalidate_key("row").await.unwrap();
                reader.catch_up().await.unwrap();
                assert!(!reader.contains_key("row").await);
            };
            tokio::join!(reader.catch_up(), later).0.unwrap();
        }
        assert_eq!(reader.stats().flushes, 0);
    });
}

#[test]
fn calls_share_requests_write_nothing_and_open_no_connection() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let proxy = Proxy::to(&server.url());
    // While its clock stands still, the cache does not publish its position again.
    let reader = patient(bus(&proxy.url)).clock(ManualClock::new()).build();
    run(async {
        reader.invalidate_key("other").await.unwrap();
        until("the cache subscribes", async || calls(&server, "xread") > 0).await;
        let before = (last_number(&server), proxy.connections());
        // Otherwise the calls could wait for the first message, and then ask one after the other.
        reader.catch_up().await.unwrap();
        let requests = calls(&server, "xrevrange");
        proxy.hold(true);
        let all = join_all((0..30).map(|_| reader.catch_up()));
        let (results, ()) = tokio::join!(biased; all, async { proxy.hold(false) });
        results.into_iter().for_each(Result::unwrap);
        let requests = calls(&server, "xrevrange") - requests;
        assert!(requests < 15, "{requests} commands");
        assert_eq!((last_number(&server), proxy.connections()), before);
        assert_eq!(reader.stats().flushes, 0);
    });
}

/// Off by at most one, because the subscription may be in the middle of a read.
async fn commands_of_five_calls(server: &Server, reader: &HydraCache) -> u64 {
    // Each read of the subscription has an `XREVRANGE` too.
    let commands = || loop {
        let reads = calls(server, "xread");
        let ranges = calls(server, "xrevrange");
        if calls(server, "xread") == reads {
            return ranges - reads;
        }
    };
    reader.catch_up().await.unwrap();
    let before = commands();
    for _ in 0..5 {
        reader.catch_up().await.unwrap();
    }
    commands() - before
}

#[test]
fn a_call_costs_one_command() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let reader = replica(&server.url());
    // A busy machine can make the server look distant.
    run(until("each call takes one command", async || commands_of_five_calls(&server, &reader).await == 5));
}

#[test]
fn a_distant_server_gets_both_commands_at_once_so_that_a_burst_adds_no_round_trip() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let far = crate::proxy::far_away(server.port, Duration::from_millis(15));
    let reader = replica(&format!("redis://127.0.0.1:{far}"));
    let sent = run(commands_of_five_calls(&server, &reader));
    assert!(sent >= 9, "{sent} commands");
}

#[test]
fn closed_connections_and_a_new_identity_of_the_server_cost_no_flush() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let proxy = Proxy::to(&server.url());
    let identity_checks = Arc::new(AtomicU32::new(0));
    let counted = Arc::clone(&identity_checks);
    proxy.replace(move |command| {
        counted.fetch_add((command == "INFO").into(), Ordering::SeqCst);
        None
    });
    let [writer, reader] = [&server.url(), &proxy.url].map(|url| replica(url));
    run(async {
        reader.catch_up().await.unwrap();
        server.command(&["CLIENT", "KILL", "TYPE", "normal"]);
        settle(&writer, &reader).await;
        reader.catch_up().await.unwrap();

        let _first_replica = server.replica();
        let before = identity_checks.load(Ordering::SeqCst);
        until("both connections have the new identity", async || {
            reader.catch_up().await.unwrap();
            identity_checks.load(Ordering::SeqCst) >= before + 6
        })
        .await;
        assert_eq!(reader.stats().flushes, 0);
    });
}

#[test]
fn it_flushes_if_the_subscription_is_late_or_the_server_hangs_or_is_gone() {
    let _turn = turn();
    let Some(mut server) = Server::start() else { return };
    let valve = Valve::to(&server);
    let reader = patient(bus(&valve.proxy.url)).tier_timeout(Duration::from_millis(50)).build();
    let is_flushed = async || {
        store(&reader, "row").await;
        reader.catch_up().await.unwrap();
        !reader.contains_key("row").await
    };
    run(async {
        valve.close().await;
        invalidate_by_job(&server, "other");
        assert!(is_flushed().await);
        valve.open();
        server.freeze();
        assert!(is_flushed().await);
        server.kill();
        assert!(is_flushed().await);
        server.restart();
        until("it no longer flushes", async || !is_flushed().await).await;
    });
}

#[test]
fn an_undecodable_message_costs_one_flush() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let reader = replica(&server.url());
    run(async {
        reader.catch_up().await.unwrap();
        server.command(&["XADD", STREAM, "0-*", "m", "of a later release"]);
        for _ in 0..3 {
            reader.catch_up().await.unwrap();
            assert_eq!(reader.stats().flushes, 1);
        }
    });
}

#[test]
fn a_replaced_stream_is_noticed_however_long_it_is() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        let reader = replica(&server.url());
        run(async {
            for growth in [None, Some(0), Some(1), Some(20)] {
                reader.invalidate_key("other").await.unwrap();
                reader.catch_up().await.unwrap();
                store(&reader, "row").await;
                let flushes = reader.stats().flushes;
                // In one step, so that the subscription gets no message of the old stream.
                let replace = "redis.call('DEL', KEYS[1]) \
                    for n = 1, tonumber(ARGV[1]) do redis.call('XADD', KEYS[1], '0-*', 'm', ARGV[1]) end";
                let length = growth.map_or(0, |growth| last_number(&server) + growth);
                server.command(&["EVAL", replace, "1", STREAM, &length.to_string()]);
                join_all((0..10).map(|_| reader.catch_up())).await.into_iter().for_each(Result::unwrap);
                assert!(!reader.contains_key("row").await, "{growth:?}");
                assert_eq!(reader.stats().flushes - flushes, 1, "{growth:?}");
            }
        });
    });
}

/// The subscription has read more messages of the old stream than the new one has, but has not handed them
/// over.
#[test]
fn the_messages_of_a_deleted_stream_do_not_count_for_its_successor() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let bus = bus(&server.url());
    let mut receiver = bus.subscribe();
    let handle = receiver.catch_up_handle().unwrap();
    run(async {
        for _ in 0..10 {
            invalidate_by_job(&server, "other");
        }
        for _ in 0..2 {
            receiver.recv().await;
        }
        let reads = calls(&server, "xread");
        until("all messages are queued", async || calls(&server, "xread") > reads + 1).await;
        replace_stream(&server, 5);
        let requests = calls(&server, "xrevrange");
        let call = tokio::spawn(async move { handle.wait().await });
        until("the call has asked", async || calls(&server, "xrevrange") > requests + 2).await;
        while !matches!(receiver.recv().await, CacheInvalidationReceive::Lagged(_)) {
            tokio::task::yield_now().await;
        }
        assert!(!call.is_finished(), "the cache has not flushed yet");
        tokio::spawn(async move {
            loop {
                receiver.recv().await;
            }
        });
        assert!(call.await.unwrap());
    });
}

#[test]
fn it_sees_a_write_on_the_new_primary() {
    let _turn = turn();
    let Some(mut former) = Server::start() else { return };
    let next = former.replica();
    let reader = replica(&crate::failover::any_of(&[&former, &next]));
    run(async {
        reader.catch_up().await.unwrap();
        store(&reader, "row").await;
        promote(&next);
        former.kill();
        invalidate_by_job(&next, "row");
        reader.catch_up().await.unwrap();
        assert!(!reader.contains_key("row").await);
    });
}
