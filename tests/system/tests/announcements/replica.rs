//! Runs the bank in child processes, which read commands from their standard input.

use std::collections::HashMap;
use std::io::{BufRead as _, BufReader, Lines, Write as _};
use std::path::PathBuf;
use std::process::{Child, ChildStdout, Stdio};
use std::sync::atomic::Ordering;
use std::time::Duration;

use hydracache::bus::RedisBus;
use hydracache::tier::{DiskTier, Marker, RedisTier};
use hydracache::{HydraCache, LocalBuilder, Runtime};
use hydracache_cluster::HydraCluster;
use hydracache_runtime::{PlantedBug, plant};
use serde::{Deserialize, Serialize};
use tempfile::TempDir;
use test_tools::servers::redis;
use test_tools::wait::until_blocking;

use crate::HUNG;
use crate::bank::{End, LOADS, Rows, Running, Way, balance};

/// How long after its writer a commit may land. Shorter than the default, but a busy machine keeps it.
pub(crate) const LATEST_COMMIT: Duration = Duration::from_secs(5);

const SETUP: &str = "BANK_REPLICA";

/// Tells an answer from the lines of the test harness.
const ANSWER: &str = "answer: ";

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Place {
    Tier,
    Bus,
    Disk,
    Cluster,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Setup {
    place: Place,
    folder: PathBuf,
    name: String,
    /// Of Redis, or of the first node.
    pub(crate) address: String,
    pub(crate) is_caching: bool,
    /// The position in [`PlantedBug::ALL`].
    bug: Option<usize>,
}

/// Replicas that share their rows and their invalidations.
pub(crate) struct Site {
    pub(crate) setup: Setup,
    pub(crate) rows: Rows,
    _folder: TempDir,
}

impl Site {
    /// `None` if the place needs Redis, and there is none.
    pub(crate) fn new(place: Place, bug: Option<PlantedBug>) -> Option<Self> {
        let folder = tempfile::tempdir().unwrap();
        let setup = Setup {
            place,
            folder: folder.path().to_owned(),
            name: format!("{:x}", u128::from_le_bytes(*Marker::random().as_bytes())),
            address: if matches!(place, Place::Tier | Place::Bus) { redis()? } else { String::new() },
            is_caching: true,
            bug: PlantedBug::ALL.iter().position(|one| Some(*one) == bug),
        };
        Some(Self { rows: Rows(setup.folder.clone()), setup, _folder: folder })
    }

    pub(crate) fn start(&mut self) -> Replica {
        let (replica, address) = self.setup.start();
        if self.setup.address.is_empty() {
            self.setup.address = address;
        }
        replica
    }
}

impl Setup {
    /// Also returns the address of a node.
    pub(crate) fn start(&self) -> (Replica, String) {
        let mut process = test_tools::child::this_program()
            .args(["--exact", "replica::obeys", "--nocapture"])
            .env(SETUP, serde_json::to_string(self).unwrap())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut replica =
            Replica { answers: BufReader::new(process.stdout.take().unwrap()).lines(), process };
        let address = replica.answer();
        (replica, address)
    }

    /// A cache that does not flush because the machine is busy.
    pub(crate) fn cache(&self) -> LocalBuilder {
        let Self { address, name, .. } = self;
        let local = HydraCache::local().enabled(self.is_caching).abandoned_write_timeout(LATEST_COMMIT);
        match self.place {
            Place::Tier => local.tier(RedisTier::connect(address).prefix(name)).near_lease(HUNG),
            Place::Bus => {
                local.invalidation_bus(RedisBus::connect(address).unwrap().stream(name).max_lag(HUNG))
            }
            Place::Disk => local.tier(DiskTier::open(self.folder.join("cache"))),
            Place::Cluster => local,
        }
        .tier_timeout(HUNG)
    }
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) enum Order {
    Read(u64),
    /// Calls `catch_up`, and reads.
    Job(u64),
    Begin(Way, u64),
    End(End, u64),
    /// The number of hits of the read.
    Hits,
    Loads,
    Repairs,
}

/// Dropping it is a `kill -9`.
pub(crate) struct Replica {
    process: Child,
    answers: Lines<BufReader<ChildStdout>>,
}

impl Replica {
    pub(crate) fn ask(&mut self, order: Order) -> u64 {
        writeln!(self.process.stdin.as_ref().unwrap(), "{}", serde_json::to_string(&order).unwrap()).unwrap();
        self.answer().parse().unwrap()
    }

    fn answer(&mut self) -> String {
        let answer = |line: String| Some(line.split_once(ANSWER)?.1.to_owned());
        self.answers.by_ref().map(Result::unwrap).find_map(answer).expect("the replica is alive")
    }

    /// Whether a read of this row is a hit.
    pub(crate) fn hits(&mut self, id: u64) -> bool {
        let before = self.ask(Order::Hits);
        self.ask(Order::Read(id));
        self.ask(Order::Hits) > before
    }

    pub(crate) fn warm(&mut self, id: u64) {
        until_blocking("the row is cached", || self.hits(id));
    }

    pub(crate) fn exit(mut self) {
        drop(self.process.stdin.take());
        assert!(self.process.wait().unwrap().success());
    }
}

impl Drop for Replica {
    fn drop(&mut self) {
        // Both fail only if the process has already exited.
        _ = self.process.kill();
        _ = self.process.wait();
    }
}

/// The `main` of a replica.
#[test]
fn obeys() {
    let Ok(setup) = std::env::var(SETUP) else { return };
    let setup: Setup = serde_json::from_str(&setup).unwrap();
    let _bug = setup.bug.map(|at| plant(PlantedBug::ALL[at]));
    Rows(setup.folder.clone()).use_here();
    let tokio = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
    let (runtime, node) = tokio.block_on(install(&setup));
    println!("{ANSWER}{}", node.as_ref().map_or_default(|node| node.address().to_string()));
    let mut writes = HashMap::new();
    for line in std::io::stdin().lines() {
        let order = serde_json::from_str(&line.unwrap()).unwrap();
        println!("{ANSWER}{}", tokio.block_on(obey(order, &runtime, &mut writes)));
    }
    if let Some(node) = node {
        tokio.block_on(node.stop()).unwrap();
    }
}

async fn install(setup: &Setup) -> (Runtime, Option<std::sync::Arc<HydraCluster>>) {
    if setup.place != Place::Cluster {
        return (Runtime::builder().cache(setup.cache()).install().unwrap(), None);
    }
    let node =
        HydraCluster::builder("bank").node_id(format!("n{}", std::process::id())).listen("127.0.0.1:0");
    let node = if setup.address.is_empty() { node } else { node.seed(&setup.address).without_vote() };
    let node = node.start().await.unwrap();
    let runtime = Runtime::builder().cluster_cache(node.member_cache().local(setup.cache())).await.unwrap();
    test_tools::wait::until("the node has joined", async || node.has_lease()).await;
    (runtime.install().unwrap(), Some(node))
}

async fn obey(order: Order, runtime: &Runtime, writes: &mut HashMap<u64, Running>) -> u64 {
    match order {
        Order::Read(id) => balance(id).await,
        Order::Job(id) => {
            runtime.catch_up().await.unwrap();
            balance(id).await
        }
        Order::Begin(way, id) => {
            writes.insert(id, Running::begin(runtime, way, id).await);
            0
        }
        Order::End(end, id) => {
            writes.remove(&id).unwrap().end(end).await;
            0
        }
        Order::Hits => balance::stats().hits,
        Order::Loads => LOADS.load(Ordering::SeqCst),
        Order::Repairs => runtime.default_cache().stats().repaired_writes,
    }
}
