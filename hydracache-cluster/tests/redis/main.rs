//! `RedisTier` and `RedisBus` on real servers: conformance, races with a staleness checker, and failures.
//!
//! `cargo xtask test` installs Redis, starts a server, and sets `HYDRACACHE_TEST_REDIS`. Tests that kill,
//! freeze or restart a server start one of their own.

#![allow(clippy::unwrap_used, reason = "clippy recognises test functions, but not their helpers")]

mod announcements;
mod bad_input;
mod bus;
mod bus_catch_up;
mod bus_losses;
mod bus_newcomers;
mod bus_outages;
mod bus_race;
mod bus_refusals;
mod bus_replica;
mod bus_writes;
mod busy_reads;
mod causes;
mod closed_connections;
mod cluster;
mod conformance;
mod credentials;
mod failover;
mod failover_race;
mod failures;
mod fleet;
mod large_values;
mod late_waiters;
mod limited;
mod logins;
mod long_keys;
mod managed;
mod needless_flushes;
mod new_ids;
mod own_writes;
mod pressure_race;
mod process;
mod race;
mod reports;
mod secrets;
mod server;
mod short_jobs;
mod slow_loads;
mod slow_race;
mod support;
mod tls;
mod topology;
mod urls;
mod watched;

use test_tools::{proxy, random, servers as shared, speed};

/// The planted bugs apply to the whole process, so only one test that uses the engine runs at a time.
static TURN: std::sync::Mutex<()> = std::sync::Mutex::new(());

fn turn() -> std::sync::MutexGuard<'static, ()> {
    TURN.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
}
