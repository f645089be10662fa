//! The test tools that need the `sharing` feature.

#[doc(hidden)]
pub mod bus_suite;
mod faulty_bus;
mod in_memory_tier;
#[doc(hidden)]
pub mod tier_suite;

pub use faulty_bus::FaultyBus;
pub use in_memory_tier::InMemoryTier;
