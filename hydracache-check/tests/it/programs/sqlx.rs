//! Stands for sqlx, whose `bind` the check follows. Each query returns its type's default.

#![allow(clippy::unused_self, clippy::unnecessary_wraps, reason = "sqlx has these signatures")]

use std::cell::Cell;

thread_local! {
    /// Makes `fetch_one` fail, as if its answer were lost after the commit.
    pub(crate) static TIMES_OUT: Cell<bool> = const { Cell::new(false) };
}

pub(super) struct Query;

pub(super) fn query(_sql: &str) -> Query {
    Query
}

pub(super) fn query_as(_sql: &str) -> Query {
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

    pub(super) fn fetch_all<T>(self) -> Result<Vec<T>, ()> {
        Ok(Vec::new())
    }

    pub(super) fn fetch_one<T: Default>(self) -> Result<T, ()> {
        if TIMES_OUT.get() { Err(()) } else { Ok(T::default()) }
    }
}
