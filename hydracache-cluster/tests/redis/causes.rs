//! Errors and warnings name the server and the cause that an operator must look at.

use std::io::{BufRead, BufReader, Lines};
use std::process::{Child, ChildStderr, Stdio};
use std::sync::Arc;
use std::{env, thread};

use hydracache_cluster::RedisTier;

use crate::cluster::Cluster;
use crate::process::{PATIENT, Process, run, until};
use crate::server::Server;
use crate::topology::{assert_shared, problem};
use crate::turn;

/// The URL. It marks a process that a test has started.
const SERVICE: &str = "IDLE_SERVICE";

/// It does nothing unless a test below has started it.
#[test]
fn service() {
    let Ok(url) = env::var(SERVICE) else { return };
    tracing_subscriber::fmt().with_writer(std::io::stderr).init();
    let _process = Process::patient(RedisTier::connect(url), &Arc::default());
    // The test kills it earlier, unless it waits in vain for a warning.
    thread::sleep(2 * PATIENT);
}

/// A process with a tier, and its log. Dropping it kills the process.
struct Service(Child, Lines<BufReader<ChildStderr>>);

impl Service {
    fn start(url: &str) -> Self {
        let mut command = test_tools::child::this_program();
        command.args(["--exact", "causes::service", "--nocapture"]).env(SERVICE, url);
        let mut child = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
        let log = BufReader::new(child.stderr.take().unwrap()).lines();
        Self(child, log)
    }

    fn assert_logs(&mut self, text: &str) {
        assert!(self.1.any(|line| line.unwrap().contains(text)), "the log lacks `{text}`");
    }

    fn rest_of_log(mut self) -> Vec<String> {
        self.0.kill().unwrap();
        self.1.by_ref().map(Result::unwrap).collect()
    }
}

impl Drop for Service {
    fn drop(&mut self) {
        // Both fail only if the process has already exited.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[test]
fn an_error_of_the_primary_shows_its_address_and_not_that_of_the_sentinel() {
    let _turn = turn();
    let Some(mut primary) = Server::start() else { return };
    let sentinel = Server::sentinel(primary.port);
    primary.kill();
    let (primary, sentinel) = (primary.port, sentinel.port);
    let problem = problem(RedisTier::connect(format!("redis-sentinel://127.0.0.1:{sentinel}#main")));
    let place = format!("the primary 127.0.0.1:{primary} (named by the Sentinel 127.0.0.1:{sentinel})");
    assert!(problem.contains(&format!("{place}: Connection refused")), "{problem}");
}

#[test]
fn an_error_of_a_node_shows_its_address_and_not_that_of_the_url() {
    let _turn = turn();
    let Some(cluster) = Cluster::start() else { return };
    let home = cluster.home("hydracache").0;
    let (node, other) = (&cluster.nodes[home], &cluster.nodes[(home + 1) % 3]);
    node.set("requirepass", "sesame");
    let problem = problem(other.tier());
    let place = format!("the node 127.0.0.1:{} (named by 127.0.0.1:{}): ", node.port, other.port);
    assert!(problem.contains(&place), "{problem}");
}

#[test]
fn the_log_shows_when_a_server_is_back_with_another_password() {
    let _turn = turn();
    let Some(mut server) = Server::with(tempfile::tempdir().unwrap(), &["--requirepass", "new"]) else {
        return;
    };
    server.kill();
    let mut service = Service::start(&format!("redis://:old@127.0.0.1:{}", server.port));
    service.assert_logs("Connection refused");
    server.restart();
    service.assert_logs("WRONGPASS");
}

#[test]
fn a_slot_that_cannot_move_is_reported_once_and_until_it_can() {
    let _turn = turn();
    let Some(mut cluster) = Cluster::start() else { return };
    let (home, slot) = cluster.home("hydracache");
    let target = (home + 1) % 3;
    cluster.migrate("hydracache");
    let source = &cluster.nodes[home];
    // The target sends the commands back.
    cluster.nodes[target].command(&["CLUSTER", "SETSLOT", &slot, "STABLE"]);
    let mut service = Service::start(&source.url());
    service.assert_logs("is moving");
    let referrals = || source.info("errorstat_ASK").trim_start_matches("count=").parse::<u32>().unwrap();
    let before = referrals();
    // The tier connects several times meanwhile.
    run(until(async || referrals() > before + 40));
    let log = service.rest_of_log();
    let lines_with = |text| log.iter().filter(|line| line.contains(text)).count();
    assert_eq!([lines_with("is moving"), lines_with("cannot move")], [0, 1], "{log:#?}");

    cluster.migrate("hydracache");
    // On a busy machine, the whole cluster would go down before the target is back.
    for node in &cluster.nodes {
        node.set("cluster-node-timeout", "600000");
    }
    cluster.nodes[target].kill();
    let [here, there] = [(); 2].map(|()| Process::patient(cluster.nodes[home].tier(), &Arc::default()));
    let is_stuck = |one: &Process| one.status().limitations.iter().any(|text| text.contains("cannot move"));
    run(async {
        until(async || is_stuck(&here) && is_stuck(&there)).await;
        let error = here.cache.invalidate_tag("numbers").await.unwrap_err().to_string();
        assert!(error.contains(&format!("moves to 127.0.0.1:{}", cluster.nodes[target].port)), "{error}");
        cluster.nodes[target].restart();
        until(async || !is_stuck(&here) && !is_stuck(&there)).await;
        assert_shared(&here, &there).await;
    });
}
