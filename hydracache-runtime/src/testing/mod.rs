//! Test tools: two clocks, a bus with faults, a second tier in memory, and conformance tests for stores,
//! buses and tiers.

#[doc(hidden)]
pub mod bus_suite;
mod faulty_bus;
mod in_memory_tier;
mod manual_clock;
#[cfg(hydracache_shuttle)]
#[doc(hidden)]
pub mod models;
#[doc(hidden)]
pub mod store_suite;
#[doc(hidden)]
pub mod tier_suite;
mod tokio_clock;

pub use faulty_bus::FaultyBus;
pub use in_memory_tier::InMemoryTier;
pub use manual_clock::ManualClock;
#[doc(hidden)]
pub use store_suite::{entry, key};
pub use tokio_clock::TokioClock;
