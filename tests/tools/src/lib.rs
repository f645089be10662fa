//! What the tests of all packages share. It depends on none of our crates.

#![allow(clippy::unwrap_used, reason = "a test that panics fails")]

pub mod child;
pub mod compile_fail;
#[cfg(feature = "tracing")]
pub mod log;
pub mod open_files;
pub mod ports;
pub mod proxy;
pub mod random;
pub mod servers;
#[cfg(feature = "source")]
pub mod source;
pub mod speed;
pub mod wait;
