//! Cached reads with queries of sqlx.

use std::collections::HashMap;
use std::hash::Hash;
use std::panic::Location;

use ::sqlx::{Connection, Database, Error, Pool};
use hydracache_runtime::{CacheEntity, CacheValue, KeySegment};

use super::query::{RunQuery, SqlxQuery};
use super::source::{RunOn, SqlxSource};
use crate::boxed::BoxFuture;
use crate::connection_queue::queue_for_connection;
use crate::error::Result;
use crate::pool_address::database_of;
use crate::query::{CacheRead, DbMany, DbQuery, Origin, TransactionState, existing};

/// Cached reads with queries of sqlx.
///
/// - On a pool, the load takes a connection only on a miss. With `adopt`, it continues when the caller is
///   dropped. If it has no connection yet, it continues only as long as other callers wait for it.
/// - On a connection, the load is cancelled with the caller, who never waits for another caller's load.
/// - Inside a transaction, the read bypasses the cache, unless
///   [`cached_in_transaction`](DbQuery::cached_in_transaction) is set. Start transactions with the methods of
///   sqlx: it does not notice one that was started with the SQL text `begin`.
impl<T: CacheValue> DbQuery<T> {
    /// Returns the cached row, or the first row of the query.
    ///
    /// # Errors
    ///
    /// [`NotFound`](crate::DbErrorKind::NotFound) if there is no row, which is not cached. Otherwise the
    /// error of sqlx is the source.
    #[track_caller]
    pub fn sqlx_one<'c, DB, S, Q, Kind>(
        self,
        on: S,
        query: Q,
    ) -> impl Future<Output = Result<T>> + Send + use<'c, T, DB, S, Q, Kind>
    where
        DB: Database,
        S: SqlxSource<'c, DB, Kind>,
        Q: SqlxQuery<DB, T>,
    {
        let (on, query, at) = (on.run_on(), query.into_owned(), Location::caller());
        async move {
            let read = self.required_row("sqlx_one")?;
            let row = run(on, read, query, at, |query, connection| {
                Box::pin(async move { query.row(connection).await?.map(Some).ok_or(Error::RowNotFound) })
            });
            row.await.map(existing)
        }
    }

    /// Returns the cached row, or the first row of the query, or `None`. That there is no row is cached too.
    ///
    /// # Errors
    ///
    /// The error of sqlx is the source.
    #[track_caller]
    pub fn sqlx_optional<'c, DB, S, Q, Kind>(
        self,
        on: S,
        query: Q,
    ) -> impl Future<Output = Result<Option<T>>> + Send + use<'c, T, DB, S, Q, Kind>
    where
        DB: Database,
        S: SqlxSource<'c, DB, Kind>,
        Q: SqlxQuery<DB, T>,
    {
        let (on, query, at) = (on.run_on(), query.into_owned(), Location::caller());
        async move { run(on, self.optional_row("sqlx_optional")?, query, at, Q::Owned::row).await }
    }

    /// Returns the cached rows, or all rows of the query. An empty list is cached too.
    ///
    /// # Errors
    ///
    /// The error of sqlx is the source.
    #[track_caller]
    pub fn sqlx_all<'c, DB, S, Q, Kind>(
        self,
        on: S,
        query: Q,
    ) -> impl Future<Output = Result<Vec<T>>> + Send + use<'c, T, DB, S, Q, Kind>
    where
        DB: Database,
        S: SqlxSource<'c, DB, Kind>,
        Q: SqlxQuery<DB, T>,
    {
        let (on, query, at) = (on.run_on(), query.into_owned(), Location::caller());
        async move { run(on, self.list("sqlx_all")?, query, at, Q::Owned::rows).await }
    }
}

impl<T, I> DbMany<T, I>
where
    T: CacheValue + CacheEntity<Id = I>,
    I: KeySegment + Eq + Hash + Clone + Send + Sync + 'static,
{
    /// Like [`load_many`](Self::load_many), with a query of sqlx on a pool. The closure gets the ids that are
    /// not cached.
    ///
    /// ```
    /// # use hydracache_db::{CacheEntity, DbCache};
    /// # use hydracache_db::sqlx::sqlx;
    /// # async fn example<User>(users: DbCache, pool: sqlx::PgPool) -> hydracache_db::Result<()>
    /// # where
    /// #     User: CacheEntity<Id = i64> + hydracache_runtime::CacheValue,
    /// #     User: for<'r> sqlx::FromRow<'r, sqlx::postgres::PgRow>,
    /// # {
    /// let found = users
    ///     .for_entities::<User>([1, 2, 3])
    ///     .sqlx_many(&pool, |missing| sqlx::query_as("select * from users where id = any($1)").bind(missing))
    ///     .await?;
    /// # let _ = found;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// For databases without arrays, write the list of ids with a `QueryBuilder`:
    ///
    /// ```
    /// # use hydracache_db::{CacheEntity, DbCache};
    /// # use hydracache_db::sqlx::sqlx;
    /// # async fn example<User>(users: DbCache, pool: sqlx::Pool<sqlx::MySql>) -> hydracache_db::Result<()>
    /// # where
    /// #     User: CacheEntity<Id = i64> + hydracache_runtime::CacheValue,
    /// #     User: for<'r> sqlx::FromRow<'r, sqlx::mysql::MySqlRow>,
    /// # {
    /// let found = users
    ///     .for_entities::<User>([1, 2, 3])
    ///     .sqlx_many(&pool, |missing| {
    ///         let mut query = sqlx::QueryBuilder::new("select * from users where id in (");
    ///         let mut ids = query.separated(", ");
    ///         for id in missing {
    ///             ids.push_bind(id);
    ///         }
    ///         query.push(")");
    ///         query
    ///     })
    ///     .await?;
    /// # let _ = found;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// The errors of [`load_many`](Self::load_many), with the error of sqlx as the source.
    pub fn sqlx_many<DB, Q>(
        mut self,
        pool: &Pool<DB>,
        mut query: impl FnMut(Vec<I>) -> Q + Send,
    ) -> impl Future<Output = Result<HashMap<I, T>>> + Send
    where
        DB: Database,
        Q: SqlxQuery<DB, T>,
    {
        self.origin = Origin::new(None, database_of(pool));
        let pool = pool.clone();
        self.load_many(move |missing| {
            let (pool, query) = (pool.clone(), query(missing).into_owned());
            async move { query.rows(&mut *queue_for_connection(pool.acquire()).await?).await }
        })
    }
}

/// Runs a read. `at` is the place of the call, and `fetch` runs the query on a connection.
async fn run<DB, T, V, Q, F>(
    on: RunOn<'_, DB>,
    read: CacheRead<V>,
    query: Q,
    at: &'static Location<'static>,
    fetch: F,
) -> Result<V>
where
    DB: Database,
    V: CacheValue,
    Q: RunQuery<DB, T>,
    F: for<'c> FnOnce(Q, &'c mut DB::Connection) -> BoxFuture<'c, std::result::Result<V, Error>>
        + Send
        + 'static,
{
    let read = if query.may_have_values() { read.with_bound_values(at) } else { read };
    let database = if let RunOn::Pool(pool) = &on { database_of(pool) } else { None };
    let origin = Origin::new(query.statement(read.is_lookup()), database);
    let read = read.of(origin);
    let (connection, transaction) = match on {
        RunOn::Pool(pool) => {
            let load = async move {
                let mut connection = queue_for_connection(pool.acquire()).await?;
                fetch(query, &mut connection).await
            };
            return read.load_on_pool(load).await;
        }
        RunOn::Connection(connection) => {
            let transaction = TransactionState::of_connection(connection.is_in_transaction());
            (connection, transaction)
        }
        RunOn::Transaction(connection, fills) => (connection, TransactionState::Tracked(fills)),
    };
    read.load_on_connection(transaction, || fetch(query, connection)).await
}
