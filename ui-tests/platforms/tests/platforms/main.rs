//! What differs between platforms: clocks, threads, stacks and files.
//!
//! `cargo xtask soak platforms` runs these tests under emulators, and the workflow on macOS and Windows.
#![allow(clippy::unwrap_used, reason = "a test that panics fails")]

mod calls;
mod disk;
mod process;
mod recursion;

use std::time::{Duration, Instant};

/// Waits for something that no event announces. An emulator on a busy machine needs the long time limit.
#[track_caller]
fn eventually(what: &str, mut is_true: impl FnMut() -> bool) {
    let deadline = Instant::now() + Duration::from_secs(60);
    while !is_true() {
        assert!(Instant::now() < deadline, "this did not happen: {what}");
        std::thread::yield_now();
    }
}
