//! Creates the outbox tables, and upgrades those of earlier releases.

use ::sqlx::{Connection as _, Pool, SqlStr};

use super::{Dialect, MIGRATION_LOCK, OutboxDatabase};
use crate::error::{Context, DbError, DbErrorKind, Result};

/// Waits up to an hour for other upgrades in the same MySQL database, and returns 1. The lock lasts as long
/// as the connection, because each change of a table commits the transaction.
const MYSQL_LOCK: &str =
    "select cast(coalesce(get_lock(left(concat('hydracache_outbox.', database()), 64), 3600), 0) as signed)";

/// Creates the outbox tables, or brings those of an earlier release up to date. No row is lost.
///
/// Several programs can do it at the same time. Stop the processes that write format 1 first. In MySQL and
/// MariaDB an upgrade copies the table `hydracache_outbox`, and writers wait for that: trim a large one
/// first.
///
/// # Errors
///
/// [`Outbox`](DbErrorKind::Outbox), with the error of sqlx as its source.
///
/// # Cancel safety
///
/// The next call completes a migration that was interrupted.
pub async fn migrate<DB: OutboxDatabase>(pool: &Pool<DB>) -> Result<()> {
    run(pool).await.map_err(|error| DbError::caused_by(DbErrorKind::Outbox, Context::of("migrate"), error))
}

async fn run<DB: OutboxDatabase>(pool: &Pool<DB>) -> ::sqlx::Result<()> {
    let mut connection = pool.acquire().await?;
    if DB::DIALECT == Dialect::MySql && has_format_1::<DB>(&mut connection).await? {
        connection.close_on_drop();
        if DB::fetch_number(&mut connection, MYSQL_LOCK).await? != 1 {
            let message = "another program is still upgrading the outbox tables; try again when it has ended";
            return Err(std::io::Error::new(std::io::ErrorKind::TimedOut, message).into());
        }
    }
    let mut tx = connection.begin_with(SqlStr::from_static(DB::DIALECT.begin_migration())).await?;
    if DB::DIALECT == Dialect::Postgres {
        DB::execute_on(&mut tx, MIGRATION_LOCK).await?;
    }
    let is_outdated = has_format_1::<DB>(&mut tx).await?;
    for statement in if is_outdated { DB::DIALECT.upgrade_from(1) } else { DB::DIALECT.migrations() } {
        DB::execute_on(&mut tx, statement).await?;
    }
    tx.commit().await
}

async fn has_format_1<DB: OutboxDatabase>(connection: &mut DB::Connection) -> ::sqlx::Result<bool> {
    Ok(DB::fetch_number(connection, DB::DIALECT.epoch_columns()).await? == 0)
}

/// Awaits statements on the outbox. If the tables are too old, the error says so instead of naming a column.
pub(super) async fn explained<DB: OutboxDatabase, T>(
    pool: &Pool<DB>,
    operation: &'static str,
    statements: impl Future<Output = ::sqlx::Result<T>>,
) -> Result<T> {
    let error = match statements.await {
        Ok(done) => return Ok(done),
        Err(error) => error,
    };
    if error.as_database_error().is_some()
        && let Ok(mut connection) = pool.acquire().await
        && has_format_1::<DB>(&mut connection).await.unwrap_or(false)
    {
        let message = "the outbox tables have format 1, of an earlier release; upgrade them with \
                       `hydracache_db::outbox::migrate(&pool)` or with the statements of `Dialect::upgrade_from(1)`";
        return Err(DbError::new(DbErrorKind::Outbox, Context::of(operation), message));
    }
    Err(DbError::from_outbox(operation, error))
}

impl Dialect {
    /// Starts the transaction of a migration.
    fn begin_migration(self) -> &'static str {
        match self {
            // Otherwise, SQLite refuses the lock if another program has written since the transaction began.
            Self::Sqlite => "begin immediate",
            // A higher level would not see the work of the migration that this one has waited for.
            Self::Postgres => "begin isolation level read committed",
            Self::MySql => "start transaction",
        }
    }

    /// Counts the columns `epoch` of `hydracache_outbox_head`. Selects -1 if there is no such table.
    fn epoch_columns(self) -> &'static str {
        match self {
            Self::Sqlite => {
                "select coalesce(sum(name = 'epoch'), -1) from pragma_table_info('hydracache_outbox_head')"
            }
            Self::Postgres => {
                "select coalesce(sum((attname = 'epoch')::int), -1) from pg_attribute \
                 where attrelid = to_regclass('hydracache_outbox_head')"
            }
            Self::MySql => {
                "select cast(coalesce(sum(column_name = 'epoch'), -1) as signed) from information_schema.columns \
                 where table_schema = database() and table_name = 'hydracache_outbox_head'"
            }
        }
    }
}
