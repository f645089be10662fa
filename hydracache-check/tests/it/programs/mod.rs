//! Programs whose attributes are linked into this test. Each has its own tags.

#![allow(dead_code, reason = "the check reads these functions, and nothing calls them")]

mod aliases;
mod bank;
mod blog;
pub(crate) mod blog_fixed;
mod boats;
mod club;
mod computed;
mod count;
mod crates;
mod decorated;
mod early;
mod forum;
mod harbour;
pub(crate) mod harbour_fixed;
mod lamps;
mod letters;
mod library;
#[rustfmt::skip] // It has the line breaks of the fix mode.
mod library_fixed;
mod lookups;
mod nested;
mod offers;
mod ovens;
mod pens;
pub(crate) mod polls;
mod released;
mod shelf;
mod songs;
mod split;
pub(crate) mod sqlx;
mod timetable;
mod tokens;
mod untagged;
mod visits;
mod worker;

/// Stands for a database driver.
fn query<T: Default>(_sql: &str, _parameter: i64) -> T {
    T::default()
}

/// The check knows a driver's types by their names.
mod driver {
    pub(super) struct Connection;
    pub(super) struct Transaction;
    pub(super) trait Executor {}

    #[allow(clippy::unused_self, clippy::unnecessary_wraps, reason = "a driver has these signatures")]
    impl Connection {
        pub(super) fn begin(&self) -> Transaction {
            Transaction
        }

        pub(super) fn execute(&mut self, sql: &str, parameter: i64) {
            super::query::<()>(sql, parameter);
        }

        pub(super) fn fetch_one(&self, sql: &str, parameter: i64) -> Result<String, ()> {
            Ok(super::query(sql, parameter))
        }
    }
}
