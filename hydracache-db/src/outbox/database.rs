//! How sqlx runs the outbox statements on each database.

use ::sqlx::{Database, Pool};

use super::Dialect;
use super::statement::{CatalogColumns, PageColumns, Statement};
use crate::boxed::BoxFuture;

/// A database of sqlx with an outbox: SQLite, PostgreSQL, MySQL or MariaDB.
#[diagnostic::on_unimplemented(
    message = "`{Self}` has no outbox in this build",
    label = "the outbox of this database is not enabled",
    note = "enable the feature `sqlx-sqlite`, `sqlx-postgres` or `sqlx-mysql` of `hydracache-db`"
)]
pub trait OutboxDatabase: Database {
    /// The SQL dialect.
    const DIALECT: Dialect;

    #[doc(hidden)]
    fn fetch_page(pool: &Pool<Self>, page: Statement) -> BoxFuture<'_, ::sqlx::Result<Vec<PageColumns>>>;

    #[doc(hidden)]
    fn fetch_numbers(
        pool: &Pool<Self>,
        numbers: Statement,
    ) -> BoxFuture<'_, ::sqlx::Result<Vec<(i64, i64, i64)>>>;

    #[doc(hidden)]
    fn fetch_texts(
        pool: &Pool<Self>,
        texts: Statement,
    ) -> BoxFuture<'_, ::sqlx::Result<(String, Option<String>)>>;

    /// Only PostgreSQL has this query.
    #[doc(hidden)]
    fn fetch_catalog(pool: &Pool<Self>, tables: Statement) -> BoxFuture<'_, ::sqlx::Result<CatalogColumns>> {
        let _ = (pool, tables);
        Box::pin(async { Ok(CatalogColumns::default()) })
    }

    /// Runs statements in one transaction. Returns the number of rows that the last one has changed.
    #[doc(hidden)]
    fn execute(pool: &Pool<Self>, statements: Vec<Statement>) -> BoxFuture<'_, ::sqlx::Result<u64>>;

    #[doc(hidden)]
    fn execute_on<'a>(
        connection: &'a mut Self::Connection,
        sql: &'static str,
    ) -> BoxFuture<'a, ::sqlx::Result<()>>;

    #[doc(hidden)]
    fn fetch_number<'a>(
        connection: &'a mut Self::Connection,
        sql: &'static str,
    ) -> BoxFuture<'a, ::sqlx::Result<i64>>;

    /// Numbers the committed rows with an id above `floor`. Returns the highest of their ids. Only MySQL
    /// needs it.
    #[doc(hidden)]
    fn put_in_order(pool: &Pool<Self>, floor: i64) -> BoxFuture<'_, ::sqlx::Result<i64>> {
        let _ = pool;
        Box::pin(async move { Ok(floor) })
    }
}

/// A query of sqlx with the values of a [`Statement`].
#[cfg(any(feature = "sqlx-sqlite", feature = "sqlx-postgres", feature = "sqlx-mysql"))]
macro_rules! query {
    ($function:ident, $statement:expr) => {{
        let Statement { sql, values, is_prepared } = $statement;
        let query = ::sqlx::$function(::sqlx::AssertSqlSafe(sql)).persistent(is_prepared);
        values.into_iter().fold(query, |query, value| match value {
            super::statement::Value::Number(number) => query.bind(number),
            super::statement::Value::Text(text) => query.bind(text),
        })
    }};
}

// A macro, because the bounds of a generic implementation would be longer than the code.
macro_rules! outbox_database {
    ($feature:literal, $database:ident, $dialect:ident $(, $more:item)?) => {
        #[cfg(feature = $feature)]
        impl OutboxDatabase for ::sqlx::$database {
            const DIALECT: Dialect = Dialect::$dialect;

            fn fetch_page(
                pool: &Pool<Self>,
                page: Statement,
            ) -> BoxFuture<'_, ::sqlx::Result<Vec<PageColumns>>> {
                Box::pin(query!(query_as, page).fetch_all(pool))
            }

            fn fetch_numbers(
                pool: &Pool<Self>,
                numbers: Statement,
            ) -> BoxFuture<'_, ::sqlx::Result<Vec<(i64, i64, i64)>>> {
                Box::pin(query!(query_as, numbers).fetch_all(pool))
            }

            fn fetch_texts(
                pool: &Pool<Self>,
                texts: Statement,
            ) -> BoxFuture<'_, ::sqlx::Result<(String, Option<String>)>> {
                Box::pin(query!(query_as, texts).fetch_one(pool))
            }

            fn execute(
                pool: &Pool<Self>,
                mut statements: Vec<Statement>,
            ) -> BoxFuture<'_, ::sqlx::Result<u64>> {
                Box::pin(async move {
                    if statements.len() == 1 {
                        // Without `begin`, no lock waits for this process.
                        return Ok(query!(query, statements.remove(0)).execute(pool).await?.rows_affected());
                    }
                    let mut tx = pool.begin().await?;
                    let mut changed = 0;
                    for statement in statements {
                        changed = query!(query, statement).execute(&mut *tx).await?.rows_affected();
                    }
                    tx.commit().await?;
                    Ok(changed)
                })
            }

            fn execute_on<'a>(
                connection: &'a mut Self::Connection,
                sql: &'static str,
            ) -> BoxFuture<'a, ::sqlx::Result<()>> {
                Box::pin(async move { ::sqlx::raw_sql(sql).execute(connection).await.map(drop) })
            }

            fn fetch_number<'a>(
                connection: &'a mut Self::Connection,
                sql: &'static str,
            ) -> BoxFuture<'a, ::sqlx::Result<i64>> {
                Box::pin(::sqlx::query_scalar(sql).persistent(false).fetch_one(connection))
            }

            $($more)?
        }
    };
}

outbox_database!("sqlx-sqlite", Sqlite, Sqlite);
outbox_database!(
    "sqlx-postgres",
    Postgres,
    Postgres,
    fn fetch_catalog(pool: &Pool<Self>, tables: Statement) -> BoxFuture<'_, ::sqlx::Result<CatalogColumns>> {
        Box::pin(query!(query_as, tables).fetch_one(pool))
    }
);
outbox_database!(
    "sqlx-mysql",
    MySql,
    MySql,
    fn put_in_order(pool: &Pool<Self>, floor: i64) -> BoxFuture<'_, ::sqlx::Result<i64>> {
        Box::pin(super::mysql_order::put_in_order(pool, floor))
    }
);
