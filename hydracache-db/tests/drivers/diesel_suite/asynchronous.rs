//! Tests for every database with `diesel-async`.

use std::panic::AssertUnwindSafe;
use std::pin::pin;
use std::task::Poll;

use diesel::prelude::*;
use diesel::result::Error;
use diesel_async::{
    AnsiTransactionManager, AsyncConnection, RunQueryDsl, SimpleAsyncConnection, TransactionManager,
};
use hydracache_db::diesel::{DbCache, DbError, DbErrorKind, diesel, diesel_async};
use hydracache_db::outbox::Dialect;
use hydracache_runtime::HydraCache;

use super::{Conn, DIALECT, new_database};
use crate::servers::Fresh;

diesel::table! {
    users (id) {
        id -> BigInt,
        name -> Text,
    }
}

diesel::table! {
    hydracache_outbox (id) {
        id -> BigInt,
        kind -> Text,
        cache -> Nullable<Text>,
        name -> Text,
    }
}

/// The URL of a new database.
#[derive(Clone)]
pub(crate) struct Database(String);

impl Database {
    async fn create() -> Option<Self> {
        let Fresh { server, create, url } = new_database()?;
        let mut server = Conn::establish(&server).await.unwrap();
        server.batch_execute(&create).await.unwrap();
        Some(Self(url))
    }

    pub(crate) async fn connect(&self) -> Conn {
        Conn::establish(&self.0).await.unwrap()
    }
}

/// Creates a database with one user and the outbox tables.
pub(crate) async fn filled() -> Option<(Database, Conn)> {
    let database = Database::create().await?;
    let mut connection = database.connect().await;
    let tables = [
        "create table users (id bigint primary key, name varchar(100) not null)",
        "insert into users values (42, 'Ada')",
    ];
    for sql in tables.into_iter().chain(DIALECT.migrations()) {
        diesel::sql_query(sql).execute(&mut connection).await.unwrap();
    }
    Some((database, connection))
}

pub(crate) fn users() -> DbCache {
    DbCache::new(HydraCache::local().name("main").build(), "db")
}

/// Runs a cached read of the user.
pub(crate) async fn read(cache: &DbCache, connection: &mut Conn) -> String {
    let query = users::table.find(42).select(users::name);
    cache.entity("user", 42).diesel_load_one(connection, query).await.unwrap()
}

pub(crate) async fn is_cached(cache: &DbCache) -> bool {
    cache.cache().contains_key("db:user:42").await
}

pub(crate) async fn rename(connection: &mut Conn) -> QueryResult<usize> {
    diesel::update(users::table.find(42)).set(users::name.eq("Grace")).execute(connection).await
}

async fn name(connection: &mut Conn) -> String {
    users::table.find(42).select(users::name).first(connection).await.unwrap()
}

#[tokio::test]
async fn a_query_runs_again_only_after_an_invalidation() {
    let Some((_database, mut connection)) = filled().await else { return };
    let cache = users();
    let name = String::from("Ada");
    // A query can borrow its arguments.
    let of_name = |name| users::table.filter(users::name.eq(name)).select(users::id);
    let ids = || cache.collection::<i64>("users").key("users:named:Ada").tag("tenant:7");
    assert_eq!(ids().diesel_load_all(&mut connection, of_name(&name)).await.unwrap(), [42]);
    rename(&mut connection).await.unwrap();
    assert_eq!(ids().diesel_load_all(&mut connection, of_name(&name)).await.unwrap(), [42], "a hit");
    for tag in ["users", "tenant:7"] {
        cache.invalidate_tag(tag).await.unwrap();
        let missing = ids().diesel_load_all(&mut connection, of_name(&name)).await.unwrap();
        assert!(missing.is_empty(), "{tag}");
    }
    assert_eq!(read(&cache, &mut connection).await, "Grace");
    cache.invalidate_entity_named("user", 42).await.unwrap();
    assert!(!is_cached(&cache).await);
}

#[tokio::test]
async fn other_bound_values_and_other_boxed_statements_get_their_own_rows() {
    let Some((_database, mut connection)) = filled().await else { return };
    let cache = users();
    for (name, ids) in [("Ada", &[42][..]), ("Grace", &[])] {
        let query = users::table.filter(users::name.eq(name)).select(users::id);
        assert_eq!(
            cache.collection::<i64>("users").diesel_load_all(&mut connection, query).await.unwrap(),
            ids
        );
    }
    assert_eq!(cache.cache().stats().loads, 0);
    for _ in 0..2 {
        let all = || users::table.select(users::id).into_boxed();
        for (query, ids) in [(all(), &[42][..]), (all().filter(users::name.is_null()), &[])] {
            let list = cache.collection::<i64>("users");
            assert_eq!(list.diesel_load_all(&mut connection, query).await.unwrap(), ids);
        }
    }
    assert_eq!(cache.cache().stats().loads, 2);
}

#[tokio::test]
async fn missing_rows_and_empty_lists_are_cached_and_errors_are_not() {
    let Some((_database, mut connection)) = filled().await else { return };
    let cache = users();
    for _ in 0..2 {
        let nobody = cache.entity::<(i64, String)>("user", 7);
        let nobody = nobody.diesel_load_optional(&mut connection, users::table.find(7)).await.unwrap();
        assert_eq!(nobody, None);
        let none = cache.cached::<(i64, String)>().key("none");
        let none = none.diesel_load_all(&mut connection, users::table.filter(users::id.lt(0))).await;
        assert!(none.unwrap().is_empty());
    }
    assert_eq!((cache.cache().stats().loads, cache.cache().stats().hits), (2, 2));
    let needed = cache.entity::<String>("user", 8).with_name("load-user");
    let query = users::table.find(8).select(users::name);
    let error = needed.diesel_load_one(&mut connection, query).await.unwrap_err();
    assert_eq!(error.kind(), DbErrorKind::NotFound);
    assert_eq!((error.operation(), error.key()), ("load-user", Some("db:user:8")));
    let nothing = diesel::dsl::sql::<diesel::sql_types::BigInt>("select id from nothing");
    let refused = cache.cached::<i64>().key("nothing").diesel_load_all(&mut connection, nothing).await;
    assert_eq!(refused.unwrap_err().kind(), DbErrorKind::Query);
    assert!(!cache.cache().contains_key("db:user:8").await);
    assert!(!cache.cache().contains_key("db:nothing").await);
}

#[tokio::test]
async fn a_read_in_a_transaction_bypasses_the_cache() {
    let Some((_database, mut connection)) = filled().await else { return };
    let cache = users();
    let query = || users::table.find(42).select(users::name);
    let of = || cache.entity::<String>("user", 42);
    let rolled_back = connection.transaction::<(), Error, _>(async |connection| {
        rename(connection).await?;
        assert_eq!(of().diesel_load_one(&mut *connection, query()).await.unwrap(), "Grace");
        let through = of().cached_in_transaction();
        assert_eq!(through.diesel_load_one(&mut *connection, query()).await.unwrap(), "Grace");
        assert!(!is_cached(&cache).await, "the transaction is not committed");
        Err(Error::RollbackTransaction)
    });
    assert_eq!(rolled_back.await, Err(Error::RollbackTransaction));
    assert_eq!(read(&cache, &mut connection).await, "Ada");
    let error = cache.transaction_async(&mut connection, async |connection, _| {
        rename(connection).await?;
        assert_eq!(of().diesel_load_one(&mut *connection, query()).await.unwrap(), "Grace");
        let through = of().cached_in_transaction();
        assert_eq!(through.diesel_load_one(&mut *connection, query()).await.unwrap(), "Ada");
        Err::<(), _>(Error::RollbackTransaction)
    });
    assert_eq!(error.await, Err(Error::RollbackTransaction));
    assert!(is_cached(&cache).await);
}

#[tokio::test]
async fn a_commit_invalidates_and_a_rollback_does_not() {
    let Some((_database, mut connection)) = filled().await else { return };
    let cache = users();
    read(&cache, &mut connection).await;
    let error = cache.transaction_async(&mut connection, async |connection, invalidations| {
        rename(connection).await.unwrap();
        invalidations.invalidates_entity_named("user", 42).invalidates_tag("reports");
        Err::<(), Box<dyn std::error::Error + Send + Sync>>("no".into())
    });
    assert_eq!(error.await.unwrap_err().to_string(), "no", "the error of the closure is returned");
    assert!(is_cached(&cache).await);
    assert_eq!(name(&mut connection).await, "Ada");
    let renamed = cache.transaction_async(&mut connection, async |connection, invalidations| {
        invalidations.invalidates_entity_named("user", 42);
        rename(connection).await
    });
    assert_eq!(assert_send(renamed).await, Ok(1));
    assert!(!is_cached(&cache).await);
    assert_eq!(read(&cache, &mut connection).await, "Grace");
}

/// Checks that a future is `Send`, as `tokio::spawn` requires.
fn assert_send<F: Future + Send>(future: F) -> F {
    future
}

#[tokio::test]
async fn a_panic_rolls_back_and_the_connection_stays_usable() {
    let Some((_database, mut connection)) = filled().await else { return };
    let cache = users();
    read(&cache, &mut connection).await;
    {
        let transaction = cache.transaction_async(
            &mut connection,
            async |connection, invalidations| -> Result<(), DbError> {
                rename(connection).await?;
                invalidations.invalidates_all();
                panic!("in the body")
            },
        );
        let mut transaction = pin!(transaction);
        let panicked = std::future::poll_fn(|context| {
            let poll = AssertUnwindSafe(|| transaction.as_mut().poll(context));
            match std::panic::catch_unwind(poll) {
                Ok(Poll::Pending) => Poll::Pending,
                Ok(Poll::Ready(_)) => Poll::Ready(None),
                Err(panic) => Poll::Ready(Some(panic)),
            }
        });
        assert_eq!(*panicked.await.unwrap().downcast::<&str>().unwrap(), "in the body");
    }
    assert!(is_cached(&cache).await);
    assert_eq!(name(&mut connection).await, "Ada");
    cache.transaction_async(&mut connection, async |_, _| Ok::<_, DbError>(())).await.unwrap();
}

#[tokio::test]
async fn a_cancelled_closure_invalidates_nothing() {
    let Some((database, mut connection)) = filled().await else { return };
    let cache = users();
    read(&cache, &mut connection).await;
    let (reached, at_gate) = tokio::sync::oneshot::channel();
    let transaction = cache.transaction_async(&mut connection, async |connection, invalidations| {
        rename(connection).await?;
        invalidations.invalidates_all();
        reached.send(()).unwrap();
        std::future::pending::<Result<(), Error>>().await
    });
    tokio::select! {
        _ = transaction => unreachable!("the body does not end"),
        reached = at_gate => reached.unwrap(),
    }
    assert_eq!(is_cached(&cache).await, DIALECT != Dialect::MySql, "there a statement may have committed");
    drop(connection);
    assert_eq!(name(&mut database.connect().await).await, "Ada");
}

#[tokio::test]
async fn a_nested_transaction_is_rejected() {
    let Some((_database, mut connection)) = filled().await else { return };
    let cache = users();
    let told = cache.transaction_async(&mut connection, async |connection, _| {
        let inner =
            cache.transaction_async(connection, async |_, _| -> Result<(), DbError> { unreachable!() });
        assert_eq!(inner.await.unwrap_err().kind(), DbErrorKind::NestedTransaction);
        connection.transaction(async |connection| rename(connection).await).await?;
        Ok::<_, DbError>(())
    });
    told.await.unwrap();
    assert_eq!(name(&mut connection).await, "Grace");
}

/// The columns kind, cache and name of the outbox rows.
async fn rows(connection: &mut Conn) -> Vec<(String, Option<String>, String)> {
    use hydracache_outbox::{cache, id, kind, name};
    hydracache_outbox::table.select((kind, cache, name)).order(id).load(connection).await.unwrap()
}

#[tokio::test]
async fn the_outbox_is_committed_with_the_data() {
    let Some((_database, mut connection)) = filled().await else { return };
    let cache = users().with_outbox();
    let refused = cache.transaction_async(&mut connection, async |connection, invalidations| {
        invalidations.invalidates_key("user:42");
        rename(connection).await?;
        Err::<(), _>(Error::RollbackTransaction)
    });
    assert_eq!(refused.await, Err(Error::RollbackTransaction));
    let silent = cache.transaction_async(&mut connection, async |connection, _| rename(connection).await);
    silent.await.unwrap();
    assert_eq!(rows(&mut connection).await, [], "without invalidations, no rows are written");

    let many: Vec<String> = (0..250).map(|id| format!("user:{id}")).collect();
    let written = cache.transaction_async(&mut connection, async |connection, invalidations| {
        invalidations.invalidates_key("user:42").invalidates_all();
        for key in &many {
            invalidations.invalidates_key(key);
        }
        rename(connection).await
    });
    written.await.unwrap();
    let mut rows = rows(&mut connection).await;
    // Those of the annotated functions of this program.
    rows.retain(|(_, _, name)| !name.ends_with("@0"));
    assert_eq!(rows.len(), 251, "`user:42` is written only once");
    assert_eq!(rows[0], ("key".into(), Some("main".into()), "db:user:42".into()));
    assert_eq!(rows[1], ("namespace".into(), Some("main".into()), "db".into()));
    assert_eq!(rows[2].2, "db:user:0");
}

#[tokio::test]
async fn a_closure_that_ends_the_transaction_itself_is_detected() {
    let Some((_database, mut connection)) = filled().await else { return };
    let cache = users();
    read(&cache, &mut connection).await;
    let left_open = cache.transaction_async(&mut connection, async |connection, invalidations| {
        invalidations.invalidates_all();
        rename(connection).await?;
        AnsiTransactionManager::begin_transaction(connection).await?;
        Ok::<_, DbError>(())
    });
    assert_eq!(left_open.await.unwrap_err().kind(), DbErrorKind::NotCommitted);
    assert_eq!(name(&mut connection).await, "Ada");
    assert!(is_cached(&cache).await);
    let ended = cache.transaction_async(&mut connection, async |connection, invalidations| {
        invalidations.invalidates_all();
        rename(connection).await?;
        AnsiTransactionManager::commit_transaction(connection).await?;
        Ok::<_, DbError>(())
    });
    assert_eq!(ended.await.unwrap_err().kind(), DbErrorKind::CommitUnknown);
    assert!(!is_cached(&cache).await, "the transaction was committed by the closure");
}

#[cfg(feature = "diesel-async-deadpool")]
mod of_deadpool {
    use std::time::Duration;

    use diesel_async::pooled_connection::AsyncDieselConnectionManager;
    use diesel_async::pooled_connection::deadpool::Pool;

    use super::*;

    async fn pool() -> Option<Pool<Conn>> {
        let (database, _) = filled().await?;
        let manager = AsyncDieselConnectionManager::<Conn>::new(database.0);
        Some(Pool::builder(manager).max_size(1).build().unwrap())
    }

    #[tokio::test]
    async fn a_hit_on_a_pool_needs_no_connection() {
        let Some(pool) = pool().await else { return };
        let cache = users();
        let query = || users::table.find(42).select(users::name);
        let of = || cache.entity::<String>("user", 42);
        assert_eq!(of().diesel_load_one(&pool, query()).await.unwrap(), "Ada");
        let mut held = pool.get().await.unwrap();
        assert_eq!(of().diesel_load_one(&pool, query()).await.unwrap(), "Ada", "a hit needs none");
        // A pooled connection works like a connection.
        assert_eq!(of().diesel_load_one(&mut held, query()).await.unwrap(), "Ada");
        let renamed = cache.transaction_async(&mut held, async |connection, invalidations| {
            invalidations.invalidates_entity_named("user", 42);
            rename(connection).await
        });
        renamed.await.unwrap();
        // A load that waits for a connection is cancelled with its last caller.
        let asked = tokio::time::timeout(Duration::from_millis(20), of().diesel_load_one(&pool, query()));
        assert!(asked.await.is_err(), "the only connection is in use");
        drop(held);
        assert!(!is_cached(&cache).await);
        assert_eq!(of().diesel_load_one(&pool, query()).await.unwrap(), "Grace");
        pool.close();
        assert_eq!(of().diesel_load_one(&pool, query()).await.unwrap(), "Grace");
        let other = cache.entity::<String>("user", 7).diesel_load_one(&pool, query()).await;
        assert_eq!(other.unwrap_err().kind(), DbErrorKind::PoolExhausted);
    }
}

#[tokio::test]
async fn after_begin_test_transaction_a_transaction_is_a_savepoint() {
    let Some((database, mut connection)) = filled().await else { return };
    let cache = users();
    read(&cache, &mut connection).await;
    connection.begin_test_transaction().await.unwrap();
    for (commits, expected) in [(false, "Ada"), (true, "Grace")] {
        let result = cache.transaction_async(&mut connection, async |connection, invalidations| {
            invalidations.invalidates_entity_named("user", 42);
            rename(connection).await?;
            if commits { Ok(()) } else { Err(Error::RollbackTransaction) }
        });
        assert_eq!((result.await.is_ok(), is_cached(&cache).await), (commits, !commits));
        assert_eq!(name(&mut connection).await, expected);
    }
    assert_eq!(
        name(&mut database.connect().await).await,
        "Ada",
        "the transaction of the test is not committed"
    );
}
