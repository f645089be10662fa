//! The cluster of HydraCache: services that share their caches without a cache server.
//!
//! With the feature `http`, `HydraCluster` connects the processes. An invalidation is then final on all
//! nodes, and the owner of a key runs an annotated function once for everybody.
//!
//! One question is answered without any I/O: **when may a node answer from its cache?** [`core`] is the
//! protocol that makes an invalidation final on every node. It contains the rules, the reason for each, and
//! how to connect it to a network, a disk and a cache.
//!
//! The traits of a cluster and the owners of keys are in the crate `hydracache-runtime`.
//!
//! Services that run Redis or Valkey can use those instead: the feature `redis` adds `RedisTier`, a second
//! tier behind the memory of each process, and `RedisBus`, which shares invalidations only. `NatsBus` does
//! the same over NATS. For Redis alone, use the feature `redis` of `hydracache`, which compiles no raft.
//!
//! | module | contents |
//! |---|---|
//! | [`core`] | internals: the protocol, with leases, final invalidations, messages |
//! | [`raft`] | internals: the log of the cluster and its members, on top of the crate `raft` |
//! | [`registry`] | internals: the nodes of the cluster, as the log contains them |
//! | [`storage`] | where a member keeps its log |
//!
//! `docs/operations/cluster.md` in the repository says how to run a cluster in production. For programs that
//! manage their cluster themselves, the module `http` reads values from the caches of other members, and
//! `chitchat` finds them.
//!
//! | feature | adds |
//! |---|---|
//! | `http` | `HydraCluster`, nodes in several processes |
//! | `redb` | `RedbLogStore`, a log on the disk |
//! | `redis` | `RedisTier`, and `RedisBus`, an invalidation bus |
//! | `nats` | `NatsBus`, an invalidation bus over NATS JetStream |

#![cfg_attr(docsrs, feature(doc_cfg))]

pub mod core;
mod error;
#[cfg_attr(
    not(feature = "planted-bugs"),
    allow(dead_code, unreachable_pub, reason = "the switches exist only with the feature")
)]
mod fault_injection;
#[cfg(feature = "http")]
mod network;
#[cfg(feature = "http")]
/// How to deploy, watch and recover a cluster: see `hydracache::manual::operations::cluster`.
pub mod operation {}
pub mod raft;
pub mod registry;
mod self_managed;
pub mod storage;
#[cfg(feature = "http")]
mod transport;

#[cfg(feature = "nats")]
pub use async_nats;
pub use error::{Error, ErrorKind};
#[cfg(feature = "planted-bugs")]
#[doc(hidden)]
pub use fault_injection::{Planted, PlantedBug, plant, planted};
// The dependency only enables a feature.
use hydracache as _;
#[cfg(feature = "nats")]
#[doc(inline)]
pub use hydracache_cluster_clients::NatsBus;
#[cfg(feature = "redis")]
#[doc(inline)]
pub use hydracache_cluster_clients::{RedisBus, RedisCredentials, RedisServer, RedisTier};
#[cfg(feature = "http")]
pub use network::{ClusterTls, HydraCluster, HydraClusterBuilder, NodeStatus};
pub use self_managed::admission_bridge::ClusterAdmissionBridge;
#[cfg(feature = "http")]
pub use self_managed::{chitchat, http};
