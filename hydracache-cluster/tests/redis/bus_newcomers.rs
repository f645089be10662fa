//! Processes that join a stream with a long history.

use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};

use hydracache_runtime::{CacheInvalidation, CacheInvalidationMessage, HydraCache};

use crate::bus_losses::invalidate_by_job;
use crate::bus_replica::{STREAM, append, bus, last_number, patient, replica, settle, store};
use crate::process::{run, until};
use crate::proxy::Proxy;
use crate::server::{Server, calls, on_both_servers};
use crate::turn;

const KEYS: u64 = 32;

/// Reads each key, and returns the number of loads.
async fn loads_of_all_keys(cache: &HydraCache) -> u64 {
    let before = cache.stats().loads;
    for key in 0..KEYS {
        store(cache, &format!("row:{key}")).await;
    }
    cache.stats().loads - before
}

fn invalidation(publisher: u64, sequence: u64, key: &str) -> CacheInvalidationMessage {
    let what = CacheInvalidation::Key(key.to_owned());
    CacheInvalidationMessage::new(format!("default-{publisher:016x}"), publisher, sequence, what)
}

/// A message whose stamp says that the one before it is an hour older.
fn hourly(number: u64, key: &str) -> (String, CacheInvalidationMessage) {
    let hour = 3_600_000_000_u64;
    (format!("m {} {hour} {hour}", number - 1), invalidation(1, number, key))
}

#[test]
fn jobs_do_not_flush_a_replica_that_has_heard_of_thousands() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let old = replica(&server.url());
    run(async {
        old.invalidate_key("other").await.unwrap();
        append(&server, (1..=4_100).map(|job| ("m".to_owned(), invalidation(job, 1, "other"))));
        for _ in 0..3 {
            settle(&replica(&server.url()), &old).await;
        }
        assert_eq!(old.stats().flushes, 0);
    });
}

#[test]
fn a_newcomer_does_not_flush_for_peers_whose_messages_were_all_trimmed() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        let start = || patient(bus(&server.url()).capacity(50)).build();
        let peers = [(); 4].map(|()| start());
        run(async {
            for peer in &peers {
                peer.invalidate_key("other").await.unwrap();
            }
            // A stamp is off by the time that its message takes, so the newcomer begins well after the
            // writes.
            let began = std::time::Instant::now();
            let mut written = 0;
            while written < 60 || began.elapsed().as_secs() < 2 {
                peers[0].invalidate_key("other").await.unwrap();
                written += 1;
            }
            let newcomer = start();
            settle(&peers[0], &newcomer).await;
            let mut loads = loads_of_all_keys(&newcomer).await;
            for peer in &peers {
                settle(peer, &newcomer).await;
                loads += loads_of_all_keys(&newcomer).await;
            }
            assert_eq!(loads, KEYS);
        });
    });
}

#[test]
fn a_newcomer_takes_the_positions_of_earlier_releases_from_the_last_messages() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let round = |sequence| (1..=4).map(move |peer| ("m".to_owned(), invalidation(peer, sequence, "other")));
    append(&server, (1..=10).flat_map(round));
    server.command(&["XTRIM", STREAM, "MAXLEN", "8"]);
    let [writer, newcomer] = [(); 2].map(|()| replica(&server.url()));
    run(async {
        settle(&writer, &newcomer).await;
        let mut loads = loads_of_all_keys(&newcomer).await;
        for next in round(11) {
            append(&server, [next]);
            settle(&writer, &newcomer).await;
            loads += loads_of_all_keys(&newcomer).await;
        }
        assert_eq!(loads, KEYS);

        append(&server, [("m".to_owned(), invalidation(1, 13, "other"))]);
        settle(&writer, &newcomer).await;
        assert_eq!(loads_of_all_keys(&newcomer).await, KEYS, "a later gap is still a loss");
    });
}

#[test]
fn a_newcomer_skips_what_is_older_than_itself_and_applies_the_rest() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    append(&server, (1..=9).map(|number| hourly(number, "row:0")));
    append(&server, [hourly(10, "other")]);
    server.command(&["XTRIM", STREAM, "MAXLEN", "5"]);
    let proxy = Proxy::to(&server.url());
    proxy.hold(true);
    let [writer, newcomer] = [&server.url(), &proxy.url].map(|url| replica(url));
    run(async {
        loads_of_all_keys(&newcomer).await;
        writer.invalidate_key("row:1").await.unwrap();
        proxy.hold(false);
        settle(&writer, &newcomer).await;
        assert!(!newcomer.contains_key("row:1").await);
        assert_eq!(loads_of_all_keys(&newcomer).await, 1);
    });
}

#[test]
fn old_messages_do_not_hide_a_loss_while_the_newcomer_could_not_connect() {
    let _turn = turn();
    let Some(mut server) = Server::start() else { return };
    append(&server, (1..=10).map(|number| hourly(number, "other")));
    assert_eq!(server.command(&["SAVE"]), "+OK\r\n");
    let proxy = Proxy::to(&server.url());
    let refusals = Arc::new(AtomicU32::new(0));
    let counted = Arc::clone(&refusals);
    proxy.refuse(move |_| counted.fetch_add(1, Ordering::SeqCst) < u32::MAX);
    let newcomer = replica(&proxy.url);
    run(async {
        store(&newcomer, "row").await;
        append(&server, [("m".to_owned(), invalidation(2, 1, "row"))]);
        server.kill();
        server.restart();
        // The connection that publishes is refused too.
        until(async || refusals.load(Ordering::SeqCst) >= 12).await;
        proxy.refuse(|_| false);
        newcomer.catch_up().await.unwrap();
        assert!(!newcomer.contains_key("row").await);
    });
}

#[test]
fn a_gap_that_is_younger_than_the_newcomer_is_a_loss() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let [writer, newcomer] = [(); 2].map(|()| replica(&server.url()));
    run(async {
        settle(&writer, &newcomer).await;
        loads_of_all_keys(&newcomer).await;
        append(&server, [("m 7 1 1".to_owned(), invalidation(1, 2, "other"))]);
        settle(&writer, &newcomer).await;
        assert_eq!(loads_of_all_keys(&newcomer).await, KEYS);
    });
}

/// The replica finds no stream for its first message. Before that answer arrives, a peer creates the stream,
/// and the replica reads it.
#[test]
fn a_stream_that_a_peer_has_just_created_does_not_count_as_lost() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        let proxy = Proxy::to(&server.url());
        // When it is unblocked, this command has the same answer as `XADD` without a stream.
        let late_answer = Mutex::new(Some(["BLPOP", "nothing", "0"].map(str::to_owned).into()));
        proxy.replace(move |command| late_answer.lock().unwrap().take_if(|_| command == "XADD"));
        let starting = replica(&proxy.url);
        run(async {
            let mut publisher = None;
            until(async || {
                publisher = blocked_in_blpop(&server);
                publisher.is_some()
            })
            .await;
            store(&starting, "row").await;
            invalidate_by_job(&server, "row");
            until(async || !starting.contains_key("row").await).await;
            let reads = calls(&server, "xread");
            until(async || calls(&server, "xread") > reads).await;
            server.command(&["CLIENT", "UNBLOCK", &publisher.unwrap()]);
            until(async || last_number(&server) > 1).await;
            starting.catch_up().await.unwrap();
            assert_eq!(starting.stats().flushes, 0, "the last number is {}", last_number(&server));
        });
    });
}

/// The id of that client.
fn blocked_in_blpop(server: &Server) -> Option<String> {
    let clients = server.command(&["CLIENT", "LIST"]);
    let client = clients.lines().find(|client| client.contains("cmd=blpop"))?;
    client.split(' ').find_map(|field| field.strip_prefix("id=")).map(str::to_owned)
}
