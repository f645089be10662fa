//! The invalidation bus, which passes invalidations on to other caches. Buses need the `sharing` feature.
//!
//! [`sharing`](crate::sharing) says when to use one. The feature `redis` adds `RedisBus`.
//! `hydracache-cluster` has a bus over NATS, and `hydracache-db` one over a table.
//!
//! # Your own bus
//!
//! If you write your own bus, implement `progress`, so that the cache notices when the bus cannot be read.
//! Also give `publish` a timeout. If it hangs, callers get `NotConfirmed` after 10 s, and the cache calls it
//! again after 20 s. If a `replay` takes over 10 s, the cache is flushed.
//!
//! Each tag is also sent as `db:%*:TAG`, for the queries of any `DbCache`. A write above 5 KiB, or 256 KiB in
//! a cluster, takes several messages. A bus that wraps the receiver of `RedisBus` can flush once for each
//! peer at its start.

#[cfg(feature = "redis")]
pub use hydracache_cluster_clients::RedisBus;
#[cfg(all(feature = "sharing", feature = "test-util"))]
pub use hydracache_runtime::bus_suite;
pub use hydracache_runtime::{CacheInvalidation, CacheInvalidationMessage, CachePosition};
#[cfg(feature = "sharing")]
pub use hydracache_runtime::{
    CacheInvalidationBus, CacheInvalidationFrame, CacheInvalidationReceive, CacheInvalidationReceiver,
    InMemoryFramedInvalidationBus, InMemoryInvalidationBus, ReadProgress,
};
