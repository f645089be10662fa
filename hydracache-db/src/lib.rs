//! Caches database query results: reads are cached, and transactions invalidate after their commit.
//!
//! # Why
//!
//! Caching rows is easy; keeping them correct is not. A program that invalidates before its commit lets a
//! concurrent read cache the old row again. A program that invalidates after its commit may die in between.
//! Other processes learn nothing of either. And a cached read inside a transaction can give everybody a row
//! that is never committed. This crate solves these problems once:
//!
//! - **The driver keeps its job.** Pools, queries, transactions and row mapping stay as they are. A cached
//!   read only adds a key and tags.
//! - **The commit invalidates.** A [`DbTransaction`] is a transaction of the driver with a list of
//!   invalidations. They are applied after the commit, also if its outcome is unknown, and not after a
//!   rollback that has undone everything.
//! - **Other processes follow.** A transactional [`outbox`] carries the invalidations to them. In PostgreSQL,
//!   triggers can report the changes that any program makes to a table: see [`postgres`].
//! - **Missing rows are cached too** (negative caching), and so are empty lists. Errors are never cached.
//! - **Concurrent reads share one query** (single-flight), which protects the database against cache
//!   stampedes.
//! - **Keys and tags have a namespace**, so two repositories on one cache do not affect each other.
//!
//! # Getting started with sqlx
//!
//! ```toml
//! hydracache = { path = "../hydracache/hydracache" }
//! hydracache-db = { path = "../hydracache/hydracache-db", features = ["sqlx-sqlite"] }
//! sqlx = { version = "0.9", features = ["runtime-tokio", "sqlite"] }
//! ```
//!
//! Describe the entity once, and give the repository a [`DbCache`]:
//!
//! ```
//! # #[cfg(feature = "sqlx-sqlite")]
//! # mod example {
//! use hydracache_db::sqlx::{DbCache, HydraCache, HydraCacheEntity, sqlx};
//! use serde::{Deserialize, Serialize};
//!
//! #[derive(Clone, Serialize, Deserialize, HydraCacheEntity)]
//! #[hydracache(entity = "user", collection = "users")]
//! struct User {
//!     #[hydracache(id)]
//!     id: i64,
//!     name: String,
//! }
//! # impl<'r> sqlx::FromRow<'r, sqlx::sqlite::SqliteRow> for User {
//! #     fn from_row(row: &'r sqlx::sqlite::SqliteRow) -> sqlx::Result<Self> {
//! #         use sqlx::Row;
//! #         Ok(Self { id: row.try_get("id")?, name: row.try_get("name")? })
//! #     }
//! # }
//!
//! struct Users {
//!     pool: sqlx::SqlitePool,
//!     cache: DbCache, // new
//! }
//!
//! impl Users {
//!     fn new(pool: sqlx::SqlitePool) -> Self {
//!         Self { pool, cache: DbCache::new(HydraCache::local().build(), "users") }
//!     }
//!
//!     async fn find(&self, id: i64) -> sqlx::Result<Option<User>> {
//!         let query = sqlx::query_as("select id, name from users where id = $1").bind(id);
//!         // Without the cache: query.fetch_optional(&self.pool).await
//!         Ok(self.cache.for_entity::<User>(id).sqlx_optional(&self.pool, query).await?)
//!     }
//!
//!     async fn all(&self) -> sqlx::Result<Vec<User>> {
//!         let query = sqlx::query_as("select id, name from users");
//!         Ok(self.cache.for_collection::<User>().sqlx_all(&self.pool, query).await?)
//!     }
//!
//!     async fn named(&self, name: &str) -> sqlx::Result<Vec<User>> {
//!         let query = sqlx::query_as("select id, name from users where name = $1").bind(name);
//!         // Another list of the same collection needs its own key.
//!         let read = self.cache.for_collection::<User>().key(format!("users:named:{name}"));
//!         Ok(read.sqlx_all(&self.pool, query).await?)
//!     }
//!
//!     async fn rename(&self, id: i64, name: &str) -> sqlx::Result<()> {
//!         let mut tx = self.cache.begin(&self.pool).await?; // Without the cache: self.pool.begin()
//!         sqlx::query("update users set name = $1 where id = $2").bind(name).bind(id).execute(&mut *tx).await?;
//!         tx.invalidates_entity::<User>(id); // The user and all lists of users.
//!         Ok(tx.commit().await?)
//!     }
//! }
//! # }
//! ```
//!
//! `?` turns a [`DbError`] into the error of the driver. An error type of your own needs a `From<DbError>`,
//! whose body can be `sqlx::Error::from(error).into()`.
//!
//! Cached types need `Clone` and serde. By default, entries do not expire: set a `default_ttl` on the cache
//! or a `ttl` on a query.
//!
//! # Where to find what
//!
//! | task | look at |
//! |---|---|
//! | cache a read with any async code | [`DbQuery::load`], [`DbQuery::load_optional`], [`DbQuery::load_all`] |
//! | define the cache settings in one place | [`QueryCachePolicy`], [`query_cache_policy!`] |
//! | speed up a read on a hot path | [`PreparedQueryPolicy`], [`PreparedQuery::load_id`] |
//! | read many rows by their ids | [`DbCache::for_entities`], [`DbMany::load_many`] |
//! | find a row by another column than its id | [`DbQuery::tagged_by`] |
//! | refresh ahead, or return stale rows while the database is slow or down | [`RefreshPolicy`] |
//! | invalidate in a transaction | [`DbCache::begin`], [`DbTransaction`]; with Diesel `DbCache::transaction` and [`Invalidations`] |
//! | invalidate without such a transaction | [`DbCache::invalidate_entity`] and the methods next to it |
//! | keep the caches of several processes correct | [`outbox`] |
//! | follow the changes of other programs (change data capture) | [`postgres`], and the module `sqlite` |
//! | run it in production | [`production`] |
//! | handle errors | [`DbError`], [`DbErrorKind`] |
//!
//! # Limits
//!
//! - A read from a lagging replica can return the old row after the commit, and the cache stores it. State
//!   the lag with [`DbCache::with_replica_lag`].
//! - A write without a [`DbTransaction`] that does not invalidate either is noticed only by triggers or
//!   hooks.
//! - Other processes receive invalidations shortly after the commit. Until then, they may return old rows. In
//!   the process that commits, the old rows are gone when `commit` returns.
//!
//! # Features
//!
//! No feature is enabled by default. Each adds only what the table says.
//!
//! | feature | adds |
//! |---|---|
//! | `sqlx` | the module `sqlx`: cached reads and transactions with any database of sqlx |
//! | `sqlx-sqlite`, `sqlx-postgres`, `sqlx-mysql` | this database for sqlx, and reading its outbox; change data capture for SQLite and PostgreSQL |
//! | `sea-orm` | the module `sea_orm`: cached reads and transactions with SeaORM |
//! | `sea-orm-sqlite`, `sea-orm-postgres`, `sea-orm-mysql` | this database for SeaORM |
//! | `diesel` | the module `diesel`: cached reads with blocking closures, and transactions, with any backend of Diesel |
//! | `diesel-sqlite`, `diesel-postgres` | this backend, and writing its outbox |
//! | `diesel-r2d2` | classification of the errors of r2d2 pools |
//! | `diesel-async` | cached reads and transactions with `diesel-async` |
//! | `diesel-async-postgres`, `diesel-async-mysql` | this connection type, and writing its outbox |
//! | `diesel-async-deadpool` | cached reads on deadpool pools, and classification of their errors |
//!
//! No feature chooses a C library or TLS: that is left to the program. Diesel and `sqlx-sqlite` link the
//! libpq and the SQLite of the system, unless the program enables `sqlite` of sqlx, or `bundled` of `pq-sys`
//! or `libsqlite3-sys`. SeaORM always bundles SQLite.

#![cfg_attr(docsrs, feature(doc_cfg))]

// `cache`, `query` and `transaction` know no driver. They access the engine through
// `hydracache_runtime::db_support`.

mod boxed;
mod cache;
mod connection_queue;
#[cfg(feature = "diesel")]
pub mod diesel;
mod entity_tags;
mod error;
#[cfg_attr(
    not(feature = "planted-bugs"),
    allow(dead_code, unreachable_pub, reason = "the switches exist only with the feature")
)]
mod fault_injection;
mod first_origins;
mod notifier;
pub mod outbox;
#[cfg(any(feature = "sqlx", feature = "sea-orm"))]
#[cfg_attr(not(feature = "sqlx"), allow(dead_code, reason = "SeaORM without a database has no pool"))]
mod pool_address;
pub mod postgres;
mod query;
#[cfg(feature = "sea-orm")]
pub mod sea_orm;
#[cfg(feature = "sqlx-sqlite")]
pub mod sqlite;
#[cfg(feature = "sqlx")]
pub mod sqlx;
mod transaction;

pub use cache::DbCache;
pub use connection_queue::queue_for_connection;
pub use error::{DbError, DbErrorKind, Result};
#[cfg(feature = "planted-bugs")]
#[doc(hidden)]
pub use fault_injection::{Planted, PlantedBug, plant};
pub use hydracache_macros::{HydraCacheEntity, prepared_query_policy, query_cache_policy};
pub use hydracache_runtime::{CacheEntity, HydraCache, IgnoreCase, RefreshOptions as RefreshPolicy};
pub use query::{DbMany, DbQuery, PreparedQuery, PreparedQueryPolicy, QueryCachePolicy};
pub use transaction::{BeginTransaction, DbTransaction, DriverTransaction, Invalidations};

/// Pools, followers, triggers and permissions: see `hydracache::manual::operations::databases`.
pub mod production {}

/// What `#[derive(HydraCacheEntity)]` generates paths to, in crates that depend on this one but not on
/// `hydracache`.
#[doc(hidden)]
pub mod __private {
    pub use hydracache::__private::*;
}
