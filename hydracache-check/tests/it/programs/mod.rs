//! Programs whose attributes are linked into this test. Each has its own tags.

#![allow(dead_code, reason = "the check reads these functions, and nothing calls them")]

mod club;
mod computed;
mod count;
mod decorated;
mod forum;
mod nested;
mod ovens;
mod shelf;
mod songs;
mod worker;

/// Stands for a database driver.
fn query<T: Default>(_sql: &str, _parameter: i64) -> T {
    T::default()
}
