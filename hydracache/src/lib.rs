//! Caching for Rust services: put an attribute on a function and get a correct, fast cache.
//!
//! - **Invalidation is final.** After an invalidation has returned, no read returns a value whose load began
//!   before it. In many caches a slow load stores the old row after its entry was invalidated.
//! - **Tags are invalidated in constant time**, for one entry and for a million.
//! - **Each key is loaded once**, no matter how many callers wait for it (single-flight). If the caller that
//!   runs the load is cancelled, the load continues if it owns its arguments, or has `adopt = "clone"`.
//! - **Signatures stay as they are.** A function that returns `Result<T, sqlx::Error>` still does, and its
//!   errors are passed through unchanged.
//! - **A hit is cheap.** It allocates nothing, takes no write lock and decodes nothing. It never yields
//!   either, so a loop that polls a cached function needs a `sleep`.
//! - **Configuration errors are reported early**: by the compiler, or in one error at start-up that lists all
//!   of them.
//!
//! # Example
//!
//! ```
//! use hydracache::prelude::*;
//! use serde::{Deserialize, Serialize};
//!
//! #[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
//! struct User {
//!     id: u64,
//!     name: String,
//! }
//!
//! #[derive(Clone)]
//! struct Database;
//!
//! #[cached(name = "users.get", key = "user:{id}", tags = ["users", "user:{id}"], ttl = "5m", adopt = "clone")]
//! async fn get_user(database: &Database, id: u64) -> Result<User, std::io::Error> {
//!     Ok(User { id, name: "Ada".to_owned() })
//! }
//!
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! let first = get_user(&Database, 42).await?;  // runs the body
//! let second = get_user(&Database, 42).await?; // a hit
//! assert_eq!(first, second);
//!
//! // The attribute also generates a type with the same name, for operations on the cached entries.
//! assert_eq!(get_user::peek(42), Some(first));
//! get_user::invalidate(42).await?;
//! assert_eq!(get_user::peek(42), None);
//! assert_eq!(get_user::stats().hits, 1);
//! # Ok(())
//! # }
//! ```
//!
//! # Where to find what
//!
//! | task | see |
//! |---|---|
//! | learn it step by step | [`guide`] |
//! | come from another cache | [`moving_over`] |
//! | all options of the attributes | [`macro@cached`], [`macro@invalidates`], [`macro@cache_put`], [`attributes`] |
//! | use a cache without attributes | [`HydraCache`], [`CacheOptions`], [`TypedCache`], [`cacheable!`] |
//! | choose caches at start-up, isolate tests | [`Runtime`], [`macro@test`] |
//! | list all annotated functions | [`Registry`], [`CallSite`] |
//! | load many keys at once | [`load_each`], [`warm`], [`HydraCache::get_many_or_load`] |
//! | see in production why calls miss, and what to do | [`actuator`] |
//! | change settings without a rebuild | [`HydraCacheConfig`] |
//! | statistics, events, diagnostics | [`HydraCache::stats`], [`HydraCache::subscribe`], [`HydraCache::diagnostics`] |
//! | share invalidations between caches, find the owner of a key | [`HydraCache::member`], [`InMemoryCluster`] |
//! | share values between processes, load each key once for all of them | [`sharing`], [`LocalBuilder::tier`] |
//! | use your own store, clock or codec | [`Store`], [`Clock`], [`CacheCodec`] |
//! | know what the cache does not do | [`limits`] |
//! | move to a new release | [`upgrading`] |
//!
//! # Glossary
//!
//! | you search for | here it is |
//! |---|---|
//! | cache stampede, thundering herd, request coalescing | single-flight is the default: [`RefreshOptions::single_flight`] |
//! | read-through | [`macro@cached`], [`HydraCache::get_or_load`] |
//! | cache-aside | [`HydraCache::get`] and [`HydraCache::put`], or [`HydraCache::fill`] against stale writes |
//! | refresh-ahead, stale-while-revalidate, stale-on-error | [`RefreshOptions`], [`HydraCache::get_or_load_with_refresh`] |
//! | negative caching, error caching | [`CacheOptions::none_ttl`], [`CacheOptions::cache_errors`] |
//! | tag, cache dependency | [`Tag`], [`HydraCache::invalidate_tag`] |
//! | TTL, time to idle, jitter | [`CacheOptions::ttl`], [`CacheOptions::time_to_idle`], [`CacheOptions::jitter`] |
//! | eviction policy: clock, S3-FIFO, W-TinyLFU | [`Eviction`] |
//! | second tier, L2, hybrid cache, Redis | [`sharing`], [`Tier`] |
//! | invalidation bus, backplane | [`CacheInvalidationBus`], [`InMemoryInvalidationBus`] |
//! | invalidation after a commit, outbox | [`CommitList`], [`AtCommit`], and the crate `hydracache-db` |
//! | fencing | [`FillToken`], [`WriteIntent`] |
//! | cluster, near cache | [`HydraCache::member`], [`HydraCache::client`], [`ClusterControlPlane`] |
//!
//! # Features
//!
//! | feature | default | adds |
//! |---|---|---|
//! | `actuator` | no | HTTP endpoints and a live page for operators, see [`actuator`] |
//! | `chrono`, `time`, `uuid` | no | dates, times and ids of these crates in keys and tags |
//! | `metrics`, `opentelemetry` | no | passes all numbers on to these libraries, see `telemetry` |
//! | `toml` | no | [`HydraCacheConfig`] from a TOML file |
//! | `test-util` | no | `testing::ManualClock`, `testing::FaultyBus`, `testing::InMemoryTier`, `store_suite!`, `bus_suite!` and `tier_suite!` for tests |
//!
//! The default build contains no database driver, no HTTP and no consensus code.

// Generated code refers to `::hydracache`, also in the tests and examples of this crate.
extern crate self as hydracache;

#[doc(hidden)]
pub mod __private;
#[cfg(feature = "actuator")]
pub mod actuator;
pub mod connection;
#[cfg(feature = "diesel")]
pub mod diesel;
pub mod guide;
pub mod prelude;

#[cfg(any(feature = "metrics", feature = "opentelemetry"))]
pub mod telemetry;

#[doc = include_str!("docs/attributes.md")]
pub mod attributes {}

#[doc = include_str!("docs/moving_over.md")]
pub mod moving_over {}

#[doc = include_str!("docs/sharing.md")]
pub mod sharing {}

#[doc = include_str!("docs/nested.md")]
pub mod nested {}

#[doc = include_str!("docs/audit.md")]
pub mod audit {}

#[doc = include_str!("docs/limits.md")]
pub mod limits {}

#[doc = include_str!("docs/upgrading.md")]
pub mod upgrading {}

pub use hydracache_macros::{
    HydraCacheEntity, KeySegment, cache_put, cacheable, cacheable_infallible, cached, cached_defaults,
    cached_impl, invalidates, test,
};
#[allow(deprecated, reason = "for programs of earlier releases")]
pub use hydracache_runtime::Applied;
pub use hydracache_runtime::{
    Alarm, AtCommit, Audit, AuditFinding, AuditReport, AuditedFunction, BulkKey, CacheChoice, CacheCodec,
    CacheDiagnostics, CacheEntity, CacheError, CacheEvent, CacheEventKind, CacheEventOrigin,
    CacheEventRecvError, CacheEvents, CacheInvalidation, CacheInvalidationBus, CacheInvalidationFrame,
    CacheInvalidationMessage, CacheInvalidationReceive, CacheInvalidationReceiver, CacheKey, CacheKeyBuilder,
    CacheOptions, CacheResult, CacheSnapshot, CacheStats, CacheValue, Cached, CallSite,
    ChitchatStyleDiscovery, Clock, ClusterBuilder, ClusterCandidate, ClusterChange, ClusterControlPlane,
    ClusterDiagnostics, ClusterDiscovery, ClusterDiscoveryDiagnostics, ClusterGeneration, ClusterLease,
    ClusterLifecycle, ClusterLoads, ClusterLogStatus, ClusterMembership, ClusterMembershipEvent,
    ClusterMembershipEvents, ClusterNode, ClusterNodes, ClusterOwner, ClusterOwnershipDiagnostics,
    ClusterPeerFetch, ClusterPeerFetchRequest, ClusterPeerFetchResponse, ClusterRole, CodecError, CommitList,
    Displaced, EntityDescriptor, Entry, Error, ErrorKind, EventListener, Eviction, FillToken, HydraCache,
    HydraCacheConfig, HydraCacheRegistry, IgnoreCase, InMemoryCluster, InMemoryClusterDiscovery,
    InMemoryFramedInvalidationBus, InMemoryInvalidationBus, InMemoryPeerFetch, Invalidator, KeyRef,
    KeySegment, ListenerHandle, LoadError, Loader, LocalBuilder, MAX_KEY_BYTES, MAX_TAG_BYTES, MAX_TAGS,
    Marker, MemoryValue, NearCopies, NearLease, PeerCall, PeerFunctions, PeerValue, PostcardCodec,
    RaftStyleMetadataControlPlane, ReadValue, RefreshOptions, Registry, Renewal, Runtime, RuntimeBuilder,
    RuntimeCache, SegmentWriter, Source, Store, StoreKey, SystemClock, Tag, TagSet, Tier, TierRead,
    TierStatus, TypedCache, Warmed, WriteIntent, WriteReceipt, load_each, load_each_infallible, tracked,
    tracked_sync, untracked, untracked_sync, warm,
};
#[cfg(feature = "tower")]
pub use hydracache_runtime::{
    ScopeFuture, ScopeLayer, ScopeService, ServiceTier, TierRequest, TierResponse, TierService,
};
#[cfg(feature = "test-util")]
pub use hydracache_runtime::{bus_suite, store_suite, testing, tier_suite};
pub use hydracache_runtime::{drain, drain_blocking, spawn, spawn_blocking};
