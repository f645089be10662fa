//! Diesel: cached reads with blocking closures or with `diesel-async`, and transactions that invalidate.
//!
//! # Why
//!
//! Diesel's own connections block their thread. In async code, that also blocks every other task on the
//! thread. So a cached read takes a closure, and runs it on tokio's blocking thread pool, only on a miss.
//! With `diesel-async`, a read takes the query and the connection instead.
//!
//! The closure must own its data, so it takes a connection from a pool itself:
//!
//! ```
//! use hydracache_db::diesel::{DbCache, diesel};
//! use hydracache::HydraCache;
//!
//! # async fn example() -> hydracache_db::diesel::Result<()> {
//! let queries = DbCache::new(HydraCache::local().build(), "diesel");
//! let user_name = queries
//!     .entity::<String>("user", 42)
//!     .collection_tag("users")
//!     .diesel_one(move || {
//!         // let connection = &mut pool.get()?;
//!         // users::table.find(42).select(users::name).first(connection)
//!         Ok::<_, diesel::result::Error>("Ada".to_owned())
//!     })
//!     .await?;
//! assert_eq!(user_name, "Ada");
//! # Ok(())
//! # }
//! ```
//!
//! # Inside a transaction
//!
//! A transaction may read rows that are never committed, so these must not be cached.
//!
//! - For a cached read on one of Diesel's own connections, put `#[cached(skip(conn))]` on a blocking
//!   function. It bypasses the cache in a transaction: see [`hydracache::connection`].
//! - Reads with `diesel-async` bypass the cache while the connection is in a transaction.
//!
//! # Features
//!
//! - `diesel` works with every backend.
//! - `diesel-sqlite` and `diesel-postgres` add Diesel's own backends. They link the C library of the system,
//!   unless the program enables `bundled` of `libsqlite3-sys` or `pq-sys`.
//! - `diesel-async-postgres` and `diesel-async-mysql` add the backends of `diesel-async`, which need no C
//!   library.
//! - Each of these four also adds the [`outbox`](crate::outbox) of its database.
//! - `diesel-r2d2` and `diesel-async-deadpool` classify the errors of these pools. The latter also runs
//!   cached queries on a pool.

#[cfg(feature = "diesel-async")]
mod async_db_query;
#[cfg(feature = "diesel-async")]
mod async_query;
#[cfg(feature = "diesel-async")]
mod async_source;
#[cfg(feature = "diesel-async")]
mod async_transaction;
mod backend;
mod db_query;
#[cfg(all(
    feature = "diesel-async-deadpool",
    any(feature = "diesel-async-postgres", feature = "diesel-async-mysql")
))]
mod deadpool;
mod errors;
mod status;
mod transaction;

pub use ::diesel;
#[cfg(feature = "diesel-async")]
pub use ::diesel_async;

#[cfg(feature = "diesel-async")]
pub use self::async_query::DieselAsyncQuery;
#[cfg(feature = "diesel-async")]
pub use self::async_source::DieselAsyncSource;
#[cfg(feature = "diesel-async")]
pub use self::async_transaction::TransactionBody;
pub use self::backend::DieselBackend;
pub use crate::{
    CacheEntity, DbCache, DbError, DbErrorKind, DbQuery, HydraCacheEntity, Invalidations,
    PreparedQueryPolicy, QueryCachePolicy, RefreshPolicy, Result,
};
