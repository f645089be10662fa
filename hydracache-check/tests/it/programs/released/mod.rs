//! Right programs, with tags as users have them in their source.
//!
//! Each `v0_1_*.rs` has the tags that the fix mode of that release has written into one program.

#![allow(clippy::unused_self, clippy::unnecessary_wraps, reason = "sqlx and tokio have these signatures")]

mod by_hand;
mod generic_impl;
mod nullable_code;
mod readable_keys;
mod v0_1_29;
mod v0_1_32;

struct Db;

struct Query;

fn query(_sql: &str) -> Query {
    Query
}

use {query as query_as, query as query_scalar};

impl Query {
    fn bind<T>(self, _value: T) -> Self {
        self
    }

    fn execute(self, _db: &Db) -> Result<(), ()> {
        Ok(())
    }

    fn fetch_all<T>(self, _db: &Db) -> Result<Vec<T>, ()> {
        Ok(Vec::new())
    }

    fn fetch_one<T>(self, _db: &Db) -> Result<T, ()> {
        Err(())
    }
}

struct Handle;

impl Handle {
    fn current() -> Self {
        Self
    }

    fn spawn<T>(&self, _task: T) {}
}
