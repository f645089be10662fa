//! Change data capture for PostgreSQL: caches follow the changes that any program makes to a table.
//!
//! # Why
//!
//! A migration, a colleague with `psql` or a service in another language changes rows without knowing about
//! caches. Triggers can report these changes: they write them to the [`outbox`](crate::outbox) in the
//! transaction of the writer, and notify the listeners when it commits. Changes that are rolled back are not
//! reported. Changes that are committed are never lost: if the connection of a listener breaks, it reads what
//! it has missed from the table. For changes that fire no trigger, see [`Triggers`].
//!
//! # How
//!
//! Run the SQL of [`triggers`] as a migration, then start the follower that `change_feed` returns:
//!
//! ```
//! use hydracache_db::{CacheEntity, postgres};
//!
//! struct User;
//!
//! impl CacheEntity for User {
//!     type Id = i64;
//!     const ENTITY: &'static str = "user";
//!     const COLLECTION: Option<&'static str> = Some("users");
//!     const TABLE: Option<&'static str> = Some("app_users");
//!     const ID_COLUMN: Option<&'static str> = Some("user_id");
//! }
//!
//! # fn example() -> hydracache_db::Result<()> {
//! println!("{}", postgres::triggers::<User>()?);
//! # Ok(())
//! # }
//! # example().unwrap();
//! ```
//!
//! These triggers report the row and the lists of its collection. [`Triggers::with_tag`] adds the tag of a
//! parent, [`table_triggers`] covers a table without a type, and [`Triggers::ignore_columns`] leaves out
//! counters.

#[cfg(feature = "sqlx-postgres")]
mod feed;
#[cfg(feature = "sqlx-postgres")]
mod install;
#[cfg(feature = "sqlx-postgres")]
mod listener;
mod triggers;

#[cfg(feature = "sqlx-postgres")]
pub use feed::change_feed;
#[cfg(feature = "sqlx-postgres")]
pub use install::install_triggers;
pub use triggers::{Triggers, table_triggers, triggers};
