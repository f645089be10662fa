//! Errors of sqlx, which SeaORM wraps in its own.

#[cfg(not(feature = "sqlx"))]
use ::sea_orm::sqlx;
#[cfg(feature = "sqlx")]
use ::sqlx;
use sqlx::Error;
use sqlx::error::DatabaseError;

use super::{DbErrorKind, DriverError};

impl DriverError for Error {
    fn statement_kind(&self) -> DbErrorKind {
        match self {
            Self::RowNotFound => DbErrorKind::NotFound,
            Self::ColumnNotFound(_)
            | Self::ColumnIndexOutOfBounds { .. }
            | Self::ColumnDecode { .. }
            | Self::Decode(_)
            | Self::TypeNotFound { .. } => DbErrorKind::Mapping,
            Self::PoolTimedOut | Self::PoolClosed => DbErrorKind::PoolExhausted,
            Self::Io(_) | Self::Tls(_) | Self::Protocol(_) | Self::WorkerCrashed => DbErrorKind::Connection,
            Self::Database(error) if ends_connection(&**error) => DbErrorKind::Connection,
            _ => DbErrorKind::Query,
        }
    }

    fn commit_kind(&self) -> DbErrorKind {
        match self {
            Self::Database(error) if !ends_connection(&**error) && !is_vague(&**error) => {
                DbErrorKind::NotCommitted
            }
            _ => DbErrorKind::CommitUnknown,
        }
    }
}

/// Whether the server reports that it closes the connection, or that it does not know the outcome of a
/// statement.
///
/// Standard SQL and PostgreSQL: 08 connection exception, 40003 statement completion unknown, 57P01 to 57P05
/// connection closed by the server or an operator. MySQL and MariaDB: 70100 query interrupted or connection
/// killed, 08S01 shutdown.
fn ends_connection(error: &dyn DatabaseError) -> bool {
    #[cfg(any(feature = "sqlx-postgres", feature = "sea-orm-postgres"))]
    if let Some(error) = error.try_downcast_ref::<sqlx::postgres::PgDatabaseError>()
        && matches!(error.severity(), sqlx::postgres::PgSeverity::Fatal | sqlx::postgres::PgSeverity::Panic)
    {
        return true;
    }
    error.code().is_some_and(|code| {
        code.starts_with("08")
            || matches!(&*code, "40003" | "57P01" | "57P02" | "57P03" | "57P04" | "57P05" | "70100")
    })
}

/// Whether the code names no reason: 58 system error, XX internal error, HY general error. Proxies use these
/// when they have lost the server, possibly after its commit.
fn is_vague(error: &dyn DatabaseError) -> bool {
    error.code().is_none_or(|code| ["58", "XX", "HY"].iter().any(|class| code.starts_with(class)))
}
