//! Transactional outbox: invalidations that are committed together with the data.
//!
//! # Why
//!
//! Other processes have caches too, and a process can die after its commit, before it has informed them. With
//! an outbox, a transaction also inserts its invalidations into a table. These rows exist exactly if the data
//! was committed. So every process that reads the table learns about every commit.
//!
//! # How
//!
//! ```
//! # #[cfg(feature = "sqlx-postgres")]
//! # mod example {
//! use std::time::Duration;
//! use hydracache_db::outbox::{self, OutboxFollower};
//! use hydracache_db::sqlx::{DbCache, HydraCache, sqlx};
//!
//! # async fn example(pool: sqlx::PgPool) -> hydracache_db::Result<()> {
//! // At start-up: creates or upgrades the tables. Or add the statements of `Dialect::migrations` to your own migrations.
//! outbox::migrate(&pool).await?;
//!
//! // In each process that writes: transactions of this cache also write the outbox.
//! let users = DbCache::new(HydraCache::local().build(), "users").with_outbox();
//!
//! // In each process that caches. The follower runs until `stop`.
//! let follower = OutboxFollower::new(pool.clone()).apply_to(&users).start().await?;
//!
//! // From time to time, in any process. Otherwise the table grows forever.
//! outbox::trim(&pool, Duration::from_secs(3600)).await?;
//! # drop(follower);
//! # Ok(())
//! # }
//! # }
//! ```
//!
//! Transactions of every driver can write the outbox. Reading it needs sqlx and the feature of the database.
//!
//! # Which reader
//!
//! - `OutboxFollower` applies the rows in its own process. It is the usual choice. For caches of annotated
//!   functions, add them with `apply_to_cache`.
//! - In PostgreSQL, [`postgres`](crate::postgres) has a follower that the server notifies of new rows.
//! - `OutboxRelay` publishes the rows on an invalidation bus. One relay is enough for all processes that
//!   share the bus.
//! - `OutboxBus` is such a bus itself. It carries invalidations that belong to no transaction through the
//!   same table.

mod batch;
#[cfg(feature = "sqlx")]
mod bus;
#[cfg(feature = "sqlx")]
mod database;
mod dialect;
#[cfg(feature = "sqlx")]
mod follower;
#[cfg(feature = "sqlx")]
mod message_rows;
#[cfg(feature = "sqlx")]
mod migrate;
#[cfg(feature = "sqlx-mysql")]
mod mysql_order;
mod origin;
#[cfg(feature = "sqlx")]
mod own_pool;
#[cfg(feature = "sqlx")]
mod reader;
mod record;
#[cfg(feature = "sqlx")]
mod relay;
mod reported_tag;
#[cfg(feature = "sqlx")]
mod statement;
#[cfg(feature = "sqlx")]
mod table_flushes;
#[cfg(feature = "sqlx")]
mod targets;
#[cfg(feature = "sqlx")]
mod trim;
#[cfg(any(feature = "sqlx", feature = "sea-orm", feature = "diesel"))]
mod write_sql;

#[doc(hidden)]
pub use batch::OutboxBatch;
#[cfg(feature = "sqlx")]
pub use bus::OutboxBus;
#[cfg(feature = "sqlx")]
pub use database::OutboxDatabase;
pub use dialect::Dialect;
pub(crate) use dialect::MIGRATION_LOCK;
#[cfg(feature = "sqlx")]
pub use follower::{FollowerHandle, FollowerStatus, OutboxFollower};
#[cfg(feature = "sqlx")]
pub use migrate::migrate;
pub(crate) use origin::record_unknown_commit;
#[cfg(feature = "sqlx-postgres")]
pub(crate) use own_pool::own_pool;
pub use record::{OutboxKind, OutboxRecord};
#[cfg(feature = "sqlx")]
pub use relay::{OutboxRelay, Relayed};
pub(crate) use reported_tag::MAX_SEGMENTS;
#[cfg(feature = "sqlx")]
pub use trim::trim;
