//! Stands for sqlx, whose `bind` the check follows. Each query returns its type's default.

#![allow(clippy::unused_self, clippy::unnecessary_wraps, reason = "sqlx has these signatures")]

pub(super) struct Query;

pub(super) fn query(_sql: &str) -> Query {
    Query
}

pub(super) fn query_scalar(_sql: &str) -> Query {
    Query
}

impl Query {
    pub(super) fn bind<T>(self, _value: T) -> Self {
        self
    }

    pub(super) fn execute(self) {}

    pub(super) fn fetch<T: Default>(self) -> T {
        T::default()
    }

    pub(super) fn fetch_one<T: Default>(self) -> Result<T, ()> {
        Ok(T::default())
    }
}
