//! The invalidation bus, which passes invalidations on to other caches.
//!
//! [`sharing`](crate::sharing) says when to use one. `hydracache-cluster` has buses over Redis and NATS, and
//! `hydracache-db` has one over a table.

#[cfg(feature = "test-util")]
pub use hydracache_runtime::bus_suite;
pub use hydracache_runtime::{
    CacheInvalidation, CacheInvalidationBus, CacheInvalidationFrame, CacheInvalidationMessage,
    CacheInvalidationReceive, CacheInvalidationReceiver, CachePosition, InMemoryFramedInvalidationBus,
    InMemoryInvalidationBus, ReadProgress,
};
