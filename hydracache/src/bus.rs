//! The invalidation bus, which passes invalidations on to other caches.
//!
//! [`sharing`](crate::sharing) says when to use one. The feature `redis` adds `RedisBus`.
//! `hydracache-cluster` has a bus over NATS, and `hydracache-db` one over a table.

#[cfg(feature = "redis")]
pub use hydracache_cluster_clients::RedisBus;
#[cfg(feature = "test-util")]
pub use hydracache_runtime::bus_suite;
pub use hydracache_runtime::{
    CacheInvalidation, CacheInvalidationBus, CacheInvalidationFrame, CacheInvalidationMessage,
    CacheInvalidationReceive, CacheInvalidationReceiver, CachePosition, InMemoryFramedInvalidationBus,
    InMemoryInvalidationBus, ReadProgress,
};
