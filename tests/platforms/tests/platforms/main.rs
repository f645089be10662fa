//! What differs between platforms: clocks, threads, stacks and files.
//!
//! `cargo xtask soak platforms` runs these tests under emulators, and the workflow on macOS and Windows.
#![allow(clippy::unwrap_used, reason = "a test that panics fails")]

mod calls;
mod disk;
mod process;
mod recursion;
