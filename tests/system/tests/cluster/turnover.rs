//! A node that dies soon after each start, and an address that passes to another installation.

use std::net::TcpListener;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use hydracache::cluster::ClusterControlPlane as _;
use hydracache::{HydraCache, Runtime};
use hydracache_cluster::{HydraCluster, HydraClusterBuilder};
use libtest_mimic::Failed;
use tempfile::TempDir;

use crate::node::{version, write_version};
use crate::process::Cluster;
use crate::proxy::Proxy;
use crate::{LONG, faults};

/// From before the others find the node, in milliseconds. At the latest, it dies when it has a vote.
const LIFETIMES: [u64; 5] = [60_000, 400, 800, 1_200, 1_600];

/// The two healthy nodes must confirm writes after each crash.
pub(crate) fn no_read_is_stale_in_a_crash_loop() -> Result<(), Failed> {
    let mut cluster = Cluster::start(None)?;
    for lifetime in LIFETIMES.into_iter().cycle().take(2 * faults() as usize) {
        cluster.crash_after_start(1, Duration::from_millis(lifetime))?;
    }
    check(cluster)
}

/// The stranger's source has only the first version of each key.
pub(crate) fn no_read_is_stale_beside_a_stranger() -> Result<(), Failed> {
    let mut cluster = Cluster::with_seeds(2, None)?;
    let silent = TcpListener::bind("127.0.0.1:0")?;
    for fault in 0..faults() {
        // It waits for the rest of its installation, or founds its own cluster.
        let seed = if fault % 2 == 0 { Some(silent.local_addr()?) } else { None };
        cluster.lend_address(2, seed, LONG)?;
    }
    check(cluster)
}

fn check(cluster: Cluster) -> Result<(), Failed> {
    let report = cluster.stop()?;
    println!("{} reads, {} stale; {} confirmed writes", report.reads, report.stale.len(), report.confirmed);
    if report.stale.is_empty() { Ok(()) } else { Err(format!("stale reads: {report:#?}").into()) }
}

const KEYS: u32 = 40;

/// A node in this process, whose source has one version of all keys.
struct Installed {
    node: Arc<HydraCluster>,
    cache: HydraCache,
    runtime: Runtime,
    source: TempDir,
}

impl Installed {
    async fn start(settings: HydraClusterBuilder, latest: u64) -> Result<Self, Failed> {
        let source = tempfile::tempdir()?;
        for key in 0..KEYS {
            write_version(source.path(), &key.to_string(), latest)?;
        }
        let node = settings.start().await?;
        let cache = node.member_cache().start().await?;
        let runtime =
            Runtime::builder().cache(cache.clone()).provide::<Path>(source.path().into()).build()?;
        runtime.serve_peers();
        Ok(Self { node, cache, runtime, source })
    }
}

/// For some seconds after its address has passed on, a node still counts as the owner of its keys.
#[tokio::main(worker_threads = 2)]
pub(crate) async fn a_stranger_at_the_address_of_an_owner_answers_no_load() -> Result<(), Failed> {
    let settings = |node_id| HydraCluster::builder("race").node_id(node_id).listen("127.0.0.1:0");
    let stranger = Installed::start(settings("x"), 0).await?;
    let asking = Installed::start(settings("a"), 1).await?;
    let (proxy, listener) = (Proxy::start()?, TcpListener::bind("127.0.0.1:0")?);
    let address = listener.local_addr()?;
    drop(listener);
    proxy.set_target(Some(address));
    let owner = settings("b").listen(address.to_string()).advertise(proxy.address().to_string());
    let _owner = Installed::start(owner.seed(asking.node.address().to_string()), 1).await?;
    // An owner answers only if its log is at least as long as that of the node that asks. Writes also give
    // the owner the time to announce its functions.
    let is_serving = || asking.node.membership().nodes().owners().all(|node| !node.loaders().is_empty());
    while !is_serving() || stranger.node.status().position < asking.node.status().position + 20 {
        stranger.cache.invalidate_tag("other").await?;
    }

    proxy.set_target(Some(stranger.node.address()));
    for key in (0..KEYS).map(|key| key.to_string()) {
        if asking.runtime.scope(version(asking.source.path(), &key)).await? != 1 {
            return Err(format!("the key {key} has the stranger's value").into());
        }
    }
    Ok(())
}
