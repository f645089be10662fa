//! Errors of Diesel and of the pools that its connections come from.

use ::diesel::ConnectionError;
use ::diesel::result::{DatabaseErrorKind, Error};
use hydracache_runtime::LoadError;

use super::{DbErrorKind, DriverError};

impl DriverError for Error {
    fn statement_kind(&self) -> DbErrorKind {
        match self {
            Self::NotFound => DbErrorKind::NotFound,
            Self::DeserializationError(_) | Self::IntegerConversion(_) => DbErrorKind::Mapping,
            // `diesel-async` reports every error that does not come from the server as `UnableToSendCommand`.
            Self::DatabaseError(
                DatabaseErrorKind::ClosedConnection | DatabaseErrorKind::UnableToSendCommand,
                _,
            )
            | Self::BrokenTransactionManager => DbErrorKind::Connection,
            _ => DbErrorKind::Query,
        }
    }

    /// Diesel hides the error codes of the database. So a commit counts as rejected only if Diesel has a name
    /// for the reason, or if SQLite reports a lock. Every other error invalidates: too much is safe, too
    /// little is not.
    fn commit_kind(&self) -> DbErrorKind {
        match self {
            Self::DatabaseError(
                DatabaseErrorKind::UniqueViolation
                | DatabaseErrorKind::ForeignKeyViolation
                | DatabaseErrorKind::SerializationFailure
                | DatabaseErrorKind::ReadOnlyTransaction
                | DatabaseErrorKind::RestrictViolation
                | DatabaseErrorKind::NotNullViolation
                | DatabaseErrorKind::CheckViolation
                | DatabaseErrorKind::ExclusionViolation,
                _,
            ) => DbErrorKind::NotCommitted,
            // SQLITE_BUSY: another connection holds a lock.
            Self::DatabaseError(_, details) if details.message() == "database is locked" => {
                DbErrorKind::NotCommitted
            }
            Self::RollbackErrorOnCommit { commit_error, .. } => commit_error.commit_kind(),
            _ => DbErrorKind::CommitUnknown,
        }
    }
}

/// The kind of a load's error, if it comes from Diesel or from a pool of its connections.
pub(super) fn kind_of_load(load: &LoadError) -> Option<DbErrorKind> {
    if let Some(error) = load.downcast_ref::<Error>() {
        return Some(error.statement_kind());
    }
    if load.downcast_ref::<ConnectionError>().is_some() {
        return Some(DbErrorKind::Connection);
    }
    #[cfg(feature = "diesel-r2d2")]
    if load.downcast_ref::<::diesel::r2d2::PoolError>().is_some() {
        return Some(DbErrorKind::PoolExhausted);
    }
    #[cfg(feature = "diesel-async-deadpool")]
    if let Some(error) = load.downcast_ref::<::diesel_async::pooled_connection::deadpool::PoolError>() {
        return Some(kind_of_deadpool(error));
    }
    None
}

#[cfg(feature = "diesel-async-deadpool")]
fn kind_of_deadpool(error: &::diesel_async::pooled_connection::deadpool::PoolError) -> DbErrorKind {
    use ::diesel_async::pooled_connection::deadpool::PoolError;

    match error {
        PoolError::Timeout(_) | PoolError::Closed => DbErrorKind::PoolExhausted,
        PoolError::Backend(_) | PoolError::PostCreateHook(_) => DbErrorKind::Connection,
        // The pool was built without a runtime to wait in. Trying again does not help.
        PoolError::NoRuntimeSpecified => DbErrorKind::NoRuntime,
    }
}
