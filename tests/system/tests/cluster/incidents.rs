//! One node is silent but alive. The others must neither wait for it nor flood it.

use libtest_mimic::Failed;

use crate::LONG;
use crate::node::{NODES, READERS};
use crate::process::Cluster;

/// The default of `max_extra_loads`.
const BUDGET: usize = 4;

/// `cargo xtask prove` reads what it prints.
pub(crate) fn no_read_is_stale_or_slow_beside_a_silent_node() -> Result<(), Failed> {
    // A cluster for each fault, because the others avoid the node after the first one.
    for hangs in [true, false] {
        let mut cluster = Cluster::start(None)?;
        if hangs {
            cluster.hang_source(2, LONG)?;
        } else {
            cluster.swallow(2, LONG);
        }
        let report = cluster.stop()?;
        let longest = report.slowest[0].max(report.slowest[1]);
        println!("{} reads, {} stale", report.reads, report.stale.len());
        println!(
            "longest healthy read in ms: {}; most loads at once: {}",
            longest.as_millis(),
            report.most_loads
        );
        let is_flooded = report.most_loads > (NODES.len() * READERS + BUDGET) as u64;
        if !report.stale.is_empty() || longest >= LONG * 3 / 4 || is_flooded {
            return Err(format!("a stale read, a slow read, or too many loads: {report:#?}").into());
        }
    }
    Ok(())
}
