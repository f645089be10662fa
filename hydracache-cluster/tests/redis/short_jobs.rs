//! A process that invalidates once and exits, while it is still connecting.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use std::{env, thread};

use hydracache_cluster::{RedisBus, RedisCredentials, RedisServer, RedisTier};
use hydracache_runtime::HydraCache;

use crate::cluster::Cluster;
use crate::process::{PATIENT, Process, run};
use crate::proxy::far_away;
use crate::server::{Server, free_port, unique};
use crate::{speed, turn};

/// The URL, the seconds that `credentials` takes, and the prefix. It marks a process that a test has started.
const JOB: &str = "SHORT_JOB";

fn with_slow_login(url: &str, seconds: u64) -> RedisServer {
    RedisServer::new(url).credentials(move || async move {
        tokio::time::sleep(Duration::from_secs(seconds)).await;
        Ok::<_, String>(RedisCredentials::new("any").user("default"))
    })
}

/// It does nothing unless a test below has started it.
#[test]
fn job() {
    let Ok(job) = env::var(JOB) else { return };
    let words: Vec<_> = job.splitn(3, ' ').collect();
    tracing_subscriber::fmt().with_writer(std::io::stderr).init();
    let tier = RedisTier::connect(with_slow_login(words[0], words[1].parse().unwrap())).prefix(words[2]);
    let cache = HydraCache::local().tier(tier).build();
    // As an annotated write does, it goes on without the confirmation.
    drop(run(async { cache.invalidate_tag("numbers").await }));
}

/// Returns its log.
fn run_job(url: &str, login_seconds: u64, prefix: &str) -> String {
    let mut job = test_tools::child::this_program();
    job.args(["--exact", "short_jobs::job", "--nocapture"])
        .env(JOB, format!("{url} {login_seconds} {prefix}"));
    let output = job.output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stderr).unwrap()
}

fn arrives(at: &Server, url: &str, login_seconds: u64, prefix: &str) -> bool {
    let source = Arc::default();
    let service = || Process::patient(at.tier().prefix(prefix), &source);
    run(service().share("key"));
    source.store(1, Ordering::SeqCst);
    assert_eq!(run(service().read("key")), 0, "the server has the old value");
    let log = run_job(url, login_seconds, prefix);
    println!("{url}: {log}");
    // A busy machine can exceed the time limit of the exit. Then the job must have used all of it.
    run(service().read("key")) == 1 || (!speed::is_checked() && log.contains("other processes within 5s"))
}

#[test]
fn the_invalidation_arrives_although_connecting_is_slow() {
    let _turn = turn();
    let (Some(server), Some(cluster)) = (Server::start(), Cluster::start()) else { return };
    let far = |server: &Server| far_away(server.port, Duration::from_millis(150));
    let sentinel = Server::sentinel(far(&server));
    let on_second_node = std::iter::repeat_with(unique).find(|prefix| cluster.home(prefix).0 == 1).unwrap();
    let cases = [
        (&server, server.url(), 2, unique()),
        (&cluster.nodes[1], cluster.nodes[0].url(), 2, on_second_node),
        (&server, format!("redis://127.0.0.1:{}", far(&server)), 0, unique()),
        (&server, format!("redis-sentinel://127.0.0.1:{}#main", far(&sentinel)), 0, unique()),
    ];
    let arrived = thread::scope(|scope| {
        let jobs =
            cases.map(|(at, url, seconds, prefix)| scope.spawn(move || arrives(at, &url, seconds, &prefix)));
        jobs.map(|job| job.join().unwrap())
    });
    assert_eq!(arrived, [true; 4]);
}

#[test]
fn a_job_waits_one_second_for_a_server_that_refuses_connections() {
    let url = format!("redis://127.0.0.1:{}", free_port());
    let (log, most) = (run_job(&url, 0, "any"), if speed::is_checked() { 1 } else { 4 });
    assert!((1..=most).any(|seconds| log.contains(&format!("other processes within {seconds}s"))), "{log}");
    assert!(log.contains("\nhydracache: the process exits with unsent invalidations"), "{log}");
}

#[test]
fn a_job_whose_invalidation_has_arrived_prints_nothing_of_it() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let log = run_job(&server.url(), 0, "any");
    assert_eq!(log.contains("unsent invalidations"), log.contains("other processes within"), "{log}");
}

#[test]
fn drain_waits_for_a_login_that_takes_longer_than_a_call_may() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let slow = || with_slow_login(&server.url(), 5);
    let caches = [
        HydraCache::local().tier(RedisTier::connect(slow())).build(),
        HydraCache::local().invalidation_bus(RedisBus::connect(slow()).unwrap()).build(),
    ];
    for cache in caches {
        cache.invalidate_tag("numbers").fire();
        run(cache.drain(2 * PATIENT)).unwrap();
    }
    assert!(server.command(&["XRANGE", "hydracache:invalidations", "-", "+"]).contains("numbers"));
}
