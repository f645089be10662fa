//! Eight processes read and write the same keys, while they are killed and their files are deleted.
//!
//! A file of numbers is the source. For each key it also has the latest version whose invalidation has
//! returned. A call that begins afterwards and returns an earlier one is stale.

use std::fs::{self, File};
use std::os::unix::fs::FileExt as _;
use std::path::Path;
use std::process::{Child, Stdio};
use std::sync::OnceLock;
use std::time::Instant;

use hydracache::{DiskTier, HydraCache, Runtime, cached};
use hydracache_runtime::{PlantedBug, plant};

use crate::support::{HUNG, bytes_on_disk, cache, file, process, role};

/// `HYDRACACHE_DISK_CALLS` sets another number.
const CALLS: u64 = 20_000;

const PROCESSES: u64 = 8;
const KEYS: u64 = 100;

/// Too small for all values, so eviction is a part of the race.
const MAX_BYTES: u64 = 1 << 20;

/// The rows of the file. The first two have a number for each key, the others for each process.
#[derive(Clone, Copy)]
enum Row {
    Version,
    Invalidated,
    Calls,
    Stale,
    FromDisk,
}

struct Numbers(File);

static NUMBERS: OnceLock<Numbers> = OnceLock::new();

impl Numbers {
    fn open(folder: &Path) -> Self {
        let file =
            File::options().read(true).write(true).create(true).truncate(false).open(folder.join("source"));
        file.and_then(|file| file.set_len(5 * KEYS * 8).map(|()| Self(file))).unwrap()
    }

    /// Under a lock, because a read can be torn.
    fn update(&self, row: Row, at: u64, change: impl FnOnce(u64) -> u64) -> u64 {
        let (offset, mut bytes) = ((row as u64 * KEYS + at) * 8, [0; 8]);
        self.0.lock().and_then(|()| self.0.read_exact_at(&mut bytes, offset)).unwrap();
        let (old, new) = (u64::from_le_bytes(bytes), change(u64::from_le_bytes(bytes)));
        if new != old {
            self.0.write_all_at(&new.to_le_bytes(), offset).unwrap();
        }
        self.0.unlock().unwrap();
        new
    }

    fn get(&self, row: Row, at: u64) -> u64 {
        self.update(row, at, |number| number)
    }

    fn sum(&self, row: Row) -> u64 {
        (0..PROCESSES).map(|process| self.get(row, process)).sum()
    }
}

fn load(key: u64) -> (u64, u64) {
    let version = NUMBERS.get().unwrap().get(Row::Version, key);
    // Lets a write overtake the load.
    std::thread::yield_now();
    (key, version)
}

#[cached(name = "race.on_disk", tags = ["race:{key}"], tier_only)]
fn on_disk(key: u64) -> (u64, u64) {
    load(key)
}

#[cached(name = "race.by_value", tags = |found| ["race:{found.0}"])]
fn by_value(key: u64) -> (u64, u64) {
    load(key)
}

#[cached(name = "race.outer")]
fn outer(key: u64) -> (u64, u64) {
    by_value(key)
}

#[cached(name = "race.in_memory", tags = ["race:{key}"], memory_only)]
fn in_memory(key: u64) -> (u64, u64) {
    load(key)
}

#[cached(name = "race.above_memory", tier_only)]
fn above_memory(key: u64) -> (u64, u64) {
    in_memory(key)
}

/// The life of one process. It ends with a kill, or when the test has ended.
fn work(number: u64, folder: &Path) {
    let (numbers, mut random) = (NUMBERS.get_or_init(|| Numbers::open(folder)), fastrand::Rng::new());
    let tier = DiskTier::open(folder).max_bytes(MAX_BYTES);
    Runtime::builder().cache(HydraCache::local().tier(tier)).install().unwrap();
    let parent = std::os::unix::process::parent_id();
    while std::os::unix::process::parent_id() == parent {
        let (key, hits) = (random.u64(..KEYS), cache().stats().tier_hits);
        let (least, kind) = (numbers.get(Row::Invalidated, key), random.u8(..100));
        let found = match kind {
            0..5 => write(numbers, key, kind),
            5..70 => on_disk(key),
            _ => {
                // Copies in memory may be 20 ms late without it.
                cache().catch_up_blocking().unwrap();
                [outer, by_value, in_memory, above_memory][usize::from(kind % 4)](key)
            }
        };
        numbers.update(Row::Stale, number, |stale| stale + u64::from(found.0 != key || found.1 < least));
        numbers.update(Row::FromDisk, number, |all| all + cache().stats().tier_hits - hits);
        numbers.update(Row::Calls, number, |calls| calls + 1);
    }
}

fn write(numbers: &Numbers, key: u64, kind: u8) -> (u64, u64) {
    let version = numbers.update(Row::Version, key, |version| version + 1);
    match kind {
        0 => cache().invalidate_tag(format!("race:{key}")).wait_blocking().unwrap(),
        1 | 2 => cache().invalidate_tag(format!("race:{key}")).fire(),
        _ => [on_disk::invalidate(key), by_value::invalidate(key), in_memory::invalidate(key)]
            .into_iter()
            .for_each(|sent| sent.fire()),
    }
    numbers.update(Row::Invalidated, key, |known| known.max(version));
    (key, version)
}

/// Returns the number of stale calls. It stops at the first.
fn race(has_bug: bool, calls: u64) -> u64 {
    if let Some((number, folder)) = role() {
        let _bug = has_bug.then(|| plant(PlantedBug::DiskKeepsRemovedMarkers));
        work(number.parse().unwrap(), &folder);
        std::process::exit(1);
    }
    let (folder, mut random) = (tempfile::tempdir().unwrap(), fastrand::Rng::with_seed(48));
    let numbers = Numbers::open(folder.path());
    let start = |number: usize| process(&number.to_string(), &folder).stdout(Stdio::null()).spawn().unwrap();
    let stop = |child: &mut Child| {
        assert_eq!(child.try_wait().unwrap(), None, "a process has failed");
        child.kill().and_then(|()| child.wait()).unwrap();
    };
    let mut children: Vec<Child> = (0..).take(PROCESSES.try_into().unwrap()).map(start).collect();
    for step in 1..=20 {
        let (mut seen, mut seen_at) = (0, Instant::now());
        while numbers.sum(Row::Calls) < step * calls / 20 && numbers.sum(Row::Stale) == 0 {
            if numbers.sum(Row::Calls) > seen {
                (seen, seen_at) = (numbers.sum(Row::Calls), Instant::now());
            }
            assert!(seen_at.elapsed() < HUNG, "the processes make no progress");
            // Only to leave them the cores.
            std::thread::sleep(std::time::Duration::from_millis(10));
        }
        let victim = random.usize(..children.len());
        stop(&mut children[victim]);
        children[victim] = start(victim);
        if step % 8 == 7 {
            // On a busy machine, they may not get the lock in time.
            let disk = DiskTier::open(&folder).max_bytes(MAX_BYTES);
            drop(if step == 7 { disk.clear() } else { disk.prune() });
        }
        if step % 4 == 1 {
            drop(fs::remove_file(file(&folder, if step % 8 == 1 { "markers" } else { "changes" })));
        }
    }
    children.iter_mut().for_each(stop);
    let [calls, stale, from_disk] = [Row::Calls, Row::Stale, Row::FromDisk].map(|row| numbers.sum(row));
    println!("{calls} reads, {stale} stale; {from_disk} from the disk");
    assert!(has_bug || from_disk > calls / 5);
    assert!(bytes_on_disk(&file(&folder, "")) <= MAX_BYTES);
    stale
}

#[test]
fn no_call_is_stale_while_processes_are_killed() {
    let calls = std::env::var("HYDRACACHE_DISK_CALLS").map_or(CALLS, |calls| calls.parse().unwrap());
    assert_eq!(race(false, calls), 0);
}

#[test]
fn the_race_notices_a_process_that_keeps_removed_markers() {
    assert!(race(true, CALLS) > 0);
}
