//! Lists of what a program has: annotated functions, entities, loaders and caches.

pub use hydracache_runtime::{
    CacheChoice, CacheSnapshot, CallSite, EntityDescriptor, HydraCacheRegistry, Invalidator, Loader, Registry,
};
