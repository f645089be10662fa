//! Cached queries and the policies that describe them.

#[cfg(any(feature = "sqlx", feature = "diesel-async", feature = "sea-orm"))]
mod connection_read;
mod db_query;
mod many;
mod options;
mod origin;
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
#[cfg(any(feature = "sqlx", feature = "diesel-async", feature = "sea-orm"))]
pub(crate) use origin::Origin;
#[cfg(feature = "sea-orm")]
pub(crate) use policy::KeyKind;
pub use policy::{PreparedQueryPolicy, QueryCachePolicy};
pub use prepared::PreparedQuery;
#[cfg(any(feature = "sqlx", feature = "diesel-async", feature = "sea-orm"))]
pub(crate) use read::CacheRead;
pub(crate) use read::Fills;
