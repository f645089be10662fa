//! The disk tier as programs use it. A test that needs processes starts this program again, in a role.
#![cfg(unix)]
#![allow(clippy::unwrap_used, reason = "a test may unwrap")]

mod failures;
mod race;
mod runs;
mod settings;
mod support;
