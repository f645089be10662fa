//! Models of the engine's guarantees under concurrency, run in thousands of schedules by
//! `cargo xtask models`.
//!
//! Each model is a program with a few tasks, small enough that every combination of steps occurs. It checks
//! conditions that must hold in every schedule. With a deliberate bug that breaks the tested rule, the model
//! must fail. A deadlock needs no check: shuttle fails if all tasks wait.

#![cfg(all(hydracache_shuttle, feature = "test-util", feature = "planted-bugs"))]
#![allow(clippy::unwrap_used, reason = "a test that unwraps what is not there has failed")]

#[path = "../support/mod.rs"]
mod support;

/// Generates tests that a model holds.
macro_rules! hold {
    ($($name:ident: $model:expr;)*) => { $(
        #[test]
        fn $name() {
            hydracache_runtime::testing::models::explore($model);
        }
    )* };
}

/// Generates tests that a model fails with a deliberate bug.
macro_rules! notice {
    ($($name:ident: $bug:ident, $model:expr;)*) => { $(
        #[test]
        fn $name() {
            hydracache_runtime::testing::models::must_detect(hydracache_runtime::PlantedBug::$bug, $model);
        }
    )* };
}

mod batches;
mod cycles;
mod drops;
mod errors;
mod fence;
mod fills;
mod flights;
mod hiding;
mod hot_caches;
mod intents;
mod many_tags;
mod nested;
mod private;
mod recursions;
mod refreshes;
mod sweeps;
mod timeouts;
mod turns;
mod world;
mod zones;
