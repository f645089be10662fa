//! A cluster of three processes under load, while nodes are killed, paused and cut off: no read is older than
//! an invalidation that was confirmed before it began.
//!
//! | file | contains |
//! |---|---|
//! | `node.rs` | what each process does: it reads, writes and logs both |
//! | `process.rs` | starts, kills and pauses a process |
//! | `sockets.rs` | which process has opened a connection, so that a proxy can refuse it |
//! | `outages.rs` | the loss of a majority, and a writer that is cut off |
//! | `incidents.rs` | a source that hangs, and a one-way partition |
//! | `turnover.rs` | a node that keeps crashing, and an address that passes to another installation |
//! | `checker.rs` | finds stale reads in the logs |
//!
//! `HYDRACACHE_CLUSTER_FAULTS` is the number of faults of each kind. The default is 3.

#![allow(clippy::unwrap_used, reason = "a test may unwrap")]

mod checker;
mod incidents;
mod node;
mod outages;
mod process;
mod sockets;
mod turnover;

use std::time::Duration;

use libtest_mimic::{Arguments, Failed, Trial};
use test_tools::proxy;

use checker::Report;
use process::Cluster;

fn main() {
    // The test starts its own program for each node.
    if let Some(settings) = node::Settings::from_arguments() {
        return node::run(&settings);
    }
    let tests = vec![
        Trial::test("reads_do_not_wait_for_a_dead_owner", reads_do_not_wait_for_a_dead_owner),
        Trial::test("no_read_is_stale_while_nodes_fail", no_read_is_stale_while_nodes_fail),
        Trial::test(
            "a_paused_node_without_leases_returns_old_values",
            a_paused_node_without_leases_returns_old_values,
        ),
        Trial::test(
            "no_read_is_stale_after_a_majority_returns",
            outages::no_read_is_stale_after_a_majority_returns,
        ),
        Trial::test(
            "no_read_is_stale_if_a_writer_is_cut_off",
            outages::no_read_is_stale_if_a_writer_is_cut_off,
        )
        .with_ignored_flag(!cfg!(target_os = "linux")),
        Trial::test(
            "leases_before_the_backlog_return_old_values",
            outages::leases_before_the_backlog_return_old_values,
        ),
        Trial::test(
            "no_read_is_stale_or_slow_beside_a_silent_node",
            incidents::no_read_is_stale_or_slow_beside_a_silent_node,
        ),
        // These two run only in the soak. Other tests have each incident once, without load.
        Trial::test("no_read_is_stale_in_a_crash_loop", turnover::no_read_is_stale_in_a_crash_loop)
            .with_ignored_flag(true),
        Trial::test("no_read_is_stale_beside_a_stranger", turnover::no_read_is_stale_beside_a_stranger)
            .with_ignored_flag(true),
        Trial::test(
            "a_stranger_at_the_address_of_an_owner_answers_no_load",
            turnover::a_stranger_at_the_address_of_an_owner_answers_no_load,
        ),
    ];
    libtest_mimic::run(&Arguments::from_args(), tests).exit();
}

/// Longer than an election and the end of all leases, so that the others confirm invalidations meanwhile.
const LONG: Duration = Duration::from_secs(7);

/// Each key has an owner, and one of the owners is paused.
fn reads_do_not_wait_for_a_dead_owner() -> Result<(), Failed> {
    let mut cluster = Cluster::start(None)?;
    cluster.pause(0, 2 * LONG)?;
    let report = cluster.stop()?;
    // Until the others notice that it is dead.
    if report.slowest[1..].iter().all(|slowest| *slowest < LONG) {
        return Ok(());
    }
    Err(format!("reads have waited for too long: {report:?}").into())
}

const EXTRA_FAULTS: usize = 10;

fn faults() -> u32 {
    std::env::var("HYDRACACHE_CLUSTER_FAULTS")
        .map_or(3, |faults| faults.parse().expect("`HYDRACACHE_CLUSTER_FAULTS` must be a number"))
}

fn no_read_is_stale_while_nodes_fail() -> Result<(), Failed> {
    let mut cluster = Cluster::start(None)?;
    // On a busy machine the nodes work more slowly, so they get more faults and with them more time.
    for fault in 0..faults() as usize + EXTRA_FAULTS {
        if fault >= faults() as usize && cluster.report()?.has_enough_work() {
            break;
        }
        let node = fault % 3;
        cluster.kill_and_restart(node)?;
        cluster.pause(node + 1, LONG)?;
        cluster.cut(node + 2, LONG);
    }
    let report = cluster.stop()?;
    println!("{} reads, {} stale: {report:?}", report.reads, report.stale.len());
    report.check()
}

/// Shows that the test can fail. A paused node may receive the missed invalidations before it is asked for a
/// value, so several pauses may be necessary.
fn a_paused_node_without_leases_returns_old_values() -> Result<(), Failed> {
    let mut reports = Vec::new();
    while reports.len() < 10 {
        let mut cluster = Cluster::start(Some("ReadsNeedNoLease"))?;
        cluster.pause(0, LONG)?;
        let report: Report = cluster.stop()?;
        if !report.stale.is_empty() {
            return Ok(());
        }
        reports.push(report);
    }
    Err(format!("no stale read was found: {reports:?}").into())
}
