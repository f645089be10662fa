//! Lists of what a program has: annotated functions, entities, loaders and caches.

#[cfg(feature = "sharing")]
pub use hydracache_runtime::Loader;
pub use hydracache_runtime::{
    CacheChoice, CacheSnapshot, CallSite, EntityDescriptor, HydraCacheRegistry, Invalidator, Registry,
};
