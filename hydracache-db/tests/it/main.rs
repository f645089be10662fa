//! The tests that need no server. One program, because they share most of their compiled code.
#![allow(clippy::unwrap_used, reason = "a test may unwrap")]

mod origins;
mod policies;
mod queries;
#[path = "../servers/mod.rs"]
mod servers;
mod sqlite_feed;
mod sqlx_sqlite;
