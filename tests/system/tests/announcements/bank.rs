//! A program with one cached read, and each way to write. A test decides when a body ends, and plays the
//! database itself.

use std::fs;
use std::path::PathBuf;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use hydracache::bus::CacheInvalidation;
use hydracache::prelude::*;
use hydracache::writes::{AtCommit as _, CommitList};
use hydracache_db::{DbCache, DbTransaction};
use serde::{Deserialize, Serialize};
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

/// The version of each row is a file, so that other processes can read it.
#[derive(Debug, Clone)]
pub(crate) struct Rows(pub(crate) PathBuf);

/// The rows that this process reads.
static ROWS: Mutex<Option<Rows>> = Mutex::new(None);

pub(crate) static LOADS: AtomicU64 = AtomicU64::new(0);

impl Rows {
    pub(crate) fn use_here(&self) {
        *ROWS.lock().unwrap() = Some(self.clone());
    }

    pub(crate) fn version(&self, id: u64) -> u64 {
        fs::read_to_string(self.0.join(format!("row-{id}"))).map_or(0, |text| text.parse().unwrap())
    }

    /// Returns the new version.
    pub(crate) fn commit(&self, id: u64) -> u64 {
        let (version, new) = (self.version(id) + 1, self.0.join("new"));
        fs::write(&new, version.to_string()).unwrap();
        fs::rename(new, self.0.join(format!("row-{id}"))).unwrap();
        version
    }
}

fn version(id: u64) -> u64 {
    ROWS.lock().unwrap().as_ref().unwrap().version(id)
}

#[cached(name = "balance", tags = ["account:{id}"], loader)]
pub(crate) async fn balance(id: u64) -> u64 {
    LOADS.fetch_add(1, Ordering::SeqCst);
    version(id)
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Way {
    Tag,
    Key,
    Put,
    Stacked,
    Future,
    Intent,
    List,
    Blocking,
    Transaction,
    /// With `hide = false`.
    Import,
    /// The tag comes from the result.
    Late,
    /// With `within`.
    Lagging,
    /// Its `when` is false.
    Needless,
}

impl Way {
    /// Those whose target is exact. The first seven need no further thread.
    pub(crate) const EXACT: [Self; 9] = [
        Self::Tag,
        Self::Key,
        Self::Put,
        Self::Stacked,
        Self::Future,
        Self::Intent,
        Self::List,
        Self::Blocking,
        Self::Transaction,
    ];
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum End {
    Returns,
    Fails,
    IsCancelled,
}

/// A write whose body is running.
pub(crate) struct Running {
    succeeds: oneshot::Sender<bool>,
    task: JoinHandle<()>,
}

impl Running {
    pub(crate) async fn begin(runtime: &Runtime, way: Way, id: u64) -> Self {
        let ((entered, has_entered), (succeeds, outcome)) = (oneshot::channel(), oneshot::channel());
        let runtime = runtime.clone();
        let task =
            tokio::spawn(async move { runtime.scope(write(way, id, Body { entered, outcome })).await });
        has_entered.await.unwrap();
        Self { succeeds, task }
    }

    pub(crate) async fn end(self, end: End) {
        if end == End::IsCancelled {
            self.task.abort();
        } else {
            self.succeeds.send(end == End::Returns).unwrap();
        }
        assert_eq!(self.task.await.is_ok(), end != End::IsCancelled);
    }
}

struct Body {
    entered: oneshot::Sender<()>,
    outcome: oneshot::Receiver<bool>,
}

type Written = Result<(), &'static str>;

impl Body {
    async fn run(self) -> Written {
        self.entered.send(()).unwrap();
        if self.outcome.await == Ok(true) { Ok(()) } else { Err("timeout") }
    }
}

async fn write(way: Way, id: u64, body: Body) {
    let runtime = Runtime::current();
    let cache = runtime.default_cache();
    // The test knows how the body has ended.
    _ = match way {
        Way::Tag => by_tag(id, body).await,
        Way::Key => by_key(id, body).await,
        Way::Put => put(id, body).await.map(drop),
        Way::Stacked => stacked(id, body).await,
        Way::Future => in_future(id, body).await,
        Way::Intent => with_intent(cache, id, body).await,
        Way::List => with_list(cache, id, body).await,
        Way::Blocking => {
            let (tokio, runtime) = (tokio::runtime::Handle::current(), runtime.clone());
            let write = move || runtime.sync_scope(|| blocking(id, || tokio.block_on(body.run())));
            tokio::task::spawn_blocking(write).await.unwrap()
        }
        Way::Transaction => with_transaction(cache, id, body).await,
        Way::Import => import(id, body).await,
        Way::Late => late(id, body).await.map(drop),
        Way::Lagging => lagging(id, body).await,
        Way::Needless => needless(id, body).await,
    };
}

#[invalidates(tags = ["account:{id}"])]
async fn by_tag(id: u64, body: Body) -> Written {
    body.run().await
}

#[invalidates(balance(id))]
async fn by_key(id: u64, body: Body) -> Written {
    body.run().await
}

#[cache_put(balance(id))]
async fn put(id: u64, body: Body) -> Result<u64, &'static str> {
    body.run().await.map(|()| version(id))
}

#[invalidates(tags = ["account:{id}"])]
#[invalidates(balance(u64::MAX))]
async fn stacked(id: u64, body: Body) -> Written {
    body.run().await
}

#[invalidates(tags = ["account:{id}"])]
fn in_future(id: u64, body: Body) -> impl Future<Output = Written> + Send {
    body.run()
}

#[invalidates(tags = ["account:{id}"])]
fn blocking(id: u64, body: impl FnOnce() -> Written) -> Written {
    body()
}

#[invalidates(tags = ["account:{id}"], hide = false)]
async fn import(id: u64, body: Body) -> Written {
    body.run().await
}

#[invalidates(tags = ["account:{result}"], new_row = false)]
async fn late(id: u64, body: Body) -> Result<u64, &'static str> {
    body.run().await.map(|()| id)
}

#[invalidates(tags = ["account:{id}"], within = "1000d")]
async fn lagging(id: u64, body: Body) -> Written {
    body.run().await
}

#[invalidates(tags = ["account:{id}"], when = |()| false)]
async fn needless(id: u64, body: Body) -> Written {
    body.run().await
}

async fn with_intent(cache: &HydraCache, id: u64, body: Body) -> Written {
    let intent = cache.write_intent(balance::key(id).as_str()).unwrap();
    intent.announced().await;
    body.run().await?;
    intent.put(version(id), CacheOptions::new()).await.map(drop).map_err(|_| "not confirmed")
}

async fn with_list(cache: &HydraCache, id: u64, body: Body) -> Written {
    /// The owner of a list must say when its commit is in doubt.
    struct Commit(CommitList);
    impl Drop for Commit {
        fn drop(&mut self) {
            self.0.commit_in_doubt().fire();
        }
    }
    let commit = Commit(CommitList::new());
    commit.0.add(cache, CacheInvalidation::Tag(format!("account:{id}")));
    commit.0.announced().await;
    body.run().await?;
    commit.0.commit().await.map_err(|_| "not confirmed")
}

pub(crate) type Tx<'c> = DbTransaction<sqlx::Transaction<'c, sqlx::Sqlite>>;

#[invalidates(tags = ["account:{id}"], at = commit(tx))]
pub(crate) async fn in_transaction(tx: &mut Tx<'_>, id: u64) {
    sqlx::query("create table written (id)").execute(&mut **tx).await.unwrap();
}

/// The body stands for the time in which the database answers the commit.
async fn with_transaction(cache: &HydraCache, id: u64, body: Body) -> Written {
    let pool = sqlx::SqlitePool::connect("sqlite::memory:").await.unwrap();
    let mut tx = DbCache::new(cache.clone(), "bank").begin(&pool).await.unwrap();
    in_transaction(&mut tx, id).await;
    tx.commit_list().announced().await;
    body.run().await?;
    tx.commit().await.map_err(|_| "not committed")
}
