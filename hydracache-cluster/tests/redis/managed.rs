//! What managed services and proxies refuse, on a real server.

use std::convert::Infallible;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use hydracache_cluster::RedisTier;
use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::{CacheOptions, HydraCache};
use test_tools::servers::{Required, missing};

use crate::limited::limitations;
use crate::process::{PATIENT, Process, run, until};
use crate::proxy::{Proxy, refusal};
use crate::server::{Server, free_port, on_both_servers};
use crate::topology::assert_shared;
use crate::turn;

fn has(process: &Process, limitation: &str) -> bool {
    process.status().limitations.iter().any(|one| one.contains(limitation))
}

#[test]
fn a_server_that_is_full_in_its_own_words_still_takes_invalidations() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let (proxy, source) = (Proxy::to(&server.url()), Arc::default());
    let process = || Process::patient(RedisTier::connect(&proxy.url), &source);
    run(async {
        let (here, there) = (process(), process());
        assert_shared(&here, &there).await;
        proxy.replace(|name| {
            ["SET", "EVAL"].contains(&name).then(|| refusal("ERR DB capacity quota exceeded"))
        });
        source.store(1, Ordering::SeqCst);
        here.cache.invalidate_tag("numbers").await.unwrap();
        assert_eq!(process().read("shared").await, 1);
        assert!(has(&here, "refuses writes"), "{:?}", here.status());
        proxy.replace(|_| None);
        assert_shared(&here, &there).await;
        assert_eq!(here.status().limitations, [""; 0]);
    });
}

#[test]
fn without_tracking_a_value_that_stays_in_memory_is_loaded_once() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        server.command(&["ACL", "SETUSER", "plain", "on", ">secret", "~*", "+@all", "-client"]);
        let (url, clock) = (format!("redis://plain:secret@127.0.0.1:{}", server.port), ManualClock::new());
        let here = HydraCache::local()
            .clock(clock.clone())
            .tier(RedisTier::connect(url))
            .tier_timeout(PATIENT)
            .build();
        let there = Process::patient(server.tier(), &Arc::default());
        let read = async || {
            let slow = clock.clone();
            // Longer than a lease.
            let load = || async move {
                slow.advance(Duration::from_millis(1_200));
                Ok::<_, Infallible>(())
            };
            here.typed_memory_only("local")
                .get_or_load("key", CacheOptions::new().tag("numbers"), load)
                .await
                .unwrap();
            clock.advance(Duration::from_secs(1));
            here.stats().loads
        };
        run(async {
            for _ in 0..5 {
                assert_eq!(read().await, 1);
            }
            there.cache.invalidate_tag("numbers").await.unwrap();
            assert_eq!(read().await, 2);
        });
    });
}

#[test]
fn any_refusal_of_the_newer_protocol_leads_to_the_older_one() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    assert!(limitations(&(server.url() + "?protocol=resp2"))[0].contains("reports no changes"));
    for error in ["NOAUTH Authentication required.", "ERR unsupported command 'HELLO'"] {
        server.command(&["FLUSHALL"]);
        let proxy = Proxy::to(&server.url());
        proxy.replace(move |name| (name == "HELLO").then(|| refusal(error)));
        assert!(limitations(&proxy.url)[0].contains("reports no changes"), "{error}");
    }
}

#[test]
fn a_connection_that_stays_open_through_a_failover_is_replaced() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let proxy = Proxy::to(&server.url());
    let pose_as = |run: &str, data: &str| {
        let info = format!("run_id:{run}\r\nrole:master\r\nmaster_replid:{data}\r\n");
        proxy.replace(move |name| (name == "INFO").then(|| vec!["ECHO".to_owned(), info.clone()]));
    };
    let asked = || {
        let stats = server.command(&["INFO", "commandstats"]);
        stats
            .split("cmdstat_echo:calls=")
            .nth(1)
            .map_or(0, |rest| rest.split(',').next().unwrap().parse::<u32>().unwrap())
    };
    pose_as("first", "a");
    run(async {
        let process = Process::patient(RedisTier::connect(&proxy.url), &Arc::default());
        process.share("key").await;
        pose_as("first", "b");
        let before = asked();
        until(async || asked() > before + 4).await;
        assert_eq!(proxy.connections(), 1, "the same server has attached a replica");
        pose_as("second", "c");
        until(async || proxy.connections() == 2).await;
    });
}

#[test]
fn a_replication_id_of_zeros_does_not_hide_a_restart_from_a_snapshot() {
    let _turn = turn();
    let Some(mut server) = Server::start() else { return };
    let proxy = Proxy::to(&server.url());
    let hide_id = |server: &Server| {
        let info = format!("run_id:{}\r\nmaster_replid:{}\r\n", server.info("run_id"), "0".repeat(40));
        proxy.replace(move |name| (name == "INFO").then(|| vec!["ECHO".to_owned(), info.clone()]));
    };
    let source = Arc::default();
    let process = || Process::patient(RedisTier::connect(&proxy.url), &source);
    run(async {
        hide_id(&server);
        let writer = process();
        writer.share("key").await;
        assert_eq!(server.command(&["SAVE"]), "+OK\r\n");
        source.store(1, Ordering::SeqCst);
        writer.cache.invalidate_tag("numbers").await.unwrap();
        drop(writer);

        server.kill();
        server.restart();
        hide_id(&server);
        let reader = process();
        assert_eq!(reader.read("key").await, 1);
        assert!(has(&reader, "its `run_id` is used"), "{:?}", reader.status());
    });
}

/// Dropping it kills the process.
struct Twemproxy(Child);

impl Drop for Twemproxy {
    fn drop(&mut self) {
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }
}

#[test]
fn values_are_shared_behind_twemproxy() {
    let _turn = turn();
    let (Some(one), Some(other)) = (Server::start(), Server::start()) else { return };
    let (port, file) = (free_port(), one.folder.path().join("twemproxy.yml"));
    let settings = format!(
        "pool:\n  listen: 127.0.0.1:{port}\n  redis: true\n  hash_tag: \"{{}}\"\n  servers:\n   - 127.0.0.1:{}:1\n   - 127.0.0.1:{}:1\n",
        one.port, other.port
    );
    std::fs::write(&file, settings).unwrap();
    let start = |program: PathBuf| {
        let mut command = Command::new(program);
        command.arg("--conf-file").arg(&file).args([
            "--stats-addr",
            "127.0.0.1",
            "--stats-port",
            &free_port().to_string(),
        ]);
        // Only root may write where Debian's build puts these files.
        command.arg("--output").arg(file.with_extension("log"));
        command.arg("--pid-file").arg(file.with_extension("pid"));
        command.stderr(Stdio::null()).spawn().ok().map(Twemproxy)
    };
    let Some(_proxy) = ["nutcracker", "/usr/sbin/nutcracker"].map(PathBuf::from).into_iter().find_map(start)
    else {
        return missing("nutcracker", Required::InCi);
    };
    run(until(async || std::net::TcpStream::connect(("127.0.0.1", port)).is_ok()));
    let found = limitations(&format!("redis://127.0.0.1:{port}"));
    assert!(
        matches!(&found[..], [id, reports] if id.contains("can come back") && reports.contains("reports no changes")),
        "{found:?}"
    );
}
