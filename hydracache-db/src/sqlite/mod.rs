//! Change data capture for SQLite: caches follow the changes that connections of this process make.
//!
//! # Why
//!
//! A program that writes without invalidating, or a library that it uses, still changes rows. SQLite reports
//! each changed row and each commit to hooks of the connection. A [`SqliteFeed`] attaches such hooks to the
//! connections of a pool and invalidates what they report.
//!
//! # When
//!
//! SQLite calls the commit hook just before other connections can see the commit. So the feed invalidates
//! twice: in the hook, for everything that is cached, and again after the commit completes, for everything
//! that was loaded in between. The second invalidation comes shortly after the call of the writer has
//! returned. [`SqliteFeed::caught_up`] waits for it. If that moment matters, write with
//! [`DbCache::begin`](crate::DbCache::begin) instead.
//!
//! # What SQLite does not report
//!
//! - Changes by other processes, and by connections without the hooks.
//! - Rows that `replace` deletes because of another unique column.
//! - Rows of tables `without rowid`.
//!
//! The feed makes up for the following:
//!
//! - Changes of the schema, also by other processes. They invalidate everything that follows the feed, within
//!   100 ms.
//! - The former id of an updated row, and the rows of a `delete` without `where`. Temporary triggers report
//!   them, if the table exists when the feed is attached to the connection. Otherwise each update invalidates
//!   everything, and such a `delete` is noticed only if its transaction changes no other row. So run
//!   migrations before the pool connects.

mod after_commit;
mod builder;
mod changes;
mod feed;
mod reported;

pub use builder::SqliteFeedBuilder;
pub use feed::SqliteFeed;
