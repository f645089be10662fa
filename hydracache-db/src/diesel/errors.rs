//! Converts between [`DbError`] and the error of Diesel, so that functions can return either and use `?`.

use ::diesel::result::{DatabaseErrorInformation, Error};

use crate::error::{DbError, DbErrorKind};

impl From<Error> for DbError {
    /// For statements that run next to cached reads or in transactions. The error of Diesel is the source.
    fn from(error: Error) -> Self {
        Self::from_statement("Diesel statement", error)
    }
}

impl From<DbError> for Error {
    /// Restores the error of Diesel as far as possible. It cannot always be moved out, because several
    /// callers may share it.
    ///
    /// `DatabaseError` keeps its kind and details, so a program can still retry after a serialization
    /// failure. Errors without a counterpart in Diesel become a
    /// [`QueryBuilderError`](Error::QueryBuilderError) that contains the [`DbError`].
    ///
    /// The `sqlstate` of Diesel 2.4 is `None` if the error comes from a cached read or has a clone. Read it
    /// through [`DbError::downcast_ref`] first.
    fn from(mut error: DbError) -> Self {
        // `SharedDetails` must compile with Diesel 2.3, so it cannot forward newer methods.
        if let Some(original @ Self::DatabaseError(..)) = error.unshared_source::<Self>() {
            return std::mem::replace(original, Self::NotFound);
        }
        match error.downcast_ref::<Self>() {
            Some(Self::DatabaseError(kind, _)) => {
                return Self::DatabaseError(*kind, Box::new(SharedDetails(error)));
            }
            Some(Self::RollbackTransaction) => return Self::RollbackTransaction,
            Some(Self::NotInTransaction) => return Self::NotInTransaction,
            Some(Self::BrokenTransactionManager) => return Self::BrokenTransactionManager,
            _ => {}
        }
        match error.kind() {
            DbErrorKind::NotFound => Self::NotFound,
            DbErrorKind::NestedTransaction => Self::AlreadyInTransaction,
            DbErrorKind::Mapping => Self::DeserializationError(Box::new(error)),
            _ => Self::QueryBuilderError(Box::new(error)),
        }
    }
}

/// A [`DbError`] whose source is `diesel::result::Error::DatabaseError`.
struct SharedDetails(DbError);

impl SharedDetails {
    fn inner(&self) -> Option<&(dyn DatabaseErrorInformation + Send + Sync)> {
        match self.0.downcast_ref()? {
            Error::DatabaseError(_, details) => Some(&**details),
            _ => None,
        }
    }
}

impl DatabaseErrorInformation for SharedDetails {
    fn message(&self) -> &str {
        self.inner().map_or_default(|details| details.message())
    }

    fn details(&self) -> Option<&str> {
        self.inner()?.details()
    }

    fn hint(&self) -> Option<&str> {
        self.inner()?.hint()
    }

    fn table_name(&self) -> Option<&str> {
        self.inner()?.table_name()
    }

    fn column_name(&self) -> Option<&str> {
        self.inner()?.column_name()
    }

    fn constraint_name(&self) -> Option<&str> {
        self.inner()?.constraint_name()
    }

    fn statement_position(&self) -> Option<i32> {
        self.inner()?.statement_position()
    }
}
