//! A small service, and the data that it stores. `cargo xtask upgrade` compiles it with earlier releases too.
//!
//! Its names are part of keys and of stored values, so they must not change.

#[cfg(feature = "disk")]
pub mod entity_samples;
#[cfg(feature = "disk")]
pub mod row_samples;
pub mod samples;
pub mod service;
#[cfg(feature = "sharing")]
pub mod shared_samples;
#[cfg(feature = "disk")]
pub mod tier_samples;

/// A name that no other run has.
pub fn unique_name() -> String {
    let now = std::time::UNIX_EPOCH.elapsed().unwrap_or_default().as_nanos();
    format!("hydracache_{}_{now}", std::process::id())
}
