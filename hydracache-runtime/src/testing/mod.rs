//! Test tools: two clocks, a bus with faults, a second tier in memory, and conformance tests for stores,
//! buses and tiers. Those for buses and tiers need the `sharing` feature too.

mod manual_clock;
#[cfg(hydracache_shuttle)]
#[doc(hidden)]
pub mod models;
#[cfg(feature = "sharing")]
mod shared;
#[doc(hidden)]
pub mod store_suite;
mod tokio_clock;

pub use manual_clock::ManualClock;
#[cfg(feature = "sharing")]
pub use shared::*;
#[doc(hidden)]
pub use store_suite::{entry, key};
pub use tokio_clock::TokioClock;
