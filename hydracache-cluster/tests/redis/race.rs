//! The staleness checker on a real server: several processes read, one writes, and the server loses random
//! keys.
//!
//! Each process is a cache with a connection of its own. A writer changes a row, invalidates it, and then
//! records the version as acknowledged. A reader first asks the server for a key that does not exist. The
//! answer comes after all changes that the server has reported to this process before. So from then on it
//! must not return an older version than the one acknowledged before.
//!
//! Readers also delete random keys, as a server without memory does.
//!
//! `HYDRACACHE_TIER_READS` is the number of reads. The default is 20,000.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use hydracache_runtime::{HydraCache, PlantedBug, plant};

use crate::random::Random;
use crate::server::Server;
use crate::support::function::{Function, declared_tag, late_tag};
use crate::support::source::Source;
use crate::turn;

const KEYS: u64 = 6;
const READERS: usize = 3;
const TASKS_OF_EACH_READER: u64 = 4;
const WRITERS: u64 = 2;

/// How many reads there are for each deleted key.
const READS_PER_EVICTION: u64 = 50;

/// A row and the version that no later read may miss.
struct Row {
    source: Arc<Source>,
    acknowledged: AtomicU64,
}

struct Race {
    server: Server,
    rows: Vec<Row>,
    readers: Vec<Function>,
    writer: Function,
    /// The reads that are left.
    reads: AtomicU64,
    stale: AtomicU64,
    evicted: AtomicU64,
    over: AtomicBool,
    until_stale: bool,
    tags: fn(u64) -> String,
}

impl Race {
    fn row(&self, key: u64) -> &Row {
        &self.rows[usize::try_from(key).expect("there are few keys")]
    }

    /// Reads a row as a process does. Its load takes a while after it has read the source.
    async fn read(&self, process: &Function, key: u64, pauses: u64) -> u64 {
        let source = Arc::clone(&self.row(key).source);
        let load = || async move {
            let row = source.read();
            for _ in 0..pauses {
                tokio::task::yield_now().await;
            }
            // Some loads last longer than a whole invalidation.
            if pauses >= 30 {
                tokio::time::sleep(Duration::from_millis(pauses - 29)).await;
            }
            row
        };
        process.call(key, load).await.version
    }

    fn check(&self, version: u64, floor: u64) {
        if version < floor {
            self.stale.fetch_add(1, Ordering::SeqCst);
            if self.until_stale {
                self.over.store(true, Ordering::SeqCst);
            }
        }
    }

    async fn reads(self: Arc<Self>, reader: usize, task: u64) {
        let mut random = Random::new(1 + task + 100 * reader as u64);
        let process = &self.readers[reader];
        while !self.over.load(Ordering::SeqCst) {
            let key = random.range(0, KEYS);
            let floor = self.row(key).acknowledged.load(Ordering::SeqCst);
            let asked = process.cache.get::<u8>("a key that does not exist").await;
            assert_eq!(asked.expect("a short key"), None);
            self.check(self.read(process, key, random.range(0, 40)).await, floor);
            if random.range(0, READS_PER_EVICTION) == 0 {
                self.evict();
            }
            if self.reads.fetch_sub(1, Ordering::SeqCst) == 1 {
                self.over.store(true, Ordering::SeqCst);
            }
        }
    }

    async fn writes(self: Arc<Self>, number: u64) {
        let mut random = Random::new(1000 + number);
        while !self.over.load(Ordering::SeqCst) {
            // Each row has one writer.
            let key = random.range(0, KEYS / WRITERS) * WRITERS + number;
            let row = self.row(key);
            let version = row.source.bump();
            match random.range(0, 4) {
                0 => _ = self.writer.invalidate(key).await.expect("the server accepts it"),
                // Not awaited: the next read of this process must still find it.
                1 => self.writer.cache.invalidate_tag((self.tags)(key)).fire(),
                _ => self.writer.cache.invalidate_tag((self.tags)(key)).await.expect("the server accepts it"),
            }
            self.check(self.read(&self.writer, key, 0).await, version);
            // Waits for one that was not awaited: the server takes them in order.
            self.writer.cache.invalidate_key("nothing").await.expect("the server accepts it");
            row.acknowledged.fetch_max(version, Ordering::SeqCst);
            for _ in 0..random.range(0, 200) {
                tokio::task::yield_now().await;
            }
        }
    }

    fn evict(&self) {
        let answer = self.server.command(&["RANDOMKEY"]);
        if let Some(name) = answer.split("\r\n").nth(1).filter(|name| !name.is_empty()) {
            let evicted = self.server.command(&["DEL", name]).starts_with(":1");
            self.evicted.fetch_add(u64::from(evicted), Ordering::SeqCst);
        }
    }
}

/// What came of a race.
#[derive(Debug)]
struct Outcome {
    stale: u64,
    evicted: u64,
    hits_in_memory: u64,
    hits_in_tier: u64,
}

/// Runs a race. `None` without a server.
fn race(reads: u64, until_stale: bool, tags: fn(u64) -> String) -> Option<Outcome> {
    let server = Server::start()?;
    // A busy machine may be slow. Here a timeout would only hide what the tier has.
    let patient = Duration::from_secs(30);
    let process = || Function::new(HydraCache::local().tier(server.tier()).tier_timeout(patient).build());
    let (readers, writer) = ((0..READERS).map(|_| process()).collect(), process());
    let rows =
        (0..KEYS).map(|key| Row { source: Source::new(key), acknowledged: AtomicU64::new(0) }).collect();
    let race = Arc::new(Race {
        server,
        rows,
        readers,
        writer,
        reads: AtomicU64::new(reads),
        stale: AtomicU64::new(0),
        evicted: AtomicU64::new(0),
        over: AtomicBool::new(false),
        until_stale,
        tags,
    });
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(3).enable_all().build().unwrap();
    runtime.block_on(async {
        let readers =
            (0..READERS).flat_map(|reader| (0..TASKS_OF_EACH_READER).map(move |task| (reader, task)));
        let mut tasks: Vec<_> =
            readers.map(|(reader, task)| tokio::spawn(Arc::clone(&race).reads(reader, task))).collect();
        tasks.extend((0..WRITERS).map(|number| tokio::spawn(Arc::clone(&race).writes(number))));
        for task in tasks {
            task.await.expect("no task panics");
        }
    });
    let status: Vec<_> = race.readers.iter().filter_map(|reader| reader.cache.tier_status()).collect();
    // Otherwise a reader may not have asked the server before its read.
    assert!(status.iter().all(|status| status.failures == 0 && status.skipped == 0), "{status:#?}");
    Some(Outcome {
        stale: race.stale.load(Ordering::SeqCst),
        evicted: race.evicted.load(Ordering::SeqCst),
        hits_in_memory: race.readers.iter().map(|reader| reader.cache.stats().hits).sum(),
        hits_in_tier: status.iter().map(|status| status.hits).sum(),
    })
}

fn is_never_stale(tags: fn(u64) -> String) {
    let _turn = turn();
    let reads = std::env::var("HYDRACACHE_TIER_READS")
        .map_or(20_000, |reads| reads.parse().expect("`HYDRACACHE_TIER_READS` must be a number"));
    let Some(outcome) = race(reads / 2, false, tags) else { return };
    println!("{} reads, {} stale: {outcome:?}", reads / 2, outcome.stale);
    assert_eq!(outcome.stale, 0, "{outcome:?}");
    // Without them the run would prove nothing.
    assert!(outcome.evicted > 0 && outcome.hits_in_memory > 0 && outcome.hits_in_tier > 0, "{outcome:?}");
}

#[test]
fn reads_with_declared_tags_are_never_stale() {
    is_never_stale(declared_tag);
}

#[test]
fn reads_with_tags_from_the_value_are_never_stale() {
    is_never_stale(late_tag);
}

fn must_go_red(bug: PlantedBug, tags: fn(u64) -> String) {
    let _turn = turn();
    let planted = plant(bug);
    let outcome = race(200_000, true, tags);
    drop(planted);
    assert!(outcome.is_none_or(|outcome| outcome.stale > 0), "{bug:?} was not detected");
}

#[test]
fn values_without_a_look_at_their_markers_are_stale() {
    must_go_red(PlantedBug::NoMarkerCheck, declared_tag);
}

#[test]
fn markers_from_after_the_load_let_stale_values_pass() {
    must_go_red(PlantedBug::MarkersAfterLoad, declared_tag);
}

#[test]
fn tags_from_the_value_without_epochs_let_stale_values_pass() {
    must_go_red(PlantedBug::NoEpochCheck, late_tag);
}

#[test]
fn reads_of_the_tier_before_it_has_accepted_an_invalidation_are_stale() {
    must_go_red(PlantedBug::TierReadBeforeInvalidation, declared_tag);
}
