//! A call joins a load long after its start. Meanwhile another process has written a row, whose tag the load
//! learns only from its value.

use std::cell::Cell;
use std::collections::{BTreeMap, HashMap};
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::join_all;
use hydracache::Tag;
use hydracache::prelude::*;
use hydracache_db::DbCache;
use serde::{Deserialize, Serialize};
use test_tools::source::Source;
use test_tools::wait::{until, until_blocking, within};
use tokio::sync::Semaphore;

use crate::on_tiers::{MINUTE, Pair, on_each_tier};

#[derive(Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "song", collection = "songs")]
struct Song {
    #[hydracache(id)]
    id: u64,
    version: u64,
}

#[derive(Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "single", collection = "singles")]
struct Single {
    #[hydracache(id)]
    id: u64,
    song: Song,
}

/// A row that is no entity, so that only a closure knows its tag.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Plain {
    id: u64,
    version: u64,
}

#[derive(Debug, Clone)]
struct Failed;

/// The source of one song. Its queries return once the gate is closed.
struct Table {
    source: Arc<Source>,
    gate: Semaphore,
}

/// By the id of the song. Each call of a test has its own.
static TABLES: Mutex<BTreeMap<u64, Arc<Table>>> = Mutex::new(BTreeMap::new());

fn new_song() -> u64 {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    let id = NEXT.fetch_add(1, SeqCst);
    TABLES.lock().unwrap().insert(id, Arc::new(Table { source: Source::new(id), gate: Semaphore::new(0) }));
    id
}

fn table(id: u64) -> Arc<Table> {
    Arc::clone(&TABLES.lock().unwrap()[&id])
}

async fn query(id: u64) -> Song {
    let table = table(id);
    let version = table.source.read().version;
    table.gate.acquire().await.unwrap_err();
    Song { id, version }
}

/// The row exists from its first write on.
async fn find(id: u64) -> Option<Plain> {
    let Song { version, .. } = query(id).await;
    if version > 0 { Some(Plain { id, version }) } else { None }
}

#[cached(only = ["songs", "songs_of:{id}"])]
async fn list(id: u64) -> Vec<Song> {
    vec![query(id).await]
}

#[cached(tags = |row: &Plain| [Tag::entity("song", row.id)])]
async fn by_closure(id: u64) -> Plain {
    Plain { id, version: query(id).await.version }
}

#[cached]
async fn page(id: u64) -> u64 {
    list(id).await[0].version
}

#[cached(tags = ["song:{id}"])]
async fn cover(id: u64) {}

/// The second call reads the new marker of the song, which says nothing about the list.
#[cached]
async fn page_with_cover(id: u64) -> u64 {
    let version = list(id).await[0].version;
    cover(id).await;
    version
}

#[cached(tags = ["single:{id}"])]
async fn single(id: u64) -> Single {
    Single { id, song: query(id).await }
}

#[cached(bulk = ids, tags = ["single:{ids}"])]
async fn in_bulk(ids: &[u64]) -> HashMap<u64, Single> {
    HashMap::from([(ids[0], Single { id: ids[0], song: query(ids[0]).await })])
}

#[cached(bulk = ids, batch, tags = ["single:{ids}"])]
async fn in_batch(ids: Vec<u64>) -> HashMap<u64, Single> {
    HashMap::from([(ids[0], Single { id: ids[0], song: query(ids[0]).await })])
}

#[cached(memory_only, only = ["songs", "songs_of:{id}"])]
async fn in_memory(id: u64) -> Vec<Song> {
    vec![query(id).await]
}

#[cached(only = ["songs", "songs_of:{id}"])]
fn blocking(id: u64) -> Vec<Song> {
    let table = table(id);
    let version = table.source.read().version;
    until_blocking("the query may return", || table.gate.is_closed());
    vec![Song { id, version }]
}

#[cached(tags = |row: &Option<Plain>| row.as_ref().map(|row| Tag::entity("song", row.id)))]
async fn absent(id: u64) -> Option<Plain> {
    find(id).await
}

async fn songs_if_written(id: u64) -> Vec<Song> {
    find(id).await.into_iter().map(|Plain { id, version }| Song { id, version }).collect()
}

#[cached]
async fn empty_list(id: u64) -> Vec<Song> {
    songs_if_written(id).await
}

#[cached(tags = ["song:*"])]
async fn declared_empty_list(id: u64) -> Vec<Song> {
    songs_if_written(id).await
}

#[cached(errors = "1h", tags = |row: &Plain| [Tag::entity("song", row.id)])]
async fn cached_error(id: u64) -> Result<Plain, Failed> {
    find(id).await.ok_or(Failed)
}

#[cached(tags = |row: &Plain| [Tag::entity("song", row.id)])]
async fn outage(id: u64) -> Result<Plain, Failed> {
    query(id).await;
    Err(Failed)
}

#[cached(tags = |song: &Song| hydracache::entity_tags(song))]
async fn outage_of_entity(id: u64) -> Result<Song, Failed> {
    query(id).await;
    Err(Failed)
}

#[cached]
async fn nested_outage(id: u64) -> Result<u64, Failed> {
    Ok(outage_of_entity(id).await?.version)
}

#[invalidates(tags = ["song:{id}"])]
async fn edit(id: u64) {
    table(id).source.bump();
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Kind {
    List,
    Closure,
    Nested,
    NestedWithCover,
    Inside,
    Bulk,
    Batch,
    Refresh,
    MemoryOnly,
    Blocking,
    Query,
    Absence,
    EmptyList,
    DeclaredEmptyList,
    CachedError,
    Outage,
    OutageOfEntity,
    NestedOutage,
}

const WITH_KNOWN_TAGS: [Kind; 12] = [
    Kind::List,
    Kind::Closure,
    Kind::Nested,
    Kind::NestedWithCover,
    Kind::Inside,
    Kind::Bulk,
    Kind::Batch,
    Kind::Refresh,
    Kind::MemoryOnly,
    Kind::Blocking,
    Kind::Query,
    Kind::DeclaredEmptyList,
];

/// The version that a call returns, or 0 if it has no row.
async fn read(kind: Kind, id: u64, is_first: bool) -> u64 {
    match kind {
        Kind::Refresh if is_first => list::refresh(id).await[0].version,
        Kind::List | Kind::Refresh => list(id).await[0].version,
        Kind::Closure => by_closure(id).await.version,
        Kind::Nested => page(id).await,
        Kind::NestedWithCover => page_with_cover(id).await,
        Kind::Inside => single(id).await.song.version,
        Kind::Bulk => in_bulk(&[id]).await[&id].song.version,
        Kind::Batch => in_batch(vec![id]).await[&id].song.version,
        Kind::MemoryOnly => in_memory(id).await[0].version,
        Kind::Blocking => {
            let runtime = Runtime::current();
            tokio::task::spawn_blocking(move || runtime.sync_scope(|| blocking(id))[0].version).await.unwrap()
        }
        Kind::Query => {
            let db = DbCache::new(Runtime::current().default_cache().clone(), "music");
            let load = move || async move { Ok::<_, sqlx::Error>(Single { id, song: query(id).await }) };
            db.for_entity::<Single>(id).load(load).await.unwrap().song.version
        }
        Kind::Absence => absent(id).await.map_or(0, |row| row.version),
        Kind::EmptyList => empty_list(id).await.first().map_or(0, |song| song.version),
        Kind::DeclaredEmptyList => declared_empty_list(id).await.first().map_or(0, |song| song.version),
        Kind::CachedError => cached_error(id).await.map_or(0, |row| row.version),
        Kind::Outage => outage(id).await.map_or(0, |row| row.version),
        Kind::OutageOfEntity => outage_of_entity(id).await.map_or(0, |song| song.version),
        Kind::NestedOutage => nested_outage(id).await.unwrap_or(0),
    }
}

/// What the late calls of one kind have seen.
#[derive(Debug, PartialEq)]
struct Seen {
    kind: Kind,
    versions: Vec<u64>,
    loads: u64,
}

/// Begins a load of each kind, and lets the other process `write` for each. Two more calls of each kind
/// arrive several leases later, and then the loads end.
async fn join_late(pair: &Pair, kinds: &[Kind], write: impl AsyncFn(u64)) -> Vec<Seen> {
    let [here, there] = &pair.processes;
    let cases: Vec<(Kind, u64)> = kinds.iter().map(|kind| (*kind, new_song())).collect();
    let calls_before = Cell::new(0);
    let first_calls = join_all(cases.iter().map(|&(kind, id)| here.scope(read(kind, id, true))));
    let late_calls = join_all(cases.iter().map(async |&(kind, id)| {
        let versions = join_all([(); 2].map(|()| here.scope(read(kind, id, false)))).await;
        Seen { kind, versions, loads: table(id).source.loads() }
    }));
    let calls = || here.default_cache().stats().requests();
    let end_loads = async {
        until("the late calls wait", async || calls() >= calls_before.get() + 2 * cases.len() as u64).await;
        pair.pass(Duration::from_millis(1)).await;
        for (_, id) in &cases {
            table(*id).gate.close();
        }
    };
    let later = async {
        until("the loads run", async || cases.iter().all(|(_, id)| table(*id).source.loads() == 1)).await;
        for (_, id) in &cases {
            there.scope(write(*id)).await;
        }
        there.default_cache().drain(MINUTE).await.unwrap();
        pair.pass(Duration::from_secs(10)).await;
        calls_before.set(calls());
        tokio::join!(late_calls, end_loads).0
    };
    within("all calls return", async { tokio::join!(first_calls, later).1 }).await
}

#[tokio::test]
async fn a_late_call_sees_a_write_of_another_process() {
    on_each_tier(async |pair| {
        let kinds = [&WITH_KNOWN_TAGS[..], &[Kind::Absence, Kind::EmptyList, Kind::CachedError]].concat();
        let mut wrong = join_late(pair, &kinds, async |id| edit(id).await).await;
        wrong.retain(|seen| seen.versions != [1, 1] || seen.loads != 2);
        assert_eq!(wrong, []);
    })
    .await;
}

#[tokio::test]
async fn late_calls_share_one_load_beside_unrelated_writes() {
    on_each_tier(async |pair| {
        let kinds =
            [&WITH_KNOWN_TAGS[..], &[Kind::Outage, Kind::OutageOfEntity, Kind::NestedOutage]].concat();
        // So many tags change every epoch.
        let visit = async |id| {
            for page in 0..10 {
                Runtime::current().default_cache().invalidate_tag(format!("visit:{id}:{page}")).fire();
            }
        };
        let mut wrong = join_late(pair, &kinds, visit).await;
        // The disk reports every tag, and any tag may end an error that has no value to take tags from.
        wrong.retain(|seen| seen.loads != 1 && (pair.is_redis || WITH_KNOWN_TAGS.contains(&seen.kind)));
        assert_eq!(wrong, []);
    })
    .await;
}
