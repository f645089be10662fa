//! Parts for programs that manage their cluster themselves. `HydraCluster` uses none of them.
//!
//! | file | contains | public path |
//! |---|---|---|
//! | `chitchat.rs` | discovery over UDP | `chitchat` |
//! | `admission_bridge.rs` | admits the nodes that discovery finds | the root |
//! | `metadata_runtime.rs` | the list of nodes, in a log with a single member | `raft` |
//! | `http/` | values of other members, through routes in the program's own server | `http` |
//!
//! They implement the runtime's traits `ClusterDiscovery`, `ClusterControlPlane` and `ClusterPeerFetch`.

pub(crate) mod admission_bridge;
#[cfg(feature = "http")]
pub mod chitchat;
#[cfg(feature = "http")]
pub mod http;
pub(crate) mod metadata_runtime;
