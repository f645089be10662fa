//! The engine's guarantees under concurrency: no stale values, one load per key, no deadlocks, no leaks.
//!
//! The long races need the feature `slow-tests`.

#![allow(clippy::unwrap_used, reason = "a test that unwraps what is not there has failed")]
#![cfg_attr(
    not(all(feature = "audit", feature = "eviction")),
    allow(dead_code, unused_imports, reason = "only the tests of those features use some helpers")
)]

#[path = "../support/mod.rs"]
mod support;

mod bounds;
mod drops;
mod first_poll;
mod hot_caches;
mod interleavings;
#[cfg(feature = "sharing")]
mod leases;
mod single_flight;
#[cfg(feature = "slow-tests")]
mod staleness;
#[cfg(feature = "sharing")]
mod tier_waits;
