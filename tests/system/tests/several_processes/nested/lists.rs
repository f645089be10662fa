//! A page reads a list, and the list reads many rows with two tags each. Both are loaded once for all
//! processes, and only their own rows end them.

use std::collections::HashMap;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use hydracache::testing::InMemoryTier;
use hydracache::{CacheOptions, HydraCache, LocalBuilder, Runtime, Source, cached};

/// A time that only a broken test reaches.
const TIMEOUT: Duration = Duration::from_secs(60);

/// A range of rows. No two tests use the same ones.
type Rows = (u64, u64);

/// The source: each write of a row appends its id.
static WRITES: Mutex<Vec<u64>> = Mutex::new(Vec::new());

/// Each load of a list or a page appends its first id.
static LOADS: Mutex<Vec<u64>> = Mutex::new(Vec::new());

fn count(log: &Mutex<Vec<u64>>, id: u64) -> usize {
    log.lock().unwrap().iter().filter(|logged| **logged == id).count()
}

/// An id and its version.
type Row = (u64, usize);

fn select(id: u64) -> Row {
    (id, count(&WRITES, id))
}

#[cached(name = "lists.row", tags = ["row:{id}", "author:{id}"])]
async fn row(id: u64) -> Row {
    select(id)
}

#[cached(name = "lists.entity", tags = |row| [format!("row:{}", row.0), format!("author:{}", row.0)])]
async fn entity(id: u64) -> Row {
    select(id)
}

#[cached(name = "lists.rows", bulk = ids, entries = row(*ids))]
async fn rows(ids: &[u64]) -> HashMap<u64, Row> {
    ids.iter().map(|&id| (id, select(id))).collect()
}

#[cached(name = "lists.entities", bulk = ids, entries = entity(*ids))]
async fn entities(ids: &[u64]) -> HashMap<u64, Row> {
    ids.iter().map(|&id| (id, select(id))).collect()
}

/// The sum of the versions.
async fn read((from, to): Rows, is_bulk: bool, has_value_tags: bool) -> usize {
    let ids: Vec<u64> = (from..to).collect();
    if is_bulk {
        let found = if has_value_tags { entities(&ids).await } else { rows(&ids).await };
        return found.values().map(|row| row.1).sum();
    }
    let mut sum = 0;
    for id in ids {
        sum += if has_value_tags { entity(id).await } else { row(id).await }.1;
    }
    sum
}

// On a busy machine an owner may be slow enough for a hedge, which would look like a value that is not
// shared.
#[cached(name = "lists.list", loader, hedge = false)]
async fn list(rows: Rows, is_bulk: bool, has_value_tags: bool) -> usize {
    LOADS.lock().unwrap().push(rows.0);
    read(rows, is_bulk, has_value_tags).await
}

#[cached(name = "lists.page", loader, hedge = false)]
async fn page(rows: Rows, is_bulk: bool, has_value_tags: bool) -> usize {
    LOADS.lock().unwrap().push(rows.0);
    list(rows, is_bulk, has_value_tags).await
}

/// Waits until the tier has all that the process has loaded.
async fn drain(process: &Runtime) {
    process.default_cache().drain(TIMEOUT).await.unwrap();
}

/// Checks lists of `count` rows in each way. Their ids begin at `first`.
pub(super) async fn check(processes: [&Runtime; 2], first: u64, count: u64) {
    for (at, (is_bulk, has_value_tags)) in
        (0..).zip([(false, false), (false, true), (true, false), (true, true)])
    {
        let from = first + at * 2 * count;
        check_one(processes, (from, from + count), is_bulk, has_value_tags).await;
    }
}

async fn check_one([here, there]: [&Runtime; 2], rows: Rows, is_bulk: bool, has_value_tags: bool) {
    let way = format!("rows {rows:?}, bulk {is_bulk}, tags from values {has_value_tags}");
    let fetch = async |process: &Runtime| {
        let found = process.scope(page::fetch(rows, is_bulk, has_value_tags)).await;
        drain(process).await;
        (found.value, found.source)
    };
    let loads = || count(&LOADS, rows.0);
    let write = async |id: u64, how: usize| {
        WRITES.lock().unwrap().push(id);
        let cache = there.default_cache();
        match how {
            0 => cache.invalidate_tag(format!("row:{id}")).await.unwrap(),
            1 => cache.invalidate_tag(format!("author:{id}")).await.unwrap(),
            _ if has_value_tags => _ = there.scope(async { entity::invalidate(id).await }).await.unwrap(),
            _ => _ = there.scope(async { row::invalidate(id).await }).await.unwrap(),
        }
    };

    // The list finds five rows in the tier and loads five. The others are hits: on a busy machine, 1,000
    // round trips would outlast its load lock.
    for (process, rows) in [(here, (rows.0, rows.1 - 10)), (there, (rows.1 - 10, rows.1 - 5))] {
        process.scope(read(rows, true, has_value_tags)).await;
        drain(process).await;
    }
    for (version, id) in [rows.0, rows.1 - 10, rows.1 - 1].into_iter().enumerate() {
        assert_eq!(fetch(here).await.0, version, "{way}");
        // The owner of a page loads its list itself, so the owner of the list may not have it yet.
        here.scope(list(rows, is_bulk, has_value_tags)).await;
        let before = loads();
        assert_eq!(fetch(there).await.0, version, "{way}");
        assert_eq!(there.scope(list(rows, is_bulk, has_value_tags)).await, version, "{way}");
        assert_eq!(loads(), before, "not shared: {way}");

        for how in 0..3 {
            write(rows.1, how).await;
        }
        for process in [here, there] {
            assert_eq!(fetch(process).await, (version, Source::Hit), "not exact: {way}");
        }

        write(id, version).await;
        assert_eq!(there.sync_scope(|| page::peek(rows, is_bulk, has_value_tags)), None, "{way}");
        let begin = Instant::now();
        while here.sync_scope(|| page::peek(rows, is_bulk, has_value_tags)).is_some() {
            assert!(begin.elapsed() < TIMEOUT, "the page outlives its row: {way}");
            tokio::task::yield_now().await;
        }
    }
    assert_eq!(fetch(here).await.0, 3, "{way}");
}

/// A process whose copies end only by invalidations.
pub(super) fn process(cache: LocalBuilder) -> Runtime {
    let cache = cache.max_capacity(100_000).tier_timeout(TIMEOUT).near_lease(2 * TIMEOUT);
    Runtime::builder().cache(cache.build()).build().unwrap()
}

#[tokio::test]
async fn a_tier_shares_a_list_of_1000_rows() {
    let tier = InMemoryTier::new();
    let [here, there] = [(); 2].map(|()| process(HydraCache::local().tier(tier.clone())));
    check([&here, &there], 0, 1_000).await;
}

#[tokio::test]
async fn get_finds_a_list_with_more_tags_than_an_entry_may_have() {
    let tier = InMemoryTier::new();
    let [here, there] = [(); 2].map(|()| process(HydraCache::local().tier(tier.clone())));
    let load = || read((50_000, 51_000), true, false);
    here.scope(here.default_cache().get_or_insert_with("list", CacheOptions::new(), load)).await.unwrap();
    drain(&here).await;
    let cache = there.default_cache();
    assert_eq!(cache.get::<usize>("list").await.unwrap(), Some(0));
    assert_eq!(cache.peek::<usize>("list").unwrap(), Some(0));
    cache.invalidate_tag("row:50999").await.unwrap();
    assert_eq!(cache.get::<usize>("list").await.unwrap(), None);
}
