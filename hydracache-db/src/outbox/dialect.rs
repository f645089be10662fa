//! The databases with an outbox, and how their readers miss no row.
//!
//! Transactions can take their row ids in one order and commit in another. A reader that continues after the
//! highest id it has seen would miss rows. Each database needs its own solution:
//!
//! - SQLite has only one writer at a time, so ids are in commit order.
//! - PostgreSQL stores the id of the writing transaction in each row. A reader remembers the snapshot of its
//!   last pass, which says exactly which transactions it has seen, and selects the rows of all others.
//! - MySQL and MariaDB have no such snapshots. There, readers number the rows after their commit. Only one
//!   reader does it at a time, so the numbers are in the order in which rows become visible to all readers.
//!
//! In no case does a writer wait for another writer, or for a reader.

#[cfg(any(feature = "sqlx", feature = "sea-orm"))]
use crate::error::{Context, DbError, DbErrorKind, Result};

/// Waits for other migrations in the same PostgreSQL database. The lock is released at the end of the
/// transaction.
pub(crate) const MIGRATION_LOCK: &str =
    "select pg_advisory_xact_lock(hashtextextended('hydracache_outbox', 0))";

/// The SQL dialect of a database with an outbox.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Dialect {
    /// SQLite.
    Sqlite,
    /// PostgreSQL.
    Postgres,
    /// MySQL and MariaDB.
    MySql,
}

impl Dialect {
    /// The dialect of a database, by the name that sqlx has for it.
    ///
    /// # Errors
    ///
    /// [`Outbox`](DbErrorKind::Outbox) for a database without an outbox.
    #[cfg(any(feature = "sqlx", feature = "sea-orm"))]
    pub(crate) fn of_name(name: &str) -> Result<Self> {
        match name {
            "SQLite" => Ok(Self::Sqlite),
            "PostgreSQL" => Ok(Self::Postgres),
            "MySQL" => Ok(Self::MySql),
            other => {
                let message = format!(
                    "the outbox does not support {other}; it supports SQLite, PostgreSQL, MySQL and MariaDB"
                );
                Err(DbError::new(DbErrorKind::Outbox, Context::of("write_outbox"), message))
            }
        }
    }

    /// The statements that create the outbox tables. They can be run again: what exists is kept.
    ///
    /// Add them to the migrations of your program if you do not call `outbox::migrate`. They are also in the
    /// folder `migrations` of this crate. Tables of an earlier release need
    /// [`upgrade_from`](Self::upgrade_from).
    ///
    /// ```
    /// use hydracache_db::outbox::Dialect;
    ///
    /// assert!(Dialect::Postgres.migrations().iter().any(|sql| sql.contains("hydracache_outbox")));
    /// ```
    pub fn migrations(self) -> Vec<&'static str> {
        let file = match self {
            Self::Sqlite => include_str!("../../migrations/sqlite.sql"),
            Self::Postgres => include_str!("../../migrations/postgres.sql"),
            Self::MySql => include_str!("../../migrations/mysql.sql"),
        };
        statements(file)
    }

    /// The statements that bring outbox tables of an earlier `format` up to date. Empty for any other number.
    ///
    /// The current format is 2. Tables have format 1 if `hydracache_outbox_head` has no column `epoch`.
    ///
    /// Add the statements to the migrations of your program if you do not call `outbox::migrate`. They must
    /// run once, in this order. They are also in the folder `upgrades` of this crate.
    ///
    /// ```
    /// use hydracache_db::outbox::Dialect;
    ///
    /// assert!(Dialect::Postgres.upgrade_from(1)[0].contains("add column epoch"));
    /// assert!(Dialect::Postgres.upgrade_from(2).is_empty());
    /// ```
    pub fn upgrade_from(self, format: u32) -> Vec<&'static str> {
        statements(match (format, self) {
            (1, Self::Sqlite) => include_str!("../../upgrades/from_1/sqlite.sql"),
            (1, Self::Postgres) => include_str!("../../upgrades/from_1/postgres.sql"),
            (1, Self::MySql) => include_str!("../../upgrades/from_1/mysql.sql"),
            _ => "",
        })
    }
}

/// The statements of a file. Each ends with a semicolon at the end of a line.
fn statements(file: &str) -> Vec<&str> {
    // A checkout on Windows may have other line endings.
    let statements = file.split(";\n").flat_map(|part| part.split(";\r\n"));
    statements.map(str::trim).filter(|statement| !statement.is_empty()).collect()
}

#[cfg(all(test, any(feature = "sqlx", feature = "sea-orm")))]
mod tests {
    use super::*;

    #[test]
    fn the_error_names_the_unsupported_database() {
        let error = Dialect::of_name("Oracle").unwrap_err();
        assert_eq!(error.kind(), DbErrorKind::Outbox);
        assert!(error.to_string().contains("Oracle"), "{error}");
    }
}
