//! One process of the cluster. It writes its own keys, reads those of all nodes, and logs what it has seen.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write as _, stdin};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use hydracache::{Runtime, cached};
use hydracache_cluster::{HydraCluster, PlantedBug, plant};
use tokio::time::sleep;

/// The keys that each node writes.
pub(crate) const KEYS: usize = 4;

/// Readers in each process.
const READERS: usize = 4;

/// The nodes of the cluster.
pub(crate) const NODES: [&str; 3] = ["a", "b", "c"];

const ROLE: &str = "--node";

/// How to run a node.
#[derive(Debug, Clone)]
pub(crate) struct Settings {
    pub(crate) node_id: String,
    pub(crate) listen: String,
    /// Where the others reach it.
    pub(crate) advertise: String,
    pub(crate) seeds: String,
    pub(crate) folder: PathBuf,
    /// The name of a planted bug, or nothing.
    pub(crate) bug: String,
}

impl Settings {
    pub(crate) fn from_arguments() -> Option<Self> {
        let arguments: Vec<String> = std::env::args().skip(1).collect();
        let [role, node_id, listen, advertise, seeds, folder, bug] = &arguments[..] else { return None };
        (role == ROLE).then(|| Self {
            node_id: node_id.clone(),
            listen: listen.clone(),
            advertise: advertise.clone(),
            seeds: seeds.clone(),
            folder: folder.into(),
            bug: bug.clone(),
        })
    }

    pub(crate) fn arguments(&self) -> [&str; 7] {
        let folder = self.folder.to_str().expect("the folder has a short name");
        [ROLE, &self.node_id, &self.listen, &self.advertise, &self.seeds, folder, &self.bug]
    }
}

/// The source: a file for each key, with the latest version.
#[cached(name = "race.version", key = "{key}", skip(folder), loader)]
async fn version(folder: &Path, key: &str) -> io::Result<u64> {
    read_version(folder, key)
}

fn read_version(folder: &Path, key: &str) -> io::Result<u64> {
    fs::read_to_string(folder.join(key))?.parse().map_err(io::Error::other)
}

/// Replaces the file at once, so that no reader finds half of a number.
pub(crate) fn write_version(folder: &Path, key: &str, version: u64) -> io::Result<()> {
    let new = folder.join(format!("{key}.new"));
    fs::write(&new, version.to_string())?;
    fs::rename(new, folder.join(key))
}

/// Nanoseconds on a clock that all processes of this computer share.
fn now() -> u128 {
    let now = rustix::time::clock_gettime(rustix::time::ClockId::Monotonic);
    Duration::try_from(now).expect("the computer has started in the past").as_nanos()
}

/// Lines of the form `kind key time version duration`, with times in nanoseconds. Each one is in the file
/// before the next operation begins, also if the process is killed.
#[derive(Clone)]
struct Log(Arc<Mutex<File>>);

impl Log {
    fn write(&self, kind: char, key: &str, at: u128, version: u64) {
        let line = format!("{kind} {key} {at} {version} {}\n", now() - at);
        self.0.lock().unwrap().write_all(line.as_bytes()).expect("there is room for the log");
    }
}

/// Runs until the standard input is closed.
pub(crate) fn run(settings: &Settings) {
    let bug = (!settings.bug.is_empty()).then(|| {
        PlantedBug::ALL
            .iter()
            .copied()
            .find(|bug| format!("{bug:?}") == settings.bug)
            .expect("the bug exists")
    });
    // A bug exists on the threads that plant it.
    let plant_it = move || std::mem::forget(bug.map(plant));
    let mut runtime = tokio::runtime::Builder::new_multi_thread();
    let runtime = runtime.worker_threads(2).on_thread_start(plant_it).enable_all().build();
    let runtime = runtime.expect("there are threads");
    runtime.block_on(work(settings));
    stdin().lines().for_each(drop);
}

async fn work(settings: &Settings) {
    let Settings { node_id, listen, advertise, seeds, folder, .. } = settings;
    let cluster = HydraCluster::builder("race")
        .node_id(node_id)
        .listen(listen)
        .advertise(advertise)
        .seeds(seeds.split(','))
        .log_file(folder.join(format!("{node_id}.raft")))
        .start()
        .await
        .expect("the settings are right");
    let cache = cluster.member_cache().start().await.expect("the node joins");
    Runtime::builder()
        .cache(cache)
        .provide::<Path>(folder.as_path().into())
        .install()
        .expect("it is the first");
    let log = OpenOptions::new().create(true).append(true).open(folder.join(format!("{node_id}.log")));
    let log = Log(Arc::new(Mutex::new(log.expect("there is room for the log"))));
    for reader in 0..READERS {
        tokio::spawn(read(folder.clone(), log.clone(), reader));
    }
    for key in 0..KEYS {
        tokio::spawn(write(folder.clone(), log.clone(), format!("{node_id}{key}")));
    }
    // The node lives as long as the runtime.
    std::mem::forget(cluster);
}

async fn read(folder: PathBuf, log: Log, reader: usize) {
    for turn in reader.. {
        let key = format!("{}{}", NODES[turn % 3], turn / 3 % KEYS);
        let begin = now();
        if let Ok(version) = version(&folder, &key).await {
            log.write('r', &key, begin, version);
        }
        sleep(Duration::from_millis(4)).await;
    }
}

async fn write(folder: PathBuf, log: Log, key: String) {
    let mut latest = read_version(&folder, &key).expect("the test has written the first version");
    loop {
        latest += 1;
        write_version(&folder, &key, latest).expect("there is room for the version");
        if version::invalidate(&key).await.is_ok() {
            log.write('c', &key, now(), latest);
        }
        sleep(Duration::from_millis(20)).await;
    }
}
