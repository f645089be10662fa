//! Two primaries at once: an invalidation that only the former one has must not be lost.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

use hydracache_cluster::{RedisBus, RedisCredentials, RedisServer, RedisTier};
use hydracache_runtime::{CacheOptions, HydraCache};

use crate::cluster::Cluster;
use crate::process::{PATIENT, Process, run, until};
use crate::proxy::Proxy;
use crate::server::{Server, calls, free_port, on_both_servers, unique};
use crate::turn;

/// A URL that leads to the first of the servers that accepts writes.
pub(crate) fn any_of(servers: &[&Server]) -> String {
    let hosts: Vec<_> = servers.iter().map(|server| format!("127.0.0.1:{}", server.port)).collect();
    format!("redis://{}", hosts.join(","))
}

/// The former primary does not learn of it.
pub(crate) fn promote(replica: &Server) {
    assert_eq!(replica.command(&["REPLICAOF", "NO", "ONE"]), "+OK\r\n");
}

pub(crate) fn demote(server: &Server, primary: &Server) {
    assert!(server.command(&["REPLICAOF", "127.0.0.1", &primary.port.to_string()]).starts_with("+OK"));
}

/// Waits until a replica has all that its primary has now.
pub(crate) async fn until_replicated(primary: &Server, replica: &Server) {
    let offset = |server: &Server| server.info("master_repl_offset").parse::<u64>().unwrap();
    until(async || replica.info("master_link_status") == "up").await;
    let written = offset(primary);
    until(async || offset(replica) >= written).await;
}

/// Waits until the only process on a server has asked for the offset of its last write.
pub(crate) async fn until_offset_is_known(server: &Server) {
    // Each check of a connection is a `DEL` and an `INFO`.
    let before = calls(server, "del");
    until(async || calls(server, "del") >= before + 3).await;
}

/// Waits until the reads of a cache go to this server. It invalidates nothing.
pub(crate) async fn until_connected(cache: &HydraCache, server: &Server) {
    until(async || {
        let key = unique();
        cache.get_or_insert_with(&key, CacheOptions::new(), || async { 0 }).await.unwrap();
        server.command(&["KEYS", &format!("*{key}")]) != "*0\r\n"
    })
    .await;
}

/// A process that can be kept from connecting, as a frozen one is.
pub(crate) struct Late {
    pub(crate) process: Process,
    is_held: Arc<AtomicBool>,
}

impl Late {
    pub(crate) fn new(url: &str, source: &Arc<AtomicU32>) -> Self {
        Self::with_lease(url, source, Duration::from_secs(1))
    }

    pub(crate) fn with_lease(url: &str, source: &Arc<AtomicU32>, lease: Duration) -> Self {
        let is_held = Arc::new(AtomicBool::new(false));
        let asked = Arc::clone(&is_held);
        let server = RedisServer::new(url).credentials(move || {
            let login = RedisCredentials::new("any").user("default");
            std::future::ready(if asked.load(Ordering::SeqCst) { Err("it is held") } else { Ok(login) })
        });
        let cache = HydraCache::local()
            .tier(RedisTier::connect(server))
            .tier_timeout(PATIENT)
            .near_lease(lease)
            .build();
        Self { process: Process { cache, source: Arc::clone(source), loads: Arc::default() }, is_held }
    }

    /// Its present connection stays open.
    pub(crate) fn hold(&self) {
        self.is_held.store(true, Ordering::SeqCst);
    }

    pub(crate) async fn connect_to(&self, server: &Server) {
        self.is_held.store(false, Ordering::SeqCst);
        until_connected(&self.process.cache, server).await;
    }
}

/// A process that starts after the promotion stores the number. Then `writer` changes it.
async fn write_behind_a_new_process(writer: &Process, new: RedisTier) -> Process {
    let reader = Process::patient(new, &writer.source);
    reader.share("key").await;
    writer.source.store(1, Ordering::SeqCst);
    writer.cache.invalidate_tag("numbers").await.unwrap();
    reader.cache.catch_up().await.unwrap();
    assert_eq!(reader.read("key").await, 0, "only the former primary has the invalidation");
    reader
}

/// What both read when the writer has reached the new primary.
async fn numbers(writer: &Process, reader: &Process, primary: &Server) -> [u32; 2] {
    until_connected(&writer.cache, primary).await;
    reader.cache.catch_up().await.unwrap();
    [writer.read("key").await, reader.read("key").await]
}

fn after_a_lost_write(prepare: fn(RedisTier) -> RedisTier) -> Option<[u32; 2]> {
    let former = Server::start()?;
    let next = former.replica();
    let writer = Process::patient(prepare(RedisTier::connect(any_of(&[&former, &next]))), &Arc::default());
    run(async {
        until_connected(&writer.cache, &former).await;
        promote(&next);
        let reader = write_behind_a_new_process(&writer, next.tier()).await;
        demote(&former, &next);
        Some(numbers(&writer, &reader, &next).await)
    })
}

#[test]
fn a_write_on_the_former_primary_is_final() {
    on_both_servers(|| {
        let Some(numbers) = after_a_lost_write(|tier| tier) else { return };
        assert_eq!(numbers, [1, 1]);
        let with_bug = after_a_lost_write(RedisTier::with_unnoticed_losses);
        assert_eq!(with_bug, Some([0, 0]), "the bug was not detected");
    });
}

/// A full server deletes markers instead of changing them. If it has none of them, its offset stays the same.
#[test]
fn it_is_final_if_a_full_former_primary_has_nothing_to_delete() {
    on_both_servers(|| {
        let Some(former) = Server::start() else { return };
        // A ping of the replica would advance the offset.
        former.set("repl-ping-replica-period", "3600");
        let next = former.replica();
        former.set("maxmemory", "1");
        let writer = Process::patient(RedisTier::connect(any_of(&[&former, &next])), &Arc::default());
        run(async {
            writer.cache.invalidate_tag("other").await.unwrap();
            until_replicated(&former, &next).await;
            promote(&next);
            let reader = write_behind_a_new_process(&writer, next.tier()).await;
            until_offset_is_known(&former).await;
            demote(&former, &next);
            assert_eq!(numbers(&writer, &reader, &next).await, [1, 1]);
        });
    });
}

/// The new primary has markers of the writer, but not its last ones.
#[test]
fn it_is_final_if_only_the_last_write_is_lost() {
    let _turn = turn();
    // On a full server, the last write removes its markers instead of setting new ones.
    for (is_full, protocol) in [(false, "resp3"), (true, "resp3"), (true, "resp2")] {
        let Some(former) = Server::start() else { return };
        let next = former.replica();
        let url = format!("{}?protocol={protocol}", any_of(&[&former, &next]));
        let writer = Process::patient(RedisTier::connect(url), &Arc::default());
        run(async {
            writer.cache.invalidate_tag("numbers").await.unwrap();
            until_replicated(&former, &next).await;
            promote(&next);
            if is_full {
                former.set("maxmemory", "1");
            }
            let reader = write_behind_a_new_process(&writer, next.tier()).await;
            demote(&former, &next);
            assert_eq!(numbers(&writer, &reader, &next).await, [1, 1]);
        });
    }
}

#[test]
fn it_is_final_if_the_new_primary_is_full() {
    let _turn = turn();
    let Some(former) = Server::start() else { return };
    let next = former.replica();
    let writer = Process::patient(RedisTier::connect(any_of(&[&former, &next])), &Arc::default());
    run(async {
        until_connected(&writer.cache, &former).await;
        promote(&next);
        let reader = write_behind_a_new_process(&writer, next.tier()).await;
        next.set("maxmemory", "1");
        demote(&former, &next);
        until(async || reader.read("key").await == 1).await;
    });
}

#[test]
fn it_is_final_with_sentinel_and_without_tracking() {
    let _turn = turn();
    let Some(former) = Server::start() else { return };
    let next = former.replica();
    let sentinel = Server::sentinel(former.port);
    let url = format!("redis-sentinel://127.0.0.1:{}?protocol=resp2#main", sentinel.port);
    let writer = Process::patient(RedisTier::connect(&url), &Arc::default());
    run(async {
        until_connected(&writer.cache, &former).await;
        // On a busy machine, Sentinel would demote it before the write.
        former.command(&["ACL", "SETUSER", "default", "-slaveof", "-replicaof"]);
        until(async || sentinel.command(&["SENTINEL", "FAILOVER", "main"]) == "+OK\r\n").await;
        let primary = || sentinel.command(&["SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main"]);
        until(async || primary().contains(&next.port.to_string())).await;
        let reader = write_behind_a_new_process(&writer, RedisTier::connect(&url)).await;
        former.command(&["ACL", "SETUSER", "default", "+@all"]);
        // Sentinel would wait ten seconds with that.
        demote(&former, &next);
        assert_eq!(numbers(&writer, &reader, &next).await, [1, 1]);
    });
}

/// A server remembers only one former primary, so the third knows nothing of the first.
#[test]
fn it_is_final_after_two_failovers() {
    let _turn = turn();
    let Some(first) = Server::start() else { return };
    let second = first.replica();
    promote(&second);
    let third = second.replica();
    promote(&third);
    let writer = Process::patient(RedisTier::connect(any_of(&[&first, &third])), &Arc::default());
    run(async {
        let reader = write_behind_a_new_process(&writer, third.tier()).await;
        demote(&first, &third);
        assert_eq!(numbers(&writer, &reader, &third).await, [1, 1]);
    });
}

#[test]
fn it_is_final_if_the_former_primary_restarts_before_its_demotion() {
    let _turn = turn();
    let Some(mut former) = Server::start() else { return };
    let next = former.replica();
    let writer = Late::new(&any_of(&[&former, &next]), &Arc::default());
    run(async {
        writer.connect_to(&former).await;
        promote(&next);
        let reader = write_behind_a_new_process(&writer.process, next.tier()).await;
        writer.hold();
        restart_later(&mut former).await;
        writer.connect_to(&former).await;
        demote(&former, &next);
        assert_eq!(numbers(&writer.process, &reader, &next).await, [1, 1]);
    });
}

/// Restarts a server so late that its uptime, which counts whole seconds, shows what has happened before.
pub(crate) async fn restart_later(server: &mut Server) {
    let uptime = || server.info("uptime_in_seconds").parse::<u64>().unwrap();
    let before = uptime();
    until(async || uptime() >= before + 5).await;
    server.kill();
    server.restart();
}

#[test]
fn it_is_final_behind_a_proxy_that_shows_only_the_run_id() {
    let _turn = turn();
    let Some(former) = Server::start() else { return };
    let next = former.replica();
    let [to_former, to_next] = [&former, &next].map(|server| {
        let (proxy, info) = (Proxy::to(&server.url()), format!("run_id:{}\r\n", server.info("run_id")));
        proxy.replace(move |name| (name == "INFO").then(|| vec!["ECHO".to_owned(), info.clone()]));
        proxy
    });
    let both = format!("{},{}", to_former.url, to_next.url.trim_start_matches("redis://"));
    let writer = Process::patient(RedisTier::connect(both), &Arc::default());
    run(async {
        promote(&next);
        let reader = write_behind_a_new_process(&writer, RedisTier::connect(&to_next.url)).await;
        demote(&former, &next);
        assert_eq!(numbers(&writer, &reader, &next).await, [1, 1]);
    });
}

#[test]
fn it_is_final_in_a_cluster() {
    let _turn = turn();
    let Some(cluster) = Cluster::start() else { return };
    let former = &cluster.nodes[cluster.home("hydracache").0];
    let bus_port = free_port().to_string();
    let arguments = ["--cluster-enabled", "yes", "--cluster-port", &bus_port];
    let next = Server::with(tempfile::tempdir().unwrap(), &arguments).unwrap();
    let id = former.command(&["CLUSTER", "MYID"]).lines().nth(1).unwrap().to_owned();
    former.command(&["CLUSTER", "MEET", "127.0.0.1", &next.port.to_string(), &bus_port]);
    let writer = Late::new(&former.url(), &Arc::default());
    run(async {
        until(async || next.command(&["CLUSTER", "REPLICATE", &id]) == "+OK\r\n").await;
        until_replicated(former, &next).await;
        until(async || next.command(&["CLUSTER", "INFO"]).contains("cluster_state:ok")).await;
        writer.connect_to(former).await;
        writer.hold();
        // The nodes cannot be cut off from each other here. So the replica misses the write, and the value
        // that would have been loaded before it is stored afterwards.
        next.set("masterauth", "wrong");
        next.command(&["CLIENT", "KILL", "TYPE", "master"]);
        writer.process.cache.invalidate_tag("numbers").await.unwrap();
        assert_eq!(next.command(&["CLUSTER", "FAILOVER", "TAKEOVER"]), "+OK\r\n");
        until(async || former.info("role") == "slave").await;
        let reader = Process::patient(next.tier(), &writer.process.source);
        reader.share("key").await;
        reader.source.store(1, Ordering::SeqCst);
        writer.connect_to(&next).await;
        assert_eq!(numbers(&writer.process, &reader, &next).await, [1, 1]);
    });
}

/// The next message of the writer shows the gap, also to a process that has never heard of the writer.
#[test]
fn it_is_final_on_a_bus() {
    let _turn = turn();
    let Some(former) = Server::start() else { return };
    let next = former.replica();
    let process = |url| HydraCache::local().invalidation_bus(RedisBus::connect(url).unwrap()).build();
    promote(&next);
    let (writer, reader) = (process(any_of(&[&former, &next])), process(next.url()));
    run(async {
        reader.put("key", 0, CacheOptions::new()).await.unwrap();
        writer.invalidate_key("key").await.unwrap();
        assert!(reader.contains_key("key").await, "only the former primary has the invalidation");
        demote(&former, &next);
        writer.invalidate_key("other").await.unwrap();
        until(async || !reader.contains_key("key").await).await;
    });
}
