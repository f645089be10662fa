//! Every writer reaches every reader: the table of writer × its process × place.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};

use axum::body::Body;
use axum::http::{Request, request::Parts};
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use hydracache::actuator::HydraCacheActuator;
use hydracache::bus::CacheInvalidation;
use hydracache::writes::CommitList;
use hydracache::{CacheOptions, HydraCache, HydraCacheEntity, Runtime, cache_put, cached, invalidates};
use hydracache_db::outbox::{self, OutboxRelay};
use tower::ServiceExt as _;

use crate::entrances::{Seen, Source, database};
use crate::places::{Nodes, Place, TOKIO};
use crate::support::{HUNG, block_on, cache};

/// The version of the only row. While it is 0, the source is down.
pub(crate) struct Version(pub(crate) AtomicU64);

impl Source for Version {
    fn query(self: Arc<Self>, _: u64) -> BoxFuture<'static, Seen> {
        std::future::ready(Seen::Row(self.0.load(SeqCst))).boxed()
    }

    fn bypasses(&self, _: u64) -> bool {
        false
    }
}

pub(crate) fn version() -> u64 {
    match block_on(Runtime::current().provided::<dyn Source>().unwrap().query(0)) {
        Seen::Row(version) => version,
        other => panic!("{other:?}"),
    }
}

/// Nodes whose row has version 1. `near` writes.
pub(crate) fn nodes(place: Place, caches: bool) -> (Nodes, Arc<Version>) {
    let source = Arc::new(Version(AtomicU64::new(1)));
    let settings = || match place {
        Place::Tier => HydraCache::local().tier_timeout(HUNG),
        _ => HydraCache::local(),
    };
    (Nodes::new(place, settings().enabled(caches), settings(), &(source.clone() as _)), source)
}

pub(crate) fn places() -> impl Iterator<Item = Place> {
    Place::all().filter(|place| *place != Place::Sized).chain([Place::Bus])
}

#[derive(HydraCacheEntity)]
#[hydracache(entity = "book", collection = "books")]
struct Book(#[hydracache(id)] u64);

#[cached(name = "book", tags = ["book:{id}"], loader)]
async fn book(id: u64) -> u64 {
    version()
}

#[derive(Debug, Clone, Copy)]
enum Reader {
    Function,
    Manual,
    Query,
    List,
}

use Reader::{Function, List, Manual, Query};

impl Reader {
    async fn read(self) -> u64 {
        let load = || async { Ok::<_, std::io::Error>(version()) };
        match self {
            Function => book(1).await,
            Manual => cache().get_or_load("shelf:1", CacheOptions::new().tag("book:1"), load).await.unwrap(),
            Query => database().entity("book", 1).load(load).await.unwrap(),
            List => database().collection("books").load(load).await.unwrap(),
        }
    }
}

#[cached(key = format!("{reader:?}"))]
async fn page(reader: Reader) -> u64 {
    reader.read().await
}

#[invalidates(book(1))]
async fn by_key() {}

#[invalidates(tags = ["book:1"])]
async fn by_tag() {}

#[invalidates(all(book))]
async fn by_function() {}

#[invalidates(tags = ["book:1"], at = commit(list))]
fn at_commit(list: &CommitList) {}

#[cache_put(book(1))]
async fn through() -> u64 {
    version()
}

#[invalidates(tags = ["book:1"])]
fn by_future() -> BoxFuture<'static, ()> {
    async {}.boxed()
}

#[cache_put(book(1) = 2)]
fn through_future() -> BoxFuture<'static, ()> {
    async {}.boxed()
}

async fn commit(add: impl FnOnce(&CommitList)) {
    let list = CommitList::new();
    add(&list);
    list.commit().await.unwrap();
}

async fn listed(what: CacheInvalidation) {
    commit(|list| list.add(&cache(), what)).await;
}

/// The row that a trigger writes.
async fn feed() {
    let folder = tempfile::tempdir().unwrap();
    let file =
        sqlx::sqlite::SqliteConnectOptions::new().filename(folder.path().join("db")).create_if_missing(true);
    let pool = sqlx::SqlitePool::connect_with(file).await.unwrap();
    outbox::migrate(&pool).await.unwrap();
    let insert = "insert into hydracache_outbox (kind, name, collection) values ('row', 'book:1', 'books')";
    sqlx::query(insert).execute(&pool).await.unwrap();
    OutboxRelay::new(pool).publish_for_cache(&cache()).run_once().await.unwrap();
}

async fn operator(query: &str) {
    let routes = HydraCacheActuator::new(Runtime::current().into())
        .writes(|_: &Parts| Ok("a test".to_owned()))
        .routes();
    let request =
        Request::post(format!("/caches/{}/invalidate?{query}", cache().name())).header("x-hydracache", "1");
    assert_eq!(routes.oneshot(request.body(Body::empty()).unwrap()).await.unwrap().status(), 200);
}

struct Writer {
    name: &'static str,
    reaches: &'static [Reader],
    write: fn() -> BoxFuture<'static, ()>,
}

const ALL: &[Reader] = &[Function, Manual, Query, List];

macro_rules! writers {
    ($($reaches:expr => $write:expr;)*) => {
        const WRITERS: &[Writer] = &[$(Writer { name: stringify!($write), reaches: $reaches, write: || async { $write; }.boxed() }),*];
    };
}

writers! {
    &[Function] => by_key().await;
    ALL => by_tag().await;
    &[Function] => by_function().await;
    ALL => commit(at_commit).await;
    &[Function] => through().await;
    ALL => by_future().await;
    &[Function] => through_future().await;

    &[Function] => book::invalidate(1).await.unwrap();
    &[Function] => book::expire(1).await.unwrap();
    &[Function] => book::clear().await.unwrap();
    &[Function] => book::put(1, 2).await.unwrap();
    &[Function] => book::fill(1, 2).await.unwrap();
    &[Function] => book::refresh(1).await;

    &[Manual] => cache().remove("shelf:1").await.unwrap();
    &[Manual] => cache().expire_key("shelf:1").await.unwrap();
    ALL => cache().invalidate_tag("book:1").await.unwrap();
    &[Manual] => cache().invalidate_prefix("shelf").await.unwrap();
    &[Query, List] => cache().invalidate_namespace("db").await.unwrap();
    &[Manual] => cache().put("shelf:1", 2_u64, CacheOptions::new()).await.unwrap();
    &[Manual] => intent().await;

    &[Query] => database().invalidate_key("book:1").await.unwrap();
    &[Function, Manual, Query] => database().invalidate_tag("book:1").await.unwrap();
    ALL => database().invalidate_entity::<Book>(1).await.unwrap();
    &[Function, Query, List] => database().clear().await.unwrap();

    &[Manual] => listed(CacheInvalidation::Key("shelf:1".into())).await;
    ALL => listed(CacheInvalidation::Tag("book:1".into())).await;
    &[Query, List] => listed(CacheInvalidation::Prefix("db".into())).await;
    &[Function] => listed(CacheInvalidation::Namespace("book@0".into())).await;

    ALL => feed().await;

    &[Manual] => operator("key=shelf:1").await;
    ALL => operator("tag=book:1").await;
    &[Manual] => operator("prefix=shelf").await;
    &[Function] => operator("namespace=book").await;
}

async fn intent() {
    cache().write_intent("shelf:1").unwrap().put(2_u64, CacheOptions::new()).await.unwrap();
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Process {
    Reads,
    OnlyWrites,
    CachingIsOff,
}

fn check(writer: &Writer, process: Process, place: Place) {
    let (nodes, source) = nodes(place, process != Process::CachingIsOff);
    let expect = |node: &Runtime, version: u64| {
        for reader in writer.reaches {
            let read = TOKIO.block_on(node.scope(async { [page(*reader).await, reader.read().await] }));
            assert_eq!(read, [version; 2], "{reader:?}");
        }
        nodes.deliver();
    };
    expect(&nodes.far, 1);
    if process == Process::Reads {
        expect(&nodes.near, 1);
    }
    source.0.store(2, SeqCst);
    expect(&nodes.far, 1);
    TOKIO.block_on(nodes.near.scope((writer.write)()));
    nodes.deliver();
    // A `fill` does not say that the source has changed, so only a tier hears of it.
    if writer.name.contains("fill(") && matches!(place, Place::Bus | Place::Owner) {
        expect(&nodes.far, 1);
    } else {
        expect(&nodes.far, 2);
    }
    expect(&nodes.near, 2);
    assert_eq!(nodes.far.default_cache().stats().flushes, 0);
}

#[test]
fn every_writer_reaches_every_reader() {
    let mut failures = Vec::new();
    for writer in WRITERS {
        for place in places() {
            let processes = [Process::Reads, Process::OnlyWrites, Process::CachingIsOff];
            for process in processes.into_iter().take(if place.has_one_node() { 1 } else { 3 }) {
                if catch_unwind(AssertUnwindSafe(|| check(writer, process, place))).is_err() {
                    failures.push(format!("{} / {process:?} / {place:?}", writer.name));
                }
            }
        }
    }
    assert!(failures.is_empty(), "{} cells fail: {failures:#?}", failures.len());
}
