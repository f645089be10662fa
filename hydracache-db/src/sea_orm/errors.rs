//! Converts between [`DbError`] and the error of SeaORM, so that functions can return either and use `?`.

use ::sea_orm::{ConnAcquireErr, DbErr, RuntimeErr};

use crate::error::{DbError, DbErrorKind};

impl From<DbErr> for DbError {
    /// For statements that run next to cached reads. The error of SeaORM is the source.
    fn from(error: DbErr) -> Self {
        Self::from_statement("SeaORM statement", error)
    }
}

impl From<DbError> for DbErr {
    /// Returns the original error of SeaORM if there is one. Otherwise the closest match, with the message of
    /// the error: `RecordNotFound`, `ConnectionAcquire`, `Type`, `Conn` or `Custom`.
    fn from(error: DbError) -> Self {
        if let Some(inner) = error.downcast_ref::<Self>() {
            return inner.clone();
        }
        let text = error.to_string();
        match error.kind() {
            DbErrorKind::NotFound => Self::RecordNotFound(text),
            DbErrorKind::PoolExhausted => Self::ConnectionAcquire(ConnAcquireErr::Timeout),
            DbErrorKind::Mapping => Self::Type(text),
            DbErrorKind::Connection => Self::Conn(RuntimeErr::Internal(text)),
            _ => Self::Custom(text),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error::Context;

    #[test]
    fn an_error_of_sea_orm_survives_the_round_trip() {
        let converted = DbError::from(DbErr::RecordNotFound("user 7".to_owned()));
        assert_eq!((converted.kind(), converted.operation()), (DbErrorKind::NotFound, "SeaORM statement"));
        assert_eq!(DbErr::from(converted), DbErr::RecordNotFound("user 7".to_owned()));
    }

    #[test]
    fn other_errors_become_the_closest_match() {
        let convert = |kind| DbErr::from(DbError::new(kind, Context::of("read"), "no reason"));
        std::assert_matches!(convert(DbErrorKind::NotFound), DbErr::RecordNotFound(_));
        std::assert_matches!(convert(DbErrorKind::PoolExhausted), DbErr::ConnectionAcquire(_));
        std::assert_matches!(convert(DbErrorKind::Mapping), DbErr::Type(_));
        std::assert_matches!(convert(DbErrorKind::Connection), DbErr::Conn(_));
        assert_eq!(convert(DbErrorKind::NoKey), DbErr::Custom("`read` failed: no reason".to_owned()));
    }
}
