//! Nodes in several processes that talk over HTTP: [`HydraCluster`].
//!
//! A node is a member of the raft group, or a client of a member. Up to three members vote, the others follow
//! the log. Everything goes through one port: the protocol, discovery, and loads at the owners of keys.
//!
//! | file | contains |
//! |---|---|
//! | `builder/` | the settings of a node, their checks, and its start |
//! | `cluster.rs` | a running node, as caches use it |
//! | `startup.rs`, `protocol.rs`, `inputs.rs`, `shared.rs` | the thread that follows the log and gives the cache its lease |
//! | `role.rs` | what differs between members and clients |
//! | `backlog.rs` | what waits while the caches execute invalidations |
//! | `log_bus.rs` | the log as the invalidation bus of the caches |
//! | `leader_contact.rs` | whether writes wait for their confirmation |
//! | `gossip.rs`, `seeds.rs`, `directory.rs` | discovery with chitchat, and what it has found |
//! | `admission.rs` | who votes, who follows, who is removed |
//! | `attendance.rs`, `state_log.rs` | which nodes do not answer; log lines for changes of state |
//! | `peer_loads.rs` | loads at the owner of a key |
//! | `routes.rs`, `server.rs`, `client.rs`, `links.rs` | the requests between nodes |
//! | `tls.rs` | certificates |
//! | `clock.rs`, `status.rs`, `diagnosis.rs` | the clock of leases, the state of a node, and why a node does not work |

mod admission;
mod attendance;
mod backlog;
mod builder;
mod client;
mod clock;
mod cluster;
mod diagnosis;
mod directory;
mod gossip;
mod inputs;
mod leader_contact;
mod links;
mod log_bus;
mod peer_loads;
mod protocol;
#[cfg(test)]
mod released_requests;
mod role;
mod routes;
mod seeds;
mod server;
mod shared;
mod startup;
mod state_log;
mod status;
#[cfg(test)]
mod tests;
mod tls;

pub use builder::HydraClusterBuilder;
pub use cluster::HydraCluster;
pub use status::NodeStatus;
pub use tls::ClusterTls;
