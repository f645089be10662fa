//! Queries of sqlx, converted so that they own their data and can outlive the caller.

use std::fmt;

use ::sqlx::query::{Map, Query, QueryAs, QueryScalar};
use ::sqlx::{Arguments, Database, Error, Execute, Executor, FromRow, IntoArguments, QueryBuilder, SqlStr};

use crate::boxed::{BoxError, BoxFuture};

/// A query of sqlx with rows of type `T`: `query`, `query_as`, `query_scalar`, a query with `map` or
/// `try_map`, or a `QueryBuilder`.
///
/// Borrowed arguments are allowed, because `bind` copies them.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a query with rows of type `{T}`",
    label = "not a query with rows of type `{T}`",
    note = "pass `sqlx::query_as(..)`, `sqlx::query_scalar(..)`, or `sqlx::query(..)` for a type with `FromRow`",
    note = "the `DbQuery` decides the type of the rows, as in `users.entity::<User>(\"user\", 42)`",
    note = "the closure of a query with `map` must own its data"
)]
pub trait SqlxQuery<DB: Database, T>: Send {
    /// The query in a form that owns its data.
    #[doc(hidden)]
    type Owned: RunQuery<DB, T>;

    #[doc(hidden)]
    fn into_owned(self) -> Self::Owned;
}

/// A query that owns its data.
#[doc(hidden)]
pub trait RunQuery<DB: Database, T>: Send + 'static {
    /// A text that tells the statement from others: its SQL, if sqlx shows it. `is_lookup` says that the key
    /// is the id of a row.
    fn statement(&self, is_lookup: bool) -> Option<&str>;

    /// Whether it may have bound values. sqlx hides those of a `Map`.
    fn may_have_values(&self) -> bool;

    /// Returns the first row, if there is one.
    fn row(self, on: &mut DB::Connection) -> BoxFuture<'_, Result<Option<T>, Error>>;

    /// Returns all rows.
    fn rows(self, on: &mut DB::Connection) -> BoxFuture<'_, Result<Vec<T>, Error>>;
}

/// Converts a row.
type FromRowFn<DB, T> = fn(&<DB as Database>::Row) -> Result<T, Error>;

/// A statement with its arguments and the conversion of its rows.
#[doc(hidden)]
pub struct OwnedQuery<DB: Database, T> {
    statement: OwnedStatement<DB>,
    from_row: FromRowFn<DB, T>,
}

impl<DB: Database, T> fmt::Debug for OwnedQuery<DB, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("OwnedQuery").field("sql", &self.statement.sql).finish_non_exhaustive()
    }
}

impl<DB: Database, T> OwnedQuery<DB, T> {
    fn new<'q>(mut query: impl Execute<'q, DB>, from_row: FromRowFn<DB, T>) -> Self {
        let (arguments, persistent) = (Some(query.take_arguments()), query.persistent());
        Self { statement: OwnedStatement { sql: query.sql(), arguments, persistent }, from_row }
    }
}

/// The part of a query that sqlx runs.
struct OwnedStatement<DB: Database> {
    sql: SqlStr,
    /// `None` after the statement has started.
    arguments: Option<Result<Option<DB::Arguments>, BoxError>>,
    persistent: bool,
}

impl<DB: Database> Execute<'_, DB> for OwnedStatement<DB> {
    fn sql(self) -> SqlStr {
        self.sql
    }

    fn statement(&self) -> Option<&DB::Statement> {
        None
    }

    fn take_arguments(&mut self) -> Result<Option<DB::Arguments>, BoxError> {
        self.arguments.take().unwrap_or(Ok(None))
    }

    fn persistent(&self) -> bool {
        self.persistent
    }
}

impl<DB, T> RunQuery<DB, T> for OwnedQuery<DB, T>
where
    DB: Database,
    T: Send + 'static,
    for<'c> &'c mut DB::Connection: Executor<'c, Database = DB>,
{
    fn statement(&self, _: bool) -> Option<&str> {
        Some(self.statement.sql.as_str())
    }

    fn may_have_values(&self) -> bool {
        matches!(&self.statement.arguments, Some(Ok(Some(values))) if values.len() > 0)
    }

    fn row(self, on: &mut DB::Connection) -> BoxFuture<'_, Result<Option<T>, Error>> {
        let Self { statement, from_row } = self;
        Box::pin(async move { on.fetch_optional(statement).await?.as_ref().map(from_row).transpose() })
    }

    fn rows(self, on: &mut DB::Connection) -> BoxFuture<'_, Result<Vec<T>, Error>> {
        let Self { statement, from_row } = self;
        Box::pin(async move { on.fetch_all(statement).await?.iter().map(from_row).collect() })
    }
}

impl<DB, T, A> SqlxQuery<DB, T> for Query<'_, DB, A>
where
    DB: Database,
    A: Send + IntoArguments<DB>,
    T: Send + 'static + for<'r> FromRow<'r, DB::Row>,
    for<'c> &'c mut DB::Connection: Executor<'c, Database = DB>,
{
    type Owned = OwnedQuery<DB, T>;

    fn into_owned(self) -> OwnedQuery<DB, T> {
        OwnedQuery::new(self, |row| T::from_row(row))
    }
}

impl<DB, T> SqlxQuery<DB, T> for QueryBuilder<DB>
where
    DB: Database,
    DB::Arguments: Send + IntoArguments<DB>,
    T: Send + 'static + for<'r> FromRow<'r, DB::Row>,
    for<'c> &'c mut DB::Connection: Executor<'c, Database = DB>,
{
    type Owned = OwnedQuery<DB, T>;

    fn into_owned(mut self) -> OwnedQuery<DB, T> {
        OwnedQuery::new(self.build(), |row| T::from_row(row))
    }
}

impl<'q, DB, T, A> SqlxQuery<DB, T> for QueryAs<'q, DB, T, A>
where
    DB: Database,
    A: 'q + Send + IntoArguments<DB>,
    T: Send + 'static + for<'r> FromRow<'r, DB::Row>,
    for<'c> &'c mut DB::Connection: Executor<'c, Database = DB>,
{
    type Owned = OwnedQuery<DB, T>;

    fn into_owned(self) -> OwnedQuery<DB, T> {
        OwnedQuery::new(self, |row| T::from_row(row))
    }
}

impl<'q, DB, T, A> SqlxQuery<DB, T> for QueryScalar<'q, DB, T, A>
where
    DB: Database,
    A: 'q + Send + IntoArguments<DB>,
    T: Send + 'static,
    (T,): for<'r> FromRow<'r, DB::Row>,
    for<'c> &'c mut DB::Connection: Executor<'c, Database = DB>,
{
    type Owned = OwnedQuery<DB, T>;

    fn into_owned(self) -> OwnedQuery<DB, T> {
        OwnedQuery::new(self, |row| <(T,)>::from_row(row).map(|(value,)| value))
    }
}

impl<DB, T, F, A> SqlxQuery<DB, T> for Map<'static, DB, F, A>
where
    DB: Database,
    F: FnMut(DB::Row) -> Result<T, Error> + Send + 'static,
    A: Send + IntoArguments<DB> + 'static,
    T: Send + Unpin + 'static,
    for<'c> &'c mut DB::Connection: Executor<'c, Database = DB>,
{
    type Owned = Self;

    fn into_owned(self) -> Self {
        self
    }
}

impl<DB, T, F, A> RunQuery<DB, T> for Map<'static, DB, F, A>
where
    DB: Database,
    F: FnMut(DB::Row) -> Result<T, Error> + Send + 'static,
    A: Send + IntoArguments<DB> + 'static,
    T: Send + Unpin + 'static,
    for<'c> &'c mut DB::Connection: Executor<'c, Database = DB>,
{
    /// sqlx hides the SQL and the values of a `Map`, as `query_as!` makes it. The name of its closure at
    /// least has the function that contains the query. Many functions look up the same row, so those must
    /// keep sharing its entry.
    fn statement(&self, is_lookup: bool) -> Option<&str> {
        if is_lookup { None } else { Some(std::any::type_name::<F>()) }
    }

    fn may_have_values(&self) -> bool {
        true
    }

    fn row(self, on: &mut DB::Connection) -> BoxFuture<'_, Result<Option<T>, Error>> {
        Box::pin(self.fetch_optional(on))
    }

    fn rows(self, on: &mut DB::Connection) -> BoxFuture<'_, Result<Vec<T>, Error>> {
        Box::pin(self.fetch_all(on))
    }
}
