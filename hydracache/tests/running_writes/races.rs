//! No read returns a value that is older than a commit before its start, although the write is still running.
//!
//! Threads race a writer, and a checker compares each value with the version that the source had before the
//! call. Each race must also notice a planted bug.

use std::collections::HashMap;
use std::future::pending;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::thread;
use std::time::Duration;

use futures_util::FutureExt as _;
use hydracache::prelude::*;
use hydracache_runtime::{PlantedBug, plant};

const READERS: usize = 3;

/// The writes of one race. `HYDRACACHE_RUNNING_WRITES` sets them for the races without a bug.
const WRITES: usize = 300;

/// Threads may miss the short moment of a bug by chance, but not in this many races.
const TRIES: usize = 200;

/// The committed version.
static SOURCE: AtomicU64 = AtomicU64::new(0);

/// Reads first and returns later, so that a commit can come in between.
fn query() -> u64 {
    let version = SOURCE.load(SeqCst);
    thread::yield_now();
    version
}

/// Lets readers run on both sides of the commit.
fn commit() {
    thread::yield_now();
    SOURCE.fetch_add(1, SeqCst);
    thread::yield_now();
}

#[cached(tags = ["row:{id}"])]
fn row(id: u64) -> u64 {
    query()
}

#[cached(cache = "pages")]
fn page() -> u64 {
    row(1)
}

#[cached(bulk = ids, tags = ["row:{ids}"])]
fn rows(ids: &[u64]) -> HashMap<u64, u64> {
    let version = query();
    ids.iter().map(|id| (*id, version)).collect()
}

#[cached(tags = ["row:1"])]
async fn async_row() -> u64 {
    // Yielding only the task would keep the writer and the waiters off a machine with two cores.
    let version = query();
    tokio::task::yield_now().await;
    version
}

#[invalidates(tags = ["row:1"])]
fn by_tag() {
    commit();
}

#[invalidates(row(1))]
fn by_key() {
    commit();
}

#[cache_put(row(1))]
fn by_put() -> u64 {
    commit();
    SOURCE.load(SeqCst)
}

#[invalidates(tags = ["row:{result}"], new_row = false)]
fn by_result() -> u64 {
    commit();
    1
}

#[invalidates(tags = ["row:1"])]
async fn never_ending() {
    commit();
    pending::<()>().await;
}

fn in_turns() {
    match SOURCE.load(SeqCst) % 4 {
        0 => by_tag(),
        1 => by_key(),
        2 => _ = by_put(),
        _ => _ = by_result(),
    }
}

fn cancelled() {
    never_ending().now_or_never();
    // This ends the pause of caching, so that the next write finds a value to hide.
    Runtime::current().default_cache().sweep();
}

struct Counts {
    reads: u64,
    old: u64,
}

fn race(writes: usize, write: fn(), read: fn() -> u64) -> Counts {
    let cache = || HydraCache::local().abandoned_write_timeout(Duration::from_nanos(1));
    let runtime =
        Runtime::builder().cache(cache()).named("pages", cache().name("pages").build()).build().unwrap();
    let (has_ended, reads, old) = (AtomicBool::new(false), AtomicU64::new(0), AtomicU64::new(0));
    let check = || {
        while !has_ended.load(SeqCst) {
            let committed = SOURCE.load(SeqCst);
            old.fetch_add(u64::from(read() < committed), SeqCst);
            if reads.fetch_add(1, SeqCst).is_multiple_of(8) {
                thread::yield_now();
            }
        }
    };
    thread::scope(|threads| {
        let readers = [(); READERS].map(|()| threads.spawn(|| runtime.sync_scope(check)));
        for _ in 0..writes {
            runtime.sync_scope(write);
            // Between two writes, the value is cached again.
            let enough = reads.load(SeqCst) + 2 * READERS as u64;
            while reads.load(SeqCst) < enough && !readers.iter().any(thread::ScopedJoinHandle::is_finished) {
                thread::yield_now();
            }
        }
        has_ended.store(true, SeqCst);
    });
    Counts { reads: reads.into_inner(), old: old.into_inner() }
}

fn holds_and_notices(bug: PlantedBug, write: fn(), read: fn() -> u64) {
    let _turn = crate::turn();
    let writes = std::env::var("HYDRACACHE_RUNNING_WRITES").map_or(WRITES, |text| text.parse().unwrap());
    let Counts { reads, old } = race(writes, write, read);
    println!("{reads} reads, {old} stale");
    assert_eq!(old, 0, "old reads without the bug");
    let _planted = plant(bug);
    assert!((0..TRIES).any(|_| race(WRITES, write, read).old > 0), "{bug:?} was not detected");
}

#[test]
fn blocking_calls() {
    holds_and_notices(PlantedBug::HidingKeepsCheckpoint, in_turns, || row(1));
}

#[test]
fn nested_calls() {
    holds_and_notices(PlantedBug::OuterValueIsNotHidden, in_turns, page);
}

#[test]
fn bulk_calls() {
    holds_and_notices(PlantedBug::MissTakesHidden, by_tag, || rows(&[1, 2])[&1]);
}

#[test]
fn async_calls_that_wait_for_a_load() {
    thread_local!(static EXECUTOR: tokio::runtime::Runtime = tokio::runtime::Builder::new_current_thread().build().unwrap());
    holds_and_notices(PlantedBug::WaiterTakesHidden, by_tag, || EXECUTOR.with(|it| it.block_on(async_row())));
}

#[test]
fn reads_without_a_loader() {
    holds_and_notices(PlantedBug::NothingIsHidden, in_turns, || row::peek(1).unwrap_or_else(|| row(1)));
}

#[test]
fn cancelled_writes() {
    holds_and_notices(PlantedBug::CancelledWriteShowsEarly, cancelled, || row(1));
}
