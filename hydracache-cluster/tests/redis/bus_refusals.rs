//! A `RedisBus` on a server that answers reads, but accepts no messages.

use std::fs;
use std::time::{Duration, Instant};

use hydracache_runtime::HydraCache;
use hydracache_runtime::testing::ManualClock;
use test_tools::log::Log;
use test_tools::wait::until;

use crate::bus_replica::{Monitor, STREAM, bus, patient, replica, settle, store};
use crate::process::{PATIENT, run};
use crate::proxy::Proxy;
use crate::server::{Server, calls, on_both_servers, rejected_calls};
use crate::turn;

pub(crate) const READS: &str = "+@read +@connection +info";

#[test]
fn after_a_failed_snapshot_max_lag_applies_until_writes_work_again() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        let url = server.url();
        run(assert_max_lag_applies(
            [&url, &url],
            || fail_snapshot(&server),
            "MISCONF",
            || server.set("save", ""),
        ));
    });
}

#[test]
fn refused_or_paused_writes_are_reported_but_do_not_make_catch_up_flush() {
    let _turn = turn();
    for fault in [["CONFIG", "SET", "min-replicas-to-write", "1"], ["CLIENT", "PAUSE", "600000", "WRITE"]] {
        let Some(server) = Server::start() else { return };
        // While its clock stands still, the cache publishes nothing that the pause would hold up.
        let clock = ManualClock::new();
        let reader = patient(bus(&server.url())).clock(clock).build();
        run(async {
            reader.catch_up().await.unwrap();
            server.command(&fault);
            Monitor::of(&reader).until_health_says(&["Degraded", "accepts no invalidations"]).await;
            reader.catch_up().await.unwrap();
            assert_eq!(reader.stats().flushes, 0, "{fault:?}");
        });
    }
}

#[test]
fn a_reader_without_the_right_to_write_asks_once_and_stays_healthy() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let reader = replica(&user(&server, READS));
    run(async {
        until("it has been idle for a while", async || calls(&server, "xread") > 3).await;
        assert_eq!(rejected_calls(&server, "xtrim"), 1);
        assert!(Monitor::of(&reader).health().contains("Serving"));
    });
}

/// Creates a user with these rights, and returns its URL.
pub(crate) fn user(server: &Server, rights: &str) -> String {
    let mut command = vec!["ACL", "SETUSER", "app", "on", ">word", "~*"];
    command.extend(rights.split(' '));
    assert_eq!(server.command(&command), "+OK\r\n");
    server.url().replace("//", "//app:word@")
}

fn fail_snapshot(server: &Server) {
    fs::create_dir(server.folder.path().join("dump.rdb")).unwrap();
    server.set("save", "3600 1");
    server.command(&["BGSAVE"]);
    server.until(&["DEL", "other"], "MISCONF");
}

/// Lets the server refuse an invalidation after `fault`, and accept one after `repair`.
async fn assert_max_lag_applies(
    [writer, reader]: [&str; 2],
    fault: impl FnOnce(),
    reason: &str,
    repair: impl FnOnce(),
) {
    let writer = replica(writer);
    let reader = patient(bus(reader).max_lag(Duration::from_secs(2))).build();
    let monitor = Monitor::of(&reader);
    settle(&writer, &reader).await;
    fault();
    for _ in 0..2 {
        store(&reader, "row").await;
        writer.invalidate_key("row").await.unwrap_err();
        until("the stale value is gone", async || !reader.contains_key("row").await).await;
    }
    monitor.until_health_says(&["Degraded", "accepts no invalidations", reason]).await;
    assert_eq!(monitor.metric("hydracache_bus_readable"), 0);

    repair();
    monitor.until_health_says(&["Serving"]).await;
    settle(&writer, &reader).await;
}

#[test]
fn a_reader_without_the_right_to_write_notices_a_failed_snapshot() {
    on_both_servers(|| {
        for (rights, reason) in [(READS, "MISCONF"), (&format!("{READS} -ping"), "`PING`")] {
            let Some(server) = Server::start() else { return };
            let urls = [&*server.url(), &user(&server, rights)];
            let save = || {
                fs::remove_dir(server.folder.path().join("dump.rdb")).unwrap();
                server.command(&["BGSAVE"]);
            };
            run(assert_max_lag_applies(urls, || fail_snapshot(&server), reason, save));
        }
    });
}

#[test]
fn a_reader_without_the_right_to_write_notices_missing_replicas() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        let urls = [&*server.url(), &user(&server, READS)];
        let setting = "min-replicas-to-write";
        run(assert_max_lag_applies(urls, || server.set(setting, "1"), setting, || server.set(setting, "0")));
    });
}

#[test]
fn a_full_server_is_noticed_if_the_user_cannot_publish_with_a_script() {
    on_both_servers(|| {
        for rights in ["+@all -@scripting", "+@all -xtrim"] {
            let Some(server) = Server::start() else { return };
            let url = user(&server, rights);
            let fill = || server.set("maxmemory", "1");
            run(assert_max_lag_applies([&url, &url], fill, "is full", || server.set("maxmemory", "0")));
        }
    });
}

#[test]
fn a_reader_without_scripts_trusts_a_full_server_while_the_writers_can_publish() {
    on_both_servers(|| {
        for rights in [READS, "+@all -@scripting"] {
            let Some(server) = Server::start() else { return };
            let writer = replica(&server.url());
            let reader = patient(bus(&user(&server, rights)).max_lag(Duration::from_secs(2))).build();
            run(async {
                settle(&writer, &reader).await;
                store(&reader, "kept").await;
                server.set("maxmemory", "1");
                for _ in 0..2 {
                    let reads = calls(&server, "xread");
                    until("both have been idle", async || calls(&server, "xread") > reads + 12).await;
                    assert!(reader.contains_key("kept").await, "{rights}");
                    store(&reader, "row").await;
                    writer.invalidate_key("row").await.unwrap();
                    until("the stale value is gone", async || !reader.contains_key("row").await).await;
                }
            });
        }
    });
}

/// A user who may only read adds such refusals itself.
#[test]
fn an_add_that_a_full_server_refuses_for_another_reason_does_not_count() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        let reader = replica(&user(&server, READS));
        run(async {
            reader.catch_up().await.unwrap();
            server.set("maxmemory", "1");
            assert!(server.command(&["XADD", "without-fields"]).starts_with("-ERR"));
            let reads = calls(&server, "xread");
            until("it has been idle", async || calls(&server, "xread") > reads + 3).await;
            let health = Monitor::of(&reader).health();
            assert!(!health.contains("the server is full"), "{health}");
        });
    });
}

#[test]
fn refusals_for_memory_from_before_the_last_message_do_not_count() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        let (writer, reader) = (replica(&server.url()), replica(&user(&server, READS)));
        let until_idle = async || {
            let reads = calls(&server, "xread");
            until("both have been idle", async || calls(&server, "xread") > reads + 6).await;
        };
        run(async {
            settle(&writer, &reader).await;
            store(&reader, "row").await;
            server.set("maxmemory", "1");
            for _ in 0..10 {
                assert!(server.command(&["SET", "other", "1"]).starts_with("-OOM"));
            }
            writer.invalidate_key("row").await.unwrap();
            until("the message has arrived", async || !reader.contains_key("row").await).await;
            until_idle().await;
            assert!(server.command(&["XADD", "without-fields"]).starts_with("-ERR"));
            until_idle().await;
            let health = Monitor::of(&reader).health();
            assert!(!health.contains("the server is full"), "{health}");
        });
    });
}

#[test]
fn the_advised_rights_let_a_full_server_take_invalidations() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        let url = user(&server, "+@all -@scripting -xtrim");
        let [writer, reader] = [(); 2].map(|()| replica(&url));
        let monitor = Monitor::of(&reader);
        run(async {
            settle(&writer, &reader).await;
            server.set("maxmemory", "1");
            writer.invalidate_key("row").await.unwrap_err();
            monitor.until_health_says(&["Degraded", "allow `XTRIM` and `EVAL`"]).await;
            user(&server, "+xtrim +eval");
            monitor.until_health_says(&["Serving"]).await;
            settle(&writer, &reader).await;
        });
    });
}

#[test]
fn the_probe_changes_nothing_and_a_full_server_accepts_it() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        let reader = patient(bus(&server.url())).clock(ManualClock::new()).build();
        run(async {
            reader.catch_up().await.unwrap();
            server.set("maxmemory", "1");
            let changes = server.info("rdb_changes_since_last_save");
            let probes = calls(&server, "xtrim");
            until("it has probed twice", async || calls(&server, "xtrim") >= probes + 2).await;
            assert_eq!(server.info("rdb_changes_since_last_save"), changes);
            assert!(Monitor::of(&reader).health().contains("Serving"));
        });
    });
}

async fn assert_calls_do_not_wait(cache: &HydraCache) {
    let began = Instant::now();
    store(cache, "row").await;
    assert!(!cache.try_catch_up().await.unwrap() && cache.contains_key("row").await);
    cache.catch_up().await.unwrap();
    assert!(!cache.contains_key("row").await);
    assert!(began.elapsed() < PATIENT, "a call has waited for its timeout");
}

#[test]
fn calls_do_not_wait_for_a_stream_that_cannot_be_created() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    server.set("min-replicas-to-write", "1");
    let reader = replica(&server.url());
    run(async {
        Monitor::of(&reader).until_health_says(&["Degraded", "NOREPLICAS"]).await;
        assert_calls_do_not_wait(&reader).await;
    });
}

async fn assert_asks_for_redis_7(url: &str, upgrade: impl FnOnce()) {
    let cache = replica(url);
    let monitor = Monitor::of(&cache);
    monitor.until_health_says(&["Degraded", "Redis 7", "`RedisTier`"]).await;
    let (log, _collecting) = Log::of_this_thread();
    for _ in 0..10 {
        assert_calls_do_not_wait(&cache).await;
    }
    assert_eq!(log.count(&["WARN", "Redis 7", "`RedisTier`"]), 1, "{}", log.text());
    let error = cache.invalidate_key("row").await.unwrap_err();
    assert!(format!("{error:?}").contains("Redis 7"), "{error:?}");

    upgrade();
    until("the cache catches up", async || cache.try_catch_up().await.unwrap()).await;
    monitor.until_health_says(&["Serving"]).await;
}

#[test]
fn redis_6_is_reported_until_it_is_upgraded() {
    let _turn = turn();
    let (Some(mut old), Some(new)) = (Server::redis_6(), Server::start()) else { return };
    let proxy = Proxy::to(&old.url());
    run(assert_asks_for_redis_7(&proxy.url, || {
        proxy.fail_over(&new.url());
        old.kill();
    }));
}

#[test]
fn a_server_that_refuses_the_id_is_too_old_whatever_its_version_says() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let proxy = Proxy::to(&server.url());
    let with_unknown_id = ["XADD", STREAM, "0-?", "m", ""].map(str::to_owned);
    proxy.replace(move |command| if command == "XADD" { Some(with_unknown_id.to_vec()) } else { None });
    run(assert_asks_for_redis_7(&proxy.url, || proxy.replace(|_| None)));
}
