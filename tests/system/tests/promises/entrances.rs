//! The ways into a cached call. All of them read the [`Source`] that their runtime provides.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, join};
use hydracache::nested::untracked;
use hydracache::settings::HydraCacheConfig;
use hydracache::{
    CacheEntity as _, CacheOptions, HydraCache, HydraCacheEntity, Runtime, RuntimeBuilder, WriteReceipt,
    cached, cached_impl,
};
use hydracache_db::DbCache;
use serde::{Deserialize, Serialize};

use crate::places::Place;
use crate::support::{block_on, cache};

pub(crate) const TTL: Duration = Duration::from_mins(1);

pub(crate) const LAG: Duration = Duration::from_secs(5);

/// What a caller got, with the version of the row.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(crate) enum Seen {
    Row(u64),
    Failed(u64),
    Nothing,
}

pub(crate) trait Source: Send + Sync {
    fn query(self: Arc<Self>, id: u64) -> BoxFuture<'static, Seen>;
    fn bypasses(&self, id: u64) -> bool;

    /// Whether all entrances get a [`LAG`].
    fn lags(&self) -> bool {
        false
    }
}

pub(crate) type Read = fn(u64) -> BoxFuture<'static, Seen>;

/// One way to cache a row for [`TTL`].
pub(crate) struct Entrance {
    pub(crate) name: &'static str,
    /// Has the tag `row:{id}`, from its argument.
    pub(crate) read: Read,
    /// Has the tag `group:{id}`, from its value.
    pub(crate) read_tagged_by_value: Option<Read>,
    /// This and the next two are about the entries of `read`.
    pub(crate) invalidate: fn(u64) -> WriteReceipt<bool>,
    pub(crate) refresh: Option<Read>,
    pub(crate) is_cached: Option<fn(u64) -> bool>,
    /// Whether the owner of the key loads it for the other nodes.
    pub(crate) has_owner: bool,
}

pub(crate) static ENTRANCES: &[Entrance] = &[
    Entrance {
        name: "async",
        read: |id| row(id).map(seen).boxed(),
        read_tagged_by_value: Some(|id| grouped(id).map(seen).boxed()),
        invalidate: |id| row::invalidate(id),
        refresh: Some(|id| row::refresh(id).map(seen).boxed()),
        is_cached: Some(|id| row::peek(id).is_some()),
        has_owner: true,
    },
    Entrance {
        name: "blocking",
        read: |id| async move { seen(blocking_row(id)) }.boxed(),
        read_tagged_by_value: Some(|id| async move { seen(blocking_grouped(id)) }.boxed()),
        invalidate: |id| blocking_row::invalidate(id),
        refresh: Some(|id| async move { seen(blocking_row::refresh(id)) }.boxed()),
        is_cached: Some(|id| blocking_row::peek(id).is_some()),
        has_owner: true,
    },
    Entrance {
        name: "bulk",
        read: |id| async move { seen_in(rows(&[id]).await, id) }.boxed(),
        read_tagged_by_value: Some(|id| async move { seen_in(grouped_rows(&[id]).await, id) }.boxed()),
        invalidate: |id| rows::invalidate(&id),
        refresh: Some(|id| async move { seen_in(rows::refresh(&[id]).await, id) }.boxed()),
        is_cached: Some(|id| rows::peek(&id).is_some()),
        has_owner: false,
    },
    Entrance {
        name: "batch",
        read: |id| as_member(id, merged_rows::one).boxed(),
        read_tagged_by_value: Some(|id| as_member(id, merged_grouped_rows::one).boxed()),
        invalidate: |id| merged_rows::invalidate(&id),
        refresh: Some(|id| async move { seen_in(merged_rows::refresh(&[id]).await, id) }.boxed()),
        is_cached: Some(|id| merged_rows::peek(&id).is_some()),
        has_owner: false,
    },
    Entrance {
        name: "method",
        read: |id| Repository.row(id).map(seen).boxed(),
        read_tagged_by_value: Some(|id| Repository.grouped(id).map(seen).boxed()),
        invalidate: |id| Repository::row_cache().invalidate(id),
        refresh: Some(|id| {
            async move { seen(Repository::row_cache().refresh(&Repository, id).await) }.boxed()
        }),
        is_cached: Some(|id| Repository::row_cache().peek(id).is_some()),
        has_owner: true,
    },
    Entrance {
        name: "manual",
        read: |id| manual_row(id).boxed(),
        read_tagged_by_value: None,
        invalidate: |id| cache().invalidate_key(format!("manual:{id}")),
        refresh: None,
        is_cached: None,
        has_owner: false,
    },
    Entrance {
        name: "database",
        read: |id| database_row(id).boxed(),
        read_tagged_by_value: Some(|id| database_grouped(id).boxed()),
        invalidate: |id| database().invalidate_key(format!("one:{id}")),
        refresh: None,
        is_cached: None,
        has_owner: false,
    },
];

#[derive(Debug, Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "group")]
struct Group(#[hydracache(id)] u64, Row);

/// No entity, so that an entrance has only the tags that it states.
#[derive(Debug, Clone, Serialize, Deserialize)]
struct Row {
    id: u64,
    version: u64,
}

#[derive(Debug, Clone)]
struct Failure(Seen);

impl std::fmt::Display for Failure {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "{:?}", self.0)
    }
}

impl std::error::Error for Failure {}

type RowResult = Result<Option<Row>, Failure>;
type RowsResult = Result<HashMap<u64, Row>, Failure>;

fn source() -> Arc<dyn Source> {
    Runtime::current().provided().unwrap()
}

async fn query(id: u64) -> RowResult {
    match source().query(id).await {
        Seen::Row(version) => Ok(Some(Row { id, version })),
        Seen::Nothing => Ok(None),
        failed @ Seen::Failed(_) => Err(Failure(failed)),
    }
}

async fn query_all(ids: &[u64]) -> RowsResult {
    let mut found = HashMap::new();
    for &id in ids.iter().filter(|id| **id < UNUSED_IDS) {
        found.extend(query(id).await?.map(|row| (id, row)));
    }
    Ok(found)
}

fn seen(result: RowResult) -> Seen {
    result.map_or_else(|failure| failure.0, |row| row.map_or(Seen::Nothing, |row| Seen::Row(row.version)))
}

fn seen_in(result: RowsResult, id: u64) -> Seen {
    seen(result.map(|mut rows| rows.remove(&id)))
}

/// For an attribute `None` is a value, so the closure must give it a tag too.
fn group(row: Option<&Row>, id: u64) -> [String; 1] {
    [Group::entity_tag(&row.map_or(id, |row| row.id))]
}

#[cached(name = "row", loader, ttl = TTL, when = !source().bypasses(id), tags = ["row:{id}"])]
async fn row(id: u64) -> RowResult {
    query(id).await
}

#[cached(
    name = "grouped", loader, ttl = TTL, when = !source().bypasses(id),
    tags = |row| group(row.as_ref(), id),
)]
async fn grouped(id: u64) -> RowResult {
    query(id).await
}

#[cached(name = "blocking_row", loader, ttl = TTL, when = !source().bypasses(id), tags = ["row:{id}"])]
fn blocking_row(id: u64) -> RowResult {
    block_on(query(id))
}

#[cached(
    name = "blocking_grouped", loader, ttl = TTL, when = !source().bypasses(id),
    tags = |row| group(row.as_ref(), id),
)]
fn blocking_grouped(id: u64) -> RowResult {
    block_on(query(id))
}

#[cached(bulk = ids, ttl = TTL, tags = ["row:{ids}"])]
async fn rows(ids: &[u64]) -> Result<HashMap<u64, Row>, Failure> {
    query_all(ids).await
}

#[cached(bulk = ids, ttl = TTL, tags = |row: &Row| [Group::entity_tag(&row.id)])]
async fn grouped_rows(ids: &[u64]) -> Result<HashMap<u64, Row>, Failure> {
    query_all(ids).await
}

#[cached(bulk = ids, batch, ttl = TTL, tags = ["row:{ids}"])]
async fn merged_rows(ids: &[u64]) -> Result<HashMap<u64, Row>, Failure> {
    query_all(ids).await
}

#[cached(bulk = ids, batch, ttl = TTL, tags = |row: &Row| [Group::entity_tag(&row.id)])]
async fn merged_grouped_rows(ids: &[u64]) -> Result<HashMap<u64, Row>, Failure> {
    query_all(ids).await
}

/// The ids from here on have no row, and cost no query.
const UNUSED_IDS: u64 = 1 << 32;

/// Reads a row beside another call, which comes first and so runs the query.
async fn as_member<F: Future<Output = RowResult>>(id: u64, one: fn(u64) -> F) -> Seen {
    static NEXT: AtomicU64 = AtomicU64::new(UNUSED_IDS);
    let runner = untracked(one(NEXT.fetch_add(1, Ordering::Relaxed)));
    seen(join(Box::pin(runner), Box::pin(one(id))).await.1)
}

struct Repository;

#[cached_impl(name = "repository", receiver = skip, ttl = TTL)]
impl Repository {
    #[cached(loader, when = !source().bypasses(id), tags = ["row:{id}"])]
    async fn row(&self, id: u64) -> RowResult {
        query(id).await
    }

    #[cached(loader, when = !source().bypasses(id), tags = |row| group(row.as_ref(), id))]
    async fn grouped(&self, id: u64) -> RowResult {
        query(id).await
    }
}

async fn manual_row(id: u64) -> Seen {
    let options = CacheOptions::new().ttl(TTL).tag(format!("row:{id}"));
    let options = if source().lags() { options.lag(LAG) } else { options };
    let result = cache().get_or_load_optional(format!("manual:{id}"), options, || query(id)).await;
    seen(result.map_err(|error| error.downcast_ref::<Failure>().unwrap().clone()))
}

/// Provides what the entrances need.
pub(crate) fn runtime_of(cache: HydraCache, source: Arc<dyn Source>, place: Place) -> RuntimeBuilder {
    let mut settings = String::new();
    let names = [
        "row",
        "grouped",
        "blocking_row",
        "blocking_grouped",
        "repository.row",
        "repository.grouped",
        rows::NAME,
        grouped_rows::NAME,
        merged_rows::NAME,
        merged_grouped_rows::NAME,
    ];
    if source.lags() {
        settings.extend(names.map(|name| format!("functions.{name:?}.lag = \"{LAG:?}\"\n")));
    }
    if place == Place::Sized {
        settings.extend(names.map(|name| format!("functions.{name:?}.max_capacity = 64\n")));
    }
    let runtime = Runtime::builder().config(HydraCacheConfig::from_toml(&settings));
    runtime.cache(cache).provide(source).provide(Arc::new(Repository))
}

/// A node that has not called this has no `DbCache`.
pub(crate) fn database() -> DbCache {
    let database = DbCache::new(cache(), "db");
    if Runtime::current().provided::<dyn Source>().unwrap().lags() {
        database.with_replica_lag(LAG)
    } else {
        database
    }
}

async fn database_row(id: u64) -> Seen {
    let read = database().cached().key(format!("one:{id}")).ttl(TTL).tag(format!("row:{id}"));
    let result = read.load_optional(|| query(id)).await;
    seen(result.map_err(|error| error.downcast_ref::<Failure>().unwrap().clone()))
}

/// A missing row is an error, as with `fetch_one` of sqlx: `tagged_by` gives a cached `None` no tags.
async fn database_grouped(id: u64) -> Seen {
    let read = database().cached().key(format!("grouped:{id}")).ttl(TTL).tagged_by::<Group>();
    let result = read
        .load(|| async move { query(id).await?.map(|row| Group(row.id, row)).ok_or(Failure(Seen::Nothing)) })
        .await;
    seen(result.map(|group| Some(group.1)).map_err(|error| error.downcast_ref::<Failure>().unwrap().clone()))
}
