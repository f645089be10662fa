//! Clusters: caches in several processes that share their invalidations, and agree on who owns a key.
//!
//! This module contains the traits that a cluster implements, and implementations within one process. It
//! opens no socket.
//!
//! | file | contains |
//! |---|---|
//! | `candidate.rs` | a node that wants to join: its name, role, generation and addresses |
//! | `nodes.rs` | the rules of membership: who joins, replaces and leaves |
//! | `ownership.rs` | rendezvous hashing: which member owns a key |
//! | `membership.rs`, `membership_events.rs` | the nodes of a running cluster, and a stream of their changes |
//! | `control_plane.rs`, `in_memory.rs` | the trait that admits nodes, and its implementation in this process |
//! | `loads.rs` | the trait that runs annotated functions at the owners of their keys |
//! | `slow_owners.rs` | how long a load waits for an owner, and which owners it avoids |
//! | `discovery.rs` | the trait that finds nodes, and its implementation in this process |
//! | `peer_fetch.rs` | the trait that reads values from the owner of a key, and its implementation in this process |
//! | `session.rs`, `fenced_bus.rs` | one cache as a node of a cluster, and its access to the invalidation bus |
//! | `diagnostics.rs` | what a cache reports about its cluster |

mod candidate;
mod control_plane;
mod diagnostics;
mod discovery;
mod fenced_bus;
mod in_memory;
mod loads;
mod membership;
mod membership_events;
mod nodes;
#[doc(hidden)]
pub mod ownership;
mod peer_fetch;
mod session;
mod slow_owners;

pub(crate) use super::identity::Audience;
pub use candidate::{ClusterCandidate, ClusterGeneration, ClusterRole};
pub use control_plane::ClusterControlPlane;
pub use diagnostics::{
    ClusterDiagnostics, ClusterDiscoveryDiagnostics, ClusterLifecycle, ClusterLogStatus,
    ClusterOwnershipDiagnostics,
};
pub use discovery::{ClusterDiscovery, InMemoryClusterDiscovery};
pub(crate) use fenced_bus::FencedBus;
pub use in_memory::InMemoryCluster;
pub use loads::{ClusterLoads, PeerCall, PeerFunctions, PeerValue};
pub use membership::{ClusterMembership, ClusterOwner};
pub use membership_events::{ClusterChange, ClusterMembershipEvent, ClusterMembershipEvents};
pub use nodes::{ClusterNode, ClusterNodes};
pub use peer_fetch::{
    ClusterPeerFetch, ClusterPeerFetchRequest, ClusterPeerFetchResponse, InMemoryPeerFetch,
};
pub(crate) use session::{LeaseOnceJoined, Session};
