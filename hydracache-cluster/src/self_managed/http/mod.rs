//! Values of other members over plain HTTP, for programs that manage their cluster themselves.
//!
//! `HydraCluster` does all this by itself, and its invalidations are final on every node. Use this module
//! with an `InMemoryCluster` or a control plane of your own: the owner of a key serves the values of its
//! cache, and other processes ask it and keep copies.
//!
//! | on the owner | elsewhere |
//! |---|---|
//! | [`AxumPeerFetchService`]: routes for a program with axum | [`HttpPeerFetch`]: asks one member |
//! | [`OwnerLoadRegistry`]: functions that it runs for others | [`PeerFetchRouter`]: asks the owner of a key |
//! | | [`PeerFetchReadThrough`]: looks in the local cache first, and keeps a copy |
//!
//! | file | contains |
//! |---|---|
//! | `access.rs` | the token and the version that both sides check |
//! | `wire.rs`, `client.rs` | the requests |
//! | `service.rs`, `store.rs` | the routes, and where they find values |
//! | `owner_load.rs` | functions that the owner runs |
//! | `fetch.rs`, `router.rs`, `read_through.rs`, `copies.rs` | the side that asks |
//!
//! Copies of values are outdated when the owner invalidates them, unless both caches share an invalidation
//! bus. Give them a short time to live.

mod access;
mod client;
mod copies;
mod fetch;
mod owner_load;
mod read_through;
mod router;
mod service;
mod store;
mod wire;

pub use access::{HttpTransportAuth, HttpWireCompatibility};
pub use copies::{HotRemoteCacheDiagnostics, HotRemoteCachePolicy};
pub use fetch::HttpPeerFetch;
pub use owner_load::{
    OwnerLoadDescriptor, OwnerLoadRegistry, OwnerLoadRequest, OwnerLoadValue, OwnerLoading,
};
pub use read_through::{
    PeerFetchReadPolicy, PeerFetchReadThrough, PeerFetchReadThroughDiagnostics, PeerFetchReadThroughOutcome,
    PeerFetchReadThroughStatus,
};
pub use router::{PeerFetchOutcome, PeerFetchRouter, PeerFetchRouterDiagnostics, PeerFetchRouterStatus};
pub use service::AxumPeerFetchService;
pub use store::{MemoryPeerFetchStore, PeerFetchStore};
