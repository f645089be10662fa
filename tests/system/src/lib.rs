//! The fixtures of the tests that span crates. Lighter helpers are in `test_tools`.

#![allow(clippy::unwrap_used, reason = "a test that panics fails")]

#[cfg(feature = "cluster")]
pub mod behind_proxy;
#[cfg(feature = "browser")]
pub mod browser;
#[cfg(all(unix, feature = "own-server"))]
pub mod certificate;
#[cfg(feature = "cures")]
pub mod cures;
#[cfg(feature = "cluster")]
pub mod nodes;
#[cfg(all(unix, feature = "own-server"))]
pub mod own_server;
