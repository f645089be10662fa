//! Invalidations between processes: the outbox and the change feed of PostgreSQL.
//!
//! Apart from the tests of the drivers, because one commit with an unknown outcome changes the followers of
//! its whole process.
#![allow(clippy::unwrap_used, reason = "a test may unwrap")]

mod killed;
mod outbox;
mod pg_change_feed;
#[path = "../../../hydracache-runtime/tests/support/ports.rs"]
mod ports;
#[path = "../servers/mod.rs"]
mod servers;
#[path = "../../../hydracache-runtime/tests/support/speed.rs"]
mod speed;
