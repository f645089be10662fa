//! Queries that wait for a connection of the pool behind a `DatabaseConnection`.
#![cfg_attr(
    not(any(feature = "sea-orm-sqlite", feature = "sea-orm-postgres", feature = "sea-orm-mysql")),
    allow(unused_imports, reason = "without a database there is no pool")
)]

use ::sea_orm::{DatabaseConnection, DatabaseConnectionType};
use hydracache_runtime::db_support::queue;

use crate::pool_address::database_of;

/// Awaits a query in a loader. If all callers of the load give up while the pool is exhausted, it is
/// cancelled.
///
/// It is for closures of [`sea_one`](crate::DbQuery::sea_one); a [`CachedSelect`](super::CachedSelect) does
/// it itself. See [`queue_for_connection`](crate::queue_for_connection) for the reasons. SeaORM does not say
/// whether a query already has a connection, so the state of the pool decides.
///
/// ```
/// # use hydracache_db::sea_orm::sea_orm;
/// use hydracache_db::sea_orm::{DbCache, Result, queue_for_query};
/// use sea_orm::{ConnectionTrait, DatabaseConnection, DbErr};
///
/// async fn count(cache: &DbCache, db: DatabaseConnection) -> Result<i64> {
///     let load = || async move {
///         let row = queue_for_query(&db, db.query_one_raw(sea_orm::Statement::from_string(
///             db.get_database_backend(),
///             "select count(*) from users",
///         )));
///         row.await?.ok_or(DbErr::RecordNotFound("count".to_owned()))?.try_get_by_index(0)
///     };
///     cache.collection("users").sea_one(load).await
/// }
/// ```
pub async fn queue_for_query<F: Future>(db: &DatabaseConnection, query: F) -> F::Output {
    queue(query, || is_exhausted(db)).await
}

/// Runs code with the pool of a connection. `None` if the driver has no pool.
macro_rules! with_pool {
    ($db:expr, $pool:ident => $code:expr) => {
        match &$db.inner {
            #[cfg(feature = "sea-orm-sqlite")]
            DatabaseConnectionType::SqlxSqlitePoolConnection(_) => {
                let $pool = $db.get_sqlite_connection_pool();
                Some($code)
            }
            #[cfg(feature = "sea-orm-postgres")]
            DatabaseConnectionType::SqlxPostgresPoolConnection(_) => {
                let $pool = $db.get_postgres_connection_pool();
                Some($code)
            }
            #[cfg(feature = "sea-orm-mysql")]
            DatabaseConnectionType::SqlxMySqlPoolConnection(_) => {
                let $pool = $db.get_mysql_connection_pool();
                Some($code)
            }
            _ => None,
        }
    };
}

/// Whether all connections of the pool are in use.
fn is_exhausted(db: &DatabaseConnection) -> bool {
    with_pool!(db, pool => pool.num_idle() == 0 && pool.size() >= pool.options().get_max_connections())
        .unwrap_or(false)
}

/// A hash of the database and the role. `None` if the driver does not show them.
pub(super) fn database(db: &DatabaseConnection) -> Option<u64> {
    with_pool!(db, pool => database_of(pool)).flatten()
}
