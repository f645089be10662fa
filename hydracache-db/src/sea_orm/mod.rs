//! SeaORM: cached reads with its own queries, and transactions that invalidate.
//!
//! # Why
//!
//! A query of SeaORM already says what it reads. Its SQL text identifies the result, and its entity names the
//! table whose changes invalidate it. So `.cached(&cache)` before `.one(&db)` or `.all(&db)` is enough: there
//! is no key or table tag to forget. Inside a transaction, a read bypasses the cache, because it may see rows
//! that are never committed.
//!
//! # How
//!
//! - [`SeaOrmSelect`] adds `.cached(&cache)` to `Select<E>`, and to the results of `find_also_related` and
//!   `find_both_related`. [`CachedSelect`] describes the key and the tags.
//! - [`DbQuery::sea_one`], `sea_optional` and `sea_all` load with any async code.
//! - [`DbCache::begin`] on a `DatabaseConnection` starts a transaction that invalidates after its commit.
//!   [`invalidates_row`](crate::DbTransaction::invalidates_row) adds a row to its invalidations.
//!
//! The cache stores models, not raw rows. So they need `Clone`, `serde::Serialize` and `serde::Deserialize`,
//! which SeaORM does not derive by itself.
//!
//! Use one [`DbCache`] for each database: keys and tags contain the names of tables, not of servers.
//!
//! ```
//! use hydracache_db::sea_orm::{DbCache, SeaOrmSelect, sea_orm};
//! use hydracache::HydraCache;
//! use sea_orm::entity::prelude::*;
//! use sea_orm::{ActiveValue::Set, QueryOrder};
//!
//! mod users {
//!     # use hydracache_db::sea_orm::sea_orm;
//!     use sea_orm::entity::prelude::*;
//!     use serde::{Deserialize, Serialize};
//!
//!     #[derive(Clone, Debug, PartialEq, DeriveEntityModel, Serialize, Deserialize)]
//!     #[sea_orm(table_name = "users")]
//!     pub struct Model {
//!         #[sea_orm(primary_key)]
//!         pub id: i64,
//!         pub name: String,
//!     }
//!
//!     #[derive(Copy, Clone, Debug, EnumIter, DeriveRelation)]
//!     pub enum Relation {}
//!
//!     impl ActiveModelBehavior for ActiveModel {}
//! }
//! use users::Entity as Users;
//!
//! # async fn example(db: sea_orm::DatabaseConnection) -> hydracache_db::Result<()> {
//! let cache = DbCache::new(HydraCache::local().build(), "shop");
//! let ada = Users::find_by_id(42).cached(&cache).one(&db).await?;
//! let all = Users::find().order_by_asc(users::Column::Name).cached(&cache).all(&db).await?;
//!
//! let mut tx = cache.begin(&db).await?;
//! let renamed = users::ActiveModel { id: Set(42), name: Set("Grace".to_owned()) };
//! Users::update(renamed).exec(&*tx).await?;
//! tx.invalidates_row::<Users>(42);
//! // Commits first, then invalidates. Both reads above load again.
//! tx.commit().await?;
//! # let _ = (ada, all);
//! # Ok(())
//! # }
//! ```

mod cached_select;
mod db_query;
mod errors;
mod pool;
mod primary_key;
mod query_key;
mod read;
mod select;
mod source;
mod tables;
mod transaction;

pub use ::sea_orm;

pub use self::cached_select::CachedSelect;
pub use self::pool::queue_for_query;
pub use self::select::SeaOrmSelect;
pub use self::source::SeaOrmSource;
pub use crate::{
    CacheEntity, DbCache, DbError, DbErrorKind, DbQuery, DbTransaction, HydraCacheEntity,
    PreparedQueryPolicy, QueryCachePolicy, RefreshPolicy, Result,
};
