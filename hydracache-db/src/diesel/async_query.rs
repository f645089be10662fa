//! What a query of `diesel-async` shows of its statement and its bound values.

use std::any::type_name;
use std::fmt::Write as _;
use std::panic::Location;

use ::diesel::backend::Backend;
use ::diesel::debug_query;
use ::diesel::query_builder::{QueryFragment, QueryId};
use ::diesel_async::AsyncConnection;
use hydracache_runtime::CacheValue;

use crate::query::{CacheRead, Origin};

/// In the text of `debug_query`, the list of bound values follows this.
const BEFORE_VALUES: &str = " -- binds: ";

/// A query whose SQL Diesel can write for the connection `C`. Each query of Diesel implements it. Only a
/// function that is generic over its query names it.
pub trait DieselAsyncQuery<C>: QueryId {
    /// The text of `debug_query`.
    #[doc(hidden)]
    fn sql_and_values(&self) -> String;
}

impl<C, Q> DieselAsyncQuery<C> for Q
where
    C: AsyncConnection,
    C::Backend: Default,
    <C::Backend as Backend>::QueryBuilder: Default,
    Q: QueryFragment<C::Backend> + QueryId,
{
    fn sql_and_values(&self) -> String {
        let mut text = String::new();
        // A query without SQL fails again when it runs, with the error of Diesel.
        let _ = write!(text, "{}", debug_query::<C::Backend, _>(self));
        text
    }
}

/// The read of this query, which was called at `at`. Diesel does not show the database.
pub(super) fn read_of<C, V, Q>(read: CacheRead<V>, query: &Q, at: &Location<'_>) -> CacheRead<V>
where
    V: CacheValue,
    Q: DieselAsyncQuery<C>,
{
    // The type of most queries spells out their statement, which spares a hit the SQL.
    let needs_sql = !Q::HAS_STATIC_QUERY_ID || read.lacks_key();
    let text = if needs_sql { query.sql_and_values() } else { String::new() };
    let (sql, values) = text.split_once(BEFORE_VALUES).unwrap_or((&text, "[]"));
    let statement = if Q::HAS_STATIC_QUERY_ID { type_name::<Q>() } else { sql };
    let read = read.of(Origin::new(Some(statement), None));
    if values == "[]" { read } else { read.with_bound_values(at) }
}
