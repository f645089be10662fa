//! The disk tier as programs use it. A test that needs processes starts this program again, in a role.
#![cfg(unix)]
#![allow(clippy::unwrap_used, reason = "a test may unwrap")]

mod commands;
mod costs;
mod failures;
mod losses;
mod race;
mod rights;
mod runs;
mod settings;
mod support;
