//! The staleness checker: writers publish new versions, and readers must never get an older one.
//!
//! The source of each key is a number. A writer increments it, invalidates the cache, and then publishes the
//! new version as acknowledged. A reader reads the acknowledged version, calls the cache, and must get that
//! version or a later one. Loaders read the source first and return later, which provokes stale writes. Each
//! key has only one writer, because the cache cannot order two concurrent writers.
//!
//! A call that accepts stale values may get an expired row, but never an invalidated or overwritten one. It
//! compares with the latest version that was acknowledged by an invalidation or a put.

mod door;
mod roles;

use std::sync::Arc;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use hydracache_runtime::{CacheStats, Eviction, HydraCache, LocalBuilder};

use door::Door;
pub(crate) use door::Entrance;

/// How a writer invalidates the cache.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Upset {
    Key,
    Tag,
    /// A tag that loads do not know until they have the value.
    LateTag,
    Clear,
    Flush,
    /// Expires the key. Calls that accept stale values may still get it.
    Expire,
    Put,
    /// Invalidates the prefix of the key.
    Prefix,
    /// A put with a write intent, opened before the source is written.
    Intent,
}

/// How a reader calls the cache.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ask {
    Get,
    Load,
    /// Starts a load, drops it, and then reads.
    Abandon,
    /// Reads the source, fills in the value, and then reads.
    Fill,
    /// Calls with all refresh options, a short time to live, and a load that may fail.
    Refreshing,
    /// Requests several keys at once. The load also returns other rows.
    Bulk,
}

/// The settings of one run.
#[derive(Debug, Clone)]
pub(crate) struct Scenario {
    pub(crate) eviction: Eviction,
    pub(crate) entrance: Entrance,
    pub(crate) capacity: u64,
    pub(crate) keys: u64,
    pub(crate) rounds: u64,
    pub(crate) upsets: &'static [Upset],
    pub(crate) asks: &'static [Ask],
    /// Whether to stop at the first violation.
    pub(crate) until_violation: bool,
    /// Adds settings to the cache.
    pub(crate) prepare: fn(LocalBuilder) -> LocalBuilder,
}

/// The result of one run.
#[derive(Debug)]
pub(crate) struct Report {
    pub(crate) rounds: u64,
    pub(crate) reads: u64,
    pub(crate) violations: u64,
    /// A description of the first violation.
    pub(crate) first: Option<String>,
    /// The statistics of the cache and its function.
    pub(crate) stats: CacheStats,
}

const WRITERS: u64 = 2;
const READERS: u64 = 6;
const THREADS: usize = 4;

/// The state shared by all tasks of a run.
#[derive(Debug)]
struct Board {
    scenario: Scenario,
    door: Door,
    versions: Vec<AtomicU64>,
    acknowledged: Vec<AtomicU64>,
    /// Like `acknowledged`, but only for invalidations and puts. Afterwards no older version may be returned,
    /// not even as a stale value.
    settled: Vec<AtomicU64>,
    rounds: AtomicU64,
    reads: AtomicU64,
    violations: AtomicU64,
    first: Mutex<Option<String>>,
    over: AtomicBool,
}

impl Board {
    fn version(&self, key: u64) -> &AtomicU64 {
        &self.versions[usize::try_from(key).expect("the key is small")]
    }

    fn acknowledged(&self, key: u64) -> &AtomicU64 {
        &self.acknowledged[usize::try_from(key).expect("the key is small")]
    }

    fn settled(&self, key: u64) -> &AtomicU64 {
        &self.settled[usize::try_from(key).expect("the key is small")]
    }

    fn is_over(&self) -> bool {
        self.over.load(Ordering::Relaxed)
    }

    fn violation(&self, text: impl FnOnce() -> String) {
        self.violations.fetch_add(1, Ordering::Relaxed);
        self.first.lock().expect("no reader panics").get_or_insert_with(text);
        if self.scenario.until_violation {
            self.over.store(true, Ordering::Relaxed);
        }
    }
}

/// Runs a scenario on its own threads.
pub(crate) fn run(scenario: &Scenario) -> Report {
    let builder = HydraCache::local().max_capacity(scenario.capacity).eviction(scenario.eviction);
    let cache = (scenario.prepare)(builder).build();
    let numbers = || (0..scenario.keys).map(|_| AtomicU64::new(0)).collect::<Vec<_>>();
    let board = Arc::new(Board {
        scenario: scenario.clone(),
        door: Door::new(scenario.entrance, cache.clone()),
        versions: numbers(),
        acknowledged: numbers(),
        settled: numbers(),
        rounds: AtomicU64::new(0),
        reads: AtomicU64::new(0),
        violations: AtomicU64::new(0),
        first: Mutex::new(None),
        over: AtomicBool::new(false),
    });
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(THREADS)
        .build()
        .expect("the runtime starts");
    runtime.block_on(async {
        let writers: Vec<_> =
            (0..WRITERS).map(|n| tokio::spawn(roles::write(Arc::clone(&board), n, WRITERS))).collect();
        let others: Vec<_> = (0..READERS)
            .map(|n| tokio::spawn(roles::read(Arc::clone(&board), n)))
            .chain(std::iter::once(tokio::spawn(roles::churn_tags(Arc::clone(&board)))))
            .collect();
        for writer in writers {
            writer.await.expect("no writer panics");
        }
        board.over.store(true, Ordering::Relaxed);
        for other in others {
            other.await.expect("no reader panics");
        }
    });
    Report {
        rounds: board.rounds.load(Ordering::Relaxed),
        reads: board.reads.load(Ordering::Relaxed),
        violations: board.violations.load(Ordering::Relaxed),
        first: board.first.lock().expect("no reader panics").take(),
        stats: cache.stats(),
    }
}
