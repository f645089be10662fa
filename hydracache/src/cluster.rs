//! Caches that belong to a cluster: membership, the owners of keys, and loads at the owner.
//!
//! To connect processes, use `HydraCluster` of the crate `hydracache-cluster`, as
//! [the guide](crate::guide::several_processes) shows. This module has what a cache reports of its cluster,
//! the traits for a cluster of your own, and [`InMemoryCluster`] for tests.
//!
//! `InMemoryCluster` is for one process, and its invalidations do not wait for the other caches. Call
//! `leave_cluster` before you drop a cache, or its node stays listed and may own keys.

pub use hydracache_runtime::{
    ClusterBuilder, ClusterCandidate, ClusterChange, ClusterControlPlane, ClusterDiagnostics,
    ClusterDiscovery, ClusterDiscoveryDiagnostics, ClusterGeneration, ClusterLease, ClusterLifecycle,
    ClusterLoads, ClusterLogStatus, ClusterMembership, ClusterMembershipEvent, ClusterMembershipEvents,
    ClusterNode, ClusterNodes, ClusterOwner, ClusterOwnershipDiagnostics, ClusterPeerFetch,
    ClusterPeerFetchRequest, ClusterPeerFetchResponse, ClusterRole, InMemoryCluster,
    InMemoryClusterDiscovery, InMemoryPeerFetch, PeerCall, PeerFunctions, PeerValue,
};
