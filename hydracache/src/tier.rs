//! The second tier, a store behind the memory that several processes share.
//!
//! [`sharing`](crate::sharing) says when to use one. `RedisTier` (feature `redis`) implements
//! [`Tier`] for Redis and Valkey, and `DiskTier` for [a folder](crate::guide::disk).

#[cfg(feature = "redis")]
pub use hydracache_cluster_clients::{RedisCredentials, RedisServer, RedisTier};
#[cfg(feature = "test-util")]
pub use hydracache_runtime::tier_suite;
#[cfg(feature = "disk")]
pub use hydracache_runtime::{DiskInfo, DiskTier, DiskUsage};
pub use hydracache_runtime::{Marker, NearCopies, NearLease, Renewal, Tier, TierRead, TierSize, TierStatus};
#[cfg(feature = "tower")]
pub use hydracache_runtime::{ServiceTier, TierRequest, TierResponse, TierService};
