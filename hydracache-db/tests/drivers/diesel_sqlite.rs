//! Diesel on SQLite.
#![cfg(feature = "diesel-sqlite")]

use std::sync::Arc;

use diesel::SqliteConnection;
use diesel::prelude::*;
use diesel::result::{DatabaseErrorKind, Error};
use hydracache_db::diesel::{DbCache, DbError, DbErrorKind, diesel};
use hydracache_db::outbox::Dialect;
use hydracache_runtime::HydraCache;
use tempfile::TempDir;

#[path = "diesel_suite/blocking.rs"]
mod diesel_suite;

use diesel_suite::{cached, is_cached, rename, users};

type Conn = SqliteConnection;

const DIALECT: Dialect = Dialect::Sqlite;

/// A file that is deleted with the last handle.
#[derive(Clone)]
struct Database(Arc<TempDir>);

impl Database {
    fn url(&self) -> String {
        self.0.path().join("rows.sqlite").display().to_string()
    }

    fn connect(&self) -> Conn {
        SqliteConnection::establish(&self.url()).unwrap()
    }
}

#[allow(clippy::unnecessary_wraps, reason = "other databases may be missing")]
fn database() -> Option<Database> {
    Some(Database(Arc::new(tempfile::tempdir().unwrap())))
}

#[tokio::test]
async fn the_example_of_earlier_releases_runs() -> hydracache_db::diesel::Result<()> {
    let queries = DbCache::new(HydraCache::local().build(), "diesel");
    let user_name = queries
        .entity::<String>("user", 42)
        .collection_tag("users")
        .diesel_one(move || Ok::<_, hydracache_db::diesel::diesel::result::Error>("Ada".to_owned()))
        .await?;
    assert_eq!(user_name, "Ada");
    Ok(())
}

#[tokio::test]
async fn a_function_can_return_the_error_of_diesel() {
    async fn read(cache: &DbCache, found: QueryResult<String>) -> QueryResult<String> {
        Ok(cache.entity("user", 42).diesel_one(|| found).await?)
    }
    let cache = users();
    assert_eq!(read(&cache, Err(Error::NotFound)).await, Err(Error::NotFound));
    let unique = || Error::DatabaseError(DatabaseErrorKind::UniqueViolation, Box::new("twice".to_owned()));
    let error = read(&cache, Err(unique())).await.unwrap_err();
    std::assert_matches!(error, Error::DatabaseError(DatabaseErrorKind::UniqueViolation, _));
    assert_eq!(error.to_string(), "twice");
    let unreadable = Error::DeserializationError("no date".into());
    std::assert_matches!(read(&cache, Err(unreadable)).await, Err(Error::DeserializationError(_)));
    let none = cache.cached::<String>().diesel_one(|| Ok::<_, Error>(String::new())).await.unwrap_err();
    let Error::QueryBuilderError(ours) = Error::from(none) else { panic!("Diesel has a word for it") };
    assert_eq!(ours.downcast_ref().map(DbError::kind), Some(DbErrorKind::NoKey));
}

#[test]
fn outside_a_runtime_only_hits_work() {
    let cache = users();
    let read = || cache.entity::<String>("user", 42).diesel_one(|| Ok::<_, Error>("Ada".to_owned()));
    let error = without_a_runtime(read()).unwrap_err();
    assert_eq!(error.kind(), DbErrorKind::NoRuntime);
    assert_eq!(error.key(), Some("db:user:42"));
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    assert_eq!(runtime.block_on(read()).unwrap(), "Ada");
    assert_eq!(without_a_runtime(read()).unwrap(), "Ada");
}

/// Runs a future without a runtime.
fn without_a_runtime<T>(future: impl Future<Output = T>) -> T {
    struct Unpark(std::thread::Thread);
    impl std::task::Wake for Unpark {
        fn wake(self: Arc<Self>) {
            self.0.unpark();
        }
    }
    let waker = Arc::new(Unpark(std::thread::current())).into();
    let mut future = std::pin::pin!(future);
    loop {
        let mut context = std::task::Context::from_waker(&waker);
        match future.as_mut().poll(&mut context) {
            std::task::Poll::Ready(value) => return value,
            std::task::Poll::Pending => std::thread::park(),
        }
    }
}

#[tokio::test]
async fn a_panic_of_the_closure_continues_in_the_caller() {
    let cache = users();
    let read = cache.entity::<String>("user", 42);
    let reading = tokio::spawn(read.diesel_one(|| -> Result<String, Error> { panic!("in the closure") }));
    let panic = reading.await.unwrap_err().into_panic();
    assert_eq!(*panic.downcast::<&str>().unwrap(), "in the closure");
    assert!(!is_cached(&cache).await);
    cached(&cache).await;
}

#[tokio::test]
async fn concurrent_readers_share_a_closure_that_outlives_them() {
    let (cache, gate) = (users(), Arc::new(std::sync::Barrier::new(2)));
    let read = |gate: Option<Arc<std::sync::Barrier>>| {
        let read = cache.entity::<String>("user", 42).adopt();
        read.diesel_one(move || {
            gate.map(|gate| gate.wait());
            Ok::<_, Error>("Ada".to_owned())
        })
    };
    let leader = tokio::spawn(read(Some(gate.clone())));
    while cache.cache().stats().misses == 0 {
        tokio::task::yield_now().await;
    }
    let follower = tokio::spawn(read(None));
    tokio::task::yield_now().await;
    leader.abort();
    assert!(leader.await.unwrap_err().is_cancelled());
    tokio::task::spawn_blocking(move || gate.wait()).await.unwrap();
    assert_eq!(follower.await.unwrap().unwrap(), "Ada");
    assert_eq!(cache.cache().stats().loads, 1);
}

#[tokio::test]
async fn a_commit_that_fails_because_of_a_lock_invalidates_nothing() {
    let database = database().unwrap();
    let (mut writer, mut reader) = (database.connect(), database.connect());
    let tables = "create table users (id bigint primary key, name text not null)";
    diesel::sql_query(tables).execute(&mut writer).unwrap();
    diesel::sql_query("insert into users values (42, 'Ada')").execute(&mut writer).unwrap();
    let cache = users();
    cached(&cache).await;
    let count = |reader: &mut Conn| diesel_suite::users::table.count().get_result::<i64>(reader);
    reader
        .transaction(|reader| {
            // The reader holds a shared lock until its transaction ends. A commit needs an exclusive lock.
            assert_eq!(count(reader), Ok(1));
            let renamed = cache.transaction(&mut writer, |writer, invalidations| {
                invalidations.invalidates_all();
                rename(writer).map_err(DbError::from)
            });
            assert_eq!(renamed.unwrap_err().kind(), DbErrorKind::NotCommitted);
            Ok::<_, Error>(())
        })
        .unwrap();
    assert!(is_cached(&cache).await);
    let renamed = cache.transaction(&mut writer, |writer, invalidations| {
        invalidations.invalidates_all();
        rename(writer)
    });
    assert_eq!(renamed, Ok(1), "the connection is still usable");
    assert!(!is_cached(&cache).await);
}

#[cfg(feature = "diesel-r2d2")]
#[tokio::test]
async fn a_closure_takes_a_connection_from_a_pool() {
    use diesel::r2d2::{ConnectionManager, Pool};
    type BoxError = Box<dyn std::error::Error + Send + Sync>;

    let database = database().unwrap();
    let manager = ConnectionManager::<Conn>::new(database.url());
    // The limit also applies to opening the connection, which a busy machine delays.
    let wait = std::time::Duration::from_secs(2);
    let pool = Pool::builder().max_size(1).connection_timeout(wait).build(manager).unwrap();
    let cache = users();
    let one = || {
        let pool = pool.clone();
        cache.cached::<i32>().key("one").diesel_one(move || {
            let one = diesel::select(diesel::dsl::sql::<diesel::sql_types::Integer>("1"));
            Ok::<_, BoxError>(one.get_result(&mut pool.get()?)?)
        })
    };
    let held = pool.get().unwrap();
    let error = one().await.unwrap_err();
    assert_eq!(error.kind(), DbErrorKind::PoolExhausted);
    assert!(error.kind().is_transient());
    drop(held);
    assert_eq!(one().await.unwrap(), 1);
    let mut held = pool.get().unwrap();
    assert_eq!(one().await.unwrap(), 1, "a hit needs no connection");
    cache
        .transaction(&mut held, |_, invalidations| {
            invalidations.invalidates_key("one");
            Ok::<_, DbError>(())
        })
        .unwrap();
    assert!(!cache.cache().contains_key("db:one").await);
}
