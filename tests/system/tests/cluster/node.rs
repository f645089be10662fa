//! One process of the cluster. It writes its own keys, reads those of all nodes, and logs what it has seen.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write as _, stdin};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};

use hydracache::writes::NotConfirmed;
use hydracache::{Runtime, cached, invalidates};
use hydracache_cluster::{HydraCluster, PlantedBug, plant};
use tokio::time::sleep;

/// The keys that each node writes.
pub(crate) const KEYS: usize = 2 * WRITERS;

/// Each writer has two keys, so that one message never covers a whole backlog.
const WRITERS: usize = 4;

/// Readers in each process.
pub(crate) const READERS: usize = 4;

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
pub(crate) async fn version(folder: &Path, key: &str) -> io::Result<u64> {
    if let Some(source) = SOURCE.get() {
        source.wait_while_it_hangs(key).await;
    }
    read_version(folder, key)
}

/// Set when the node has its log.
static SOURCE: OnceLock<Source> = OnceLock::new();

struct Source {
    log: Log,
    sign_of_hanging: PathBuf,
    /// Each running load has a clone.
    running: Arc<()>,
}

impl Source {
    async fn wait_while_it_hangs(&self, key: &str) {
        let running = Arc::clone(&self.running);
        self.log.write('s', key, now(), Arc::strong_count(&running) as u64 - 1);
        while self.sign_of_hanging.exists() {
            sleep(Duration::from_millis(50)).await;
        }
    }
}

/// The source of a node hangs while this file exists.
pub(crate) fn sign_of_hanging(settings: &Settings) -> PathBuf {
    settings.folder.join(format!("{}.hangs", settings.node_id))
}

/// If this file exists, it has the milliseconds after which a node dies.
pub(crate) fn sign_of_crashing(settings: &Settings) -> PathBuf {
    settings.folder.join(format!("{}.crashes", settings.node_id))
}

/// Kills this process after its `lifetime`, or as soon as it has a vote.
async fn crash(cluster: Arc<HydraCluster>, lifetime: Duration) {
    let begin = Instant::now();
    let votes = || cluster.status().voters.contains(&cluster.status().member);
    while begin.elapsed() < lifetime && !votes() {
        sleep(Duration::from_millis(2)).await;
    }
    Command::new("kill").args(["-KILL", &std::process::id().to_string()]).status().expect("there is `kill`");
}

#[invalidates(version(key), unconfirmed = "fail")]
async fn save(folder: &Path, key: &str, latest: u64) -> Result<(), NotConfirmed> {
    write_version(folder, key, latest).expect("there is room for the version");
    Ok(())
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
pub(crate) fn now() -> u128 {
    let now = rustix::time::clock_gettime(rustix::time::ClockId::Monotonic);
    Duration::try_from(now).expect("the computer has started in the past").as_nanos()
}

/// Lines of the form `kind key start version duration`, with times in nanoseconds. The kinds are `r` for a
/// read, `c` and `u` for a confirmed and an unconfirmed write, `l` for a new lease, and `s` for a load, with
/// the number of running loads as its version. Each line is in the file before the next operation begins,
/// also if the process is killed.
#[derive(Clone)]
struct Log(Arc<Mutex<File>>);

impl Log {
    fn write(&self, kind: char, key: &str, begin: u128, version: u64) {
        let line = format!("{kind} {key} {begin} {version} {}\n", now() - begin);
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
    plant_it();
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
    if let Ok(millis) = fs::read_to_string(sign_of_crashing(settings)) {
        let lifetime = Duration::from_millis(millis.parse().expect("the test has written a number"));
        tokio::spawn(crash(Arc::clone(&cluster), lifetime));
    }
    let cache = cluster.member_cache().start().await.expect("the node joins");
    Runtime::builder()
        .cache(cache)
        .provide::<Path>(folder.as_path().into())
        .install()
        .expect("it is the first");
    // A test must not begin while one node votes alone.
    while cluster.status().voters.len() < NODES.len() && !folder.join(format!("{node_id}.log")).exists() {
        sleep(Duration::from_millis(10)).await;
    }
    let log = OpenOptions::new().create(true).append(true).open(folder.join(format!("{node_id}.log")));
    let log = Log(Arc::new(Mutex::new(log.expect("there is room for the log"))));
    SOURCE.get_or_init(|| Source {
        log: log.clone(),
        sign_of_hanging: sign_of_hanging(settings),
        running: Arc::default(),
    });
    for reader in 0..READERS {
        tokio::spawn(read(Arc::clone(&cluster), folder.clone(), log.clone(), reader));
    }
    for writer in 0..WRITERS {
        let keys = [writer, writer + WRITERS].map(|key| format!("{node_id}{key}"));
        tokio::spawn(write(folder.clone(), log.clone(), keys));
    }
    tokio::spawn(log_leases(cluster, log));
}

async fn log_leases(cluster: Arc<HydraCluster>, log: Log) {
    let mut had_lease = false;
    loop {
        if !std::mem::replace(&mut had_lease, cluster.has_lease()) && had_lease {
            log.write('l', "-", now(), 0);
        }
        sleep(Duration::from_millis(10)).await;
    }
}

async fn read(cluster: Arc<HydraCluster>, folder: PathBuf, log: Log, reader: usize) {
    for turn in reader..usize::MAX {
        let number = turn / 3 % KEYS;
        // A read without a lease replaces the cached value. Half of the keys must keep their old values.
        if number % 2 == 1 && !cluster.has_lease() {
            continue;
        }
        let key = format!("{}{number}", NODES[turn % 3]);
        let begin = now();
        if let Ok(version) = version(&folder, &key).await {
            log.write('r', &key, begin, version);
        }
        sleep(Duration::from_millis(4)).await;
    }
}

async fn write(folder: PathBuf, log: Log, keys: [String; 2]) {
    for key in keys.iter().cycle() {
        let latest = read_version(&folder, key).expect("the test has written the first version") + 1;
        let begin = now();
        let kind = if save(&folder, key, latest).await.is_ok() { 'c' } else { 'u' };
        log.write(kind, key, begin, latest);
        sleep(Duration::from_millis(20)).await;
    }
}
