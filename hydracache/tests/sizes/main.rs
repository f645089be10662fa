//! Sizes of functions and caches: they hold, and their room goes to values that are still needed.
//!
//! A program of its own, because a runtime with `max_bytes` refuses the `memory_only` functions of other
//! tests.

#![cfg(all(feature = "test-util", feature = "toml"))]
#![allow(clippy::unwrap_used, reason = "a test that unwraps what is not there has failed")]

mod default_size;
mod intake;
mod long_arguments;
#[cfg(target_os = "linux")]
mod merged_stacks;
mod own_size;
mod recursion;
mod room;

use hydracache::store::Eviction;
use hydracache::{HydraCache, LocalBuilder, Runtime};

/// The built-in stores of this build.
const EVICTIONS: [Eviction; if cfg!(feature = "eviction") { 3 } else { 1 }] = cfg_select! {
    feature = "eviction" => [Eviction::Clock, Eviction::S3Fifo, Eviction::TinyLfu],
    _ => [Eviction::Clock],
};

fn runtime(cache: LocalBuilder) -> Runtime {
    Runtime::builder().cache(cache).build().unwrap()
}

fn cache() -> HydraCache {
    Runtime::current().default_cache().clone()
}

fn entries() -> u64 {
    futures_util::FutureExt::now_or_never(cache().diagnostics()).unwrap().estimated_entries
}
