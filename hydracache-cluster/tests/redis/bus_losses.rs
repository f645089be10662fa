//! A lost stream costs a replica few flushes, and no invalidation.

use hydracache_runtime::insight::Insight;
use hydracache_runtime::{
    CacheInvalidation, CacheInvalidationBus, CacheInvalidationMessage, CacheInvalidationReceive,
    HydraCacheRegistry,
};
use test_tools::wait::until;

use crate::bus_replica::{STREAM, append, bus, last_number, replica, settle, store};
use crate::process::run;
use crate::proxy::{Proxy, refusal};
use crate::server::{Server, calls, on_both_servers};
use crate::turn;

const MOST_FLUSHES: u64 = 3;

/// The reader is cut off while five peers write, and until the stream is lost. Returns its flushes.
async fn flushes_after(server: &mut Server, lose: impl FnOnce(&mut Server)) -> u64 {
    let proxy = Proxy::to(&server.url());
    let reader = replica(&proxy.url);
    let peers = [(); 5].map(|()| replica(&server.url()));
    settle(&peers[0], &reader).await;
    store(&reader, "row").await;
    proxy.set_target(None);
    for peer in &peers {
        peer.invalidate_key("row").await.unwrap();
    }
    lose(server);
    let before = reader.stats().flushes;
    proxy.fail_over(&server.url());
    until("the loss is noticed", async || !reader.contains_key("row").await).await;
    // While nobody writes, nothing but the reader itself can end a loop.
    let reads = calls(server, "xread");
    until("the replicas go on reading", async || calls(server, "xread") > reads + 6).await;
    for peer in &peers {
        settle(peer, &reader).await;
    }
    reader.stats().flushes - before
}

#[test]
fn a_server_that_restarts_empty_costs_few_flushes() {
    on_both_servers(|| {
        let Some(mut server) = Server::start() else { return };
        let flushes = run(flushes_after(&mut server, |server| {
            server.kill();
            server.restart();
        }));
        assert!(flushes <= MOST_FLUSHES, "{flushes} flushes");
    });
}

#[test]
fn flushall_costs_few_flushes() {
    on_both_servers(|| {
        let Some(mut server) = Server::start() else { return };
        let flushes = run(flushes_after(&mut server, |server| drop(server.command(&["FLUSHALL"]))));
        assert!(flushes <= MOST_FLUSHES, "{flushes} flushes");
    });
}

#[test]
fn a_lost_stream_that_cannot_be_created_again_costs_few_flushes() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let proxy = Proxy::to(&server.url());
    let reader = replica(&proxy.url);
    run(async {
        settle(&replica(&server.url()), &reader).await;
        proxy
            .replace(|command| if command == "XADD" { Some(refusal("NOREPLICAS not enough")) } else { None });
        server.command(&["FLUSHALL"]);
        until("the loss is noticed", async || reader.stats().flushes > 0).await;
        let reads = calls(&server, "xread");
        let has_settled = || calls(&server, "xread") > reads + 1;
        until("it reads or loops", async || has_settled() || reader.stats().flushes > MOST_FLUSHES).await;
        settle(&replica(&server.url()), &reader).await;
        assert!(reader.stats().flushes <= MOST_FLUSHES, "{} flushes", reader.stats().flushes);
    });
}

/// Replaces the stream with one of `length` messages that invalidate nothing, as new processes would.
pub(crate) fn replace_stream(server: &Server, length: u64) {
    server.command(&["DEL", STREAM]);
    let start =
        |job| CacheInvalidationMessage::new(format!("job-{job}"), job, 0, CacheInvalidation::Position);
    append(server, (1..=length).map(|job| ("m".to_owned(), start(job))));
}

/// A job invalidates a row, and exits.
pub(crate) fn invalidate_by_job(server: &Server, key: &str) {
    let message = CacheInvalidationMessage::new("job", 1, 1, CacheInvalidation::Key(key.to_owned()));
    append(server, [("m".to_owned(), message)]);
}

#[test]
fn a_new_stream_that_was_trimmed_right_to_the_place_of_the_reader_is_noticed() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let proxy = Proxy::to(&server.url());
    let reader = replica(&proxy.url);
    run(async {
        settle(&replica(&server.url()), &reader).await;
        store(&reader, "row").await;
        proxy.set_target(None);
        let place = last_number(&server);
        invalidate_by_job(&server, "row");
        replace_stream(&server, place + 5);
        server.command(&["XTRIM", STREAM, "MAXLEN", "5"]);
        proxy.fail_over(&server.url());
        settle(&replica(&server.url()), &reader).await;
        assert!(!reader.contains_key("row").await);
    });
}

#[test]
fn a_stream_that_is_lost_before_the_first_connection_is_noticed() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let proxy = Proxy::to(&server.url());
    proxy.set_target(None);
    let reader = replica(&proxy.url);
    let registry = HydraCacheRegistry::new().with_cache("main", reader.clone());
    let insight = Insight::start(&registry);
    run(async {
        store(&reader, "row").await;
        until("a read fails", async || format!("{:?}", insight.health()).contains("was last read")).await;
        invalidate_by_job(&server, "row");
        server.command(&["FLUSHALL"]);
        proxy.fail_over(&server.url());
        settle(&replica(&server.url()), &reader).await;
        assert!(!reader.contains_key("row").await);
    });
}

/// A cache subscribes again after a loss if a program has wrapped the bus in its own type.
#[test]
fn a_new_subscription_does_not_report_the_same_loss_again() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let bus = bus(&server.url());
    let message = |sequence| CacheInvalidationMessage::new("a", 1, sequence, CacheInvalidation::Flush);
    run(async {
        for sequence in 1..=5 {
            bus.publish(message(sequence)).await.unwrap();
        }
        replace_stream(&server, 2);
        std::assert_matches!(bus.subscribe().recv().await, CacheInvalidationReceive::Lagged(_));
        let mut second = bus.subscribe();
        append(&server, [("m".to_owned(), message(6))]);
        std::assert_matches!(second.recv().await, CacheInvalidationReceive::Message(next) if next == message(6));
    });
}

#[test]
fn a_reader_that_was_cut_off_continues_without_a_flush() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let proxy = Proxy::to(&server.url());
    let [writer, reader] = [&server.url(), &proxy.url].map(|url| replica(url));
    run(async {
        settle(&writer, &reader).await;
        store(&reader, "row").await;
        proxy.set_target(None);
        writer.invalidate_key("row").await.unwrap();
        proxy.fail_over(&server.url());
        settle(&writer, &reader).await;
        assert_eq!((reader.contains_key("row").await, reader.stats().flushes), (false, 0));
    });
}
