//! What other calls get, and what they pay, while a write runs.
//!
//! | module | contains |
//! |---|---|
//! | `races` | threads that must never read a value older than a commit |
//! | `overload` | services that must recover from a write, or never notice it |
//! | `prices` | the limits on what the gate costs a service that needs no gate |
//! | `gate` | single calls at a closed gate |
//! | `shared_loads` | which calls may take the load of another |
//!
//! Planted bugs apply to the whole process, so one test runs at a time.

#![allow(clippy::unwrap_used, reason = "a test that panics fails")]
#![cfg_attr(
    not(all(feature = "audit", feature = "eviction")),
    allow(dead_code, unused_imports, reason = "only the tests of those features use some helpers")
)]

mod gate;
mod overload;
mod prices;
mod races;
mod shared_loads;
mod simulation;

use std::sync::{Mutex, MutexGuard, PoisonError};

use hydracache::{HydraCache, Runtime};

/// The races need a second cache, so each runtime of this program must have one.
fn runtime(cache: HydraCache) -> Runtime {
    Runtime::builder().cache(cache).named("pages", HydraCache::local().standalone()).build().unwrap()
}

fn turn() -> MutexGuard<'static, ()> {
    static TURN: Mutex<()> = Mutex::new(());
    TURN.lock().unwrap_or_else(PoisonError::into_inner)
}
