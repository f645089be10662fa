//! sqlx: cached reads with its own queries, and transactions that invalidate.
//!
//! # Why
//!
//! A cached read should not change how a program writes its queries. So it takes a query of sqlx, and the
//! pool or connection to run it on. Inside a transaction, the read bypasses the cache, because it may see
//! rows that are never committed.
//!
//! ```
//! use hydracache_db::sqlx::{DbCache, sqlx};
//! use hydracache::HydraCache;
//!
//! # async fn example(pool: sqlx::Pool<sqlx::Sqlite>) -> hydracache_db::sqlx::Result<()> {
//! let users = DbCache::new(HydraCache::local().build(), "users");
//! let (id, name): (i64, String) = users
//!     .entity("user", 42)
//!     .sqlx_one(&pool, sqlx::query_as("select id, name from users where id = $1").bind(42))
//!     .await?;
//!
//! let mut tx = users.begin(&pool).await?;
//! sqlx::query("update users set name = 'Grace' where id = $1").bind(id).execute(&mut *tx).await?;
//! tx.invalidates_entity_named("user", id);
//! tx.commit().await?;
//! # let _ = name;
//! # Ok(())
//! # }
//! ```

mod db_query;
mod errors;
mod query;
mod source;
mod transaction;

pub use ::sqlx;

pub use self::query::SqlxQuery;
pub use self::source::{ConnectionSource, PoolSource, PooledConnectionSource, SqlxSource, TransactionSource};
pub use crate::{
    CacheEntity, DbCache, DbError, DbErrorKind, DbQuery, DbTransaction, HydraCache, HydraCacheEntity,
    PreparedQueryPolicy, QueryCachePolicy, RefreshPolicy, Result,
};

/// The transaction that [`DbCache::begin`] returns for sqlx.
///
/// Functions that write in a transaction of their caller take a reference:
///
/// ```
/// # use hydracache_db::sqlx::{DbCache, SqlxTransaction, sqlx};
/// async fn rename(tx: &mut SqlxTransaction<'_, sqlx::Sqlite>, id: i64) -> sqlx::Result<()> {
///     // `&mut **tx`, because `tx` is a reference. With the transaction itself, it is `&mut *tx`.
///     sqlx::query("update users set name = 'Grace' where id = $1").bind(id).execute(&mut **tx).await?;
///     tx.invalidates_entity_named("user", id);
///     Ok(())
/// }
/// ```
pub type SqlxTransaction<'t, DB> = DbTransaction<::sqlx::Transaction<'t, DB>>;
