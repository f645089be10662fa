//! Writes that the cluster cannot confirm: without a majority, and on a node that is cut off.

use std::time::Duration;

use hydracache_cluster::core::CONFIRM_WITHIN;
use libtest_mimic::Failed;

use crate::checker::Report;
use crate::process::{Cluster, Loss};

/// What a busy machine may add to the timeout of a write.
const SCHEDULING: Duration = Duration::from_secs(2);

/// `HYDRACACHE_CLUSTER_OUTAGES` is the number of runs in which nodes are killed. Each prints its time.
pub(crate) fn no_read_is_stale_after_a_majority_returns() -> Result<(), Failed> {
    let kills = std::env::var("HYDRACACHE_CLUSTER_OUTAGES").map_or(Ok(1), |runs| runs.parse())?;
    for (run, loss) in std::iter::repeat_n(Loss::Killed, kills).chain([Loss::Paused]).enumerate() {
        let mut cluster = Cluster::start(None)?;
        let back_after = cluster.lose_majority(run, loss)?;
        println!("{loss:?}: all nodes have a lease again after {back_after:.1?}");
        let report = cluster.stop()?;
        check(&report, &report.older_than_any_write, run % 3)?;
    }
    Ok(())
}

/// The other nodes do return old values meanwhile. So the checker would find a write that only claims to be
/// confirmed.
pub(crate) fn no_read_is_stale_if_a_writer_is_cut_off() -> Result<(), Failed> {
    let mut cluster = Cluster::start(None)?;
    cluster.isolate(0)?;
    let report = cluster.stop()?;
    if report.unconfirmed == 0 || report.older_than_any_write.is_empty() {
        return Err(format!("the writer was not cut off: {report:?}").into());
    }
    check(&report, &report.stale, 0)
}

/// Shows that the first test can fail. The survivor has founded the cluster, so it usually leads, and an
/// election delays its backlog. The paused nodes may happen to have no old value, so several runs may be
/// necessary.
pub(crate) fn leases_before_the_backlog_return_old_values() -> Result<(), Failed> {
    for _ in 0..10 {
        let mut cluster = Cluster::start(Some("OutageKeepsValues"))?;
        cluster.lose_majority(0, Loss::Paused)?;
        if !cluster.stop()?.older_than_any_write.is_empty() {
            return Ok(());
        }
    }
    Err("no stale read was found".into())
}

fn check(report: &Report, stale: &[String], writer: usize) -> Result<(), Failed> {
    println!(
        "{} reads, {} stale; the longest write took {:.2?}",
        report.reads,
        stale.len(),
        report.slowest_writes[writer]
    );
    if stale.is_empty() && report.slowest_writes[writer] < CONFIRM_WITHIN + SCHEDULING {
        return Ok(());
    }
    Err(format!("stale reads, or a write that has waited for too long: {report:#?}").into())
}
