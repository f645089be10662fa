//! Eviction policies: choose an [`Eviction`], or implement [`Store`].

#[cfg(feature = "test-util")]
pub use hydracache_runtime::store_suite;
pub use hydracache_runtime::{Displaced, Entry, Eviction, KeyRef, Store, StoreKey};
