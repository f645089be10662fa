//! A small service, and the data that it stores. `cargo xtask upgrade` compiles it with the previous release
//! too.
//!
//! Its names are part of keys and of stored values, so they must not change.

pub mod entity_samples;
pub mod row_samples;
pub mod samples;
pub mod service;
pub mod shared_samples;
pub mod tier_samples;

/// A name that no other run has.
pub fn unique_name() -> String {
    let now = std::time::UNIX_EPOCH.elapsed().unwrap_or_default().as_nanos();
    format!("hydracache_{}_{now}", std::process::id())
}

/// The settings of a cache that writes samples, which other builds must be able to open.
pub fn for_all_builds() -> hydracache::LocalBuilder {
    hydracache::HydraCache::local().keep_across_builds(true)
}
