//! Maps the errors of the database drivers to [`DbErrorKind`].

#[cfg(feature = "diesel")]
mod diesel;
#[cfg(feature = "sea-orm")]
mod sea_orm;
#[cfg(any(feature = "sqlx", feature = "sea-orm"))]
mod sqlx;

use hydracache_runtime::LoadError;

use super::{DbError, DbErrorKind};

/// An error type of a driver.
#[cfg(any(feature = "sqlx", feature = "sea-orm", feature = "diesel"))]
pub(crate) trait DriverError: std::error::Error + Send + Sync + 'static {
    /// The kind of the error if a read or another statement returned it.
    fn statement_kind(&self) -> DbErrorKind;

    /// The kind of the error if a commit returned it: [`NotCommitted`](DbErrorKind::NotCommitted) if the
    /// database certainly rejected the commit, otherwise [`CommitUnknown`](DbErrorKind::CommitUnknown).
    fn commit_kind(&self) -> DbErrorKind;
}

/// The kind of a load's error.
///
/// Loaders are user code and may return the error of any driver, so each known type is tried.
pub(super) fn kind_of_load(load: &LoadError) -> DbErrorKind {
    if let Some(error) = load.downcast_ref::<DbError>() {
        return error.kind();
    }
    #[cfg(feature = "sqlx")]
    if let Some(error) = load.downcast_ref::<::sqlx::Error>() {
        return error.statement_kind();
    }
    #[cfg(feature = "sea-orm")]
    if let Some(error) = load.downcast_ref::<::sea_orm::DbErr>() {
        return error.statement_kind();
    }
    #[cfg(feature = "diesel")]
    if let Some(kind) = diesel::kind_of_load(load) {
        return kind;
    }
    DbErrorKind::Load
}
