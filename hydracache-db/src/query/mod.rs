//! Cached queries and the policies that describe them.

#[cfg(any(feature = "sqlx", feature = "diesel-async", feature = "sea-orm"))]
mod connection_read;
mod db_query;
#[cfg_attr(not(feature = "sqlx"), allow(dead_code, reason = "only sqlx shows its statements and databases"))]
mod key_checks;
mod many;
mod options;
mod policy;
mod prepared;
mod read;
mod tags;

#[cfg(any(feature = "sqlx", feature = "diesel-async", feature = "sea-orm"))]
pub(crate) use connection_read::TransactionState;
pub use db_query::DbQuery;
#[cfg(any(feature = "sqlx", feature = "diesel-async", feature = "sea-orm"))]
pub(crate) use db_query::existing;
pub use many::DbMany;
#[cfg(feature = "sea-orm")]
pub(crate) use options::{QueryOptions, query_options_methods};
pub use policy::{PreparedQueryPolicy, QueryCachePolicy};
pub use prepared::PreparedQuery;
#[cfg(any(feature = "sqlx", feature = "diesel-async", feature = "sea-orm"))]
pub(crate) use read::CacheRead;
pub(crate) use read::Fills;
