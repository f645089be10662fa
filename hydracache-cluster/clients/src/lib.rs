//! Redis, Valkey and NATS for HydraCache. They have their own crate so that their users compile no raft.
//!
//! Do not depend on this crate. `hydracache` re-exports the types for Redis with its feature `redis`, and
//! `hydracache-cluster` re-exports all types.

#![cfg_attr(docsrs, feature(doc_cfg))]

mod background;
#[cfg(feature = "nats")]
mod nats_bus;
#[cfg(any(feature = "nats", feature = "redis"))]
mod numbered_stream;
#[cfg(feature = "tls")]
mod pem_errors;
#[cfg(feature = "redis")]
mod redis_bus;
#[cfg(feature = "redis")]
mod redis_server;
#[cfg(feature = "redis")]
mod redis_tier;
#[cfg(any(feature = "nats", feature = "redis"))]
mod time_limit;
#[cfg(feature = "tls")]
mod tls_provider;

/// What the network of `hydracache-cluster` needs too.
#[doc(hidden)]
pub mod __private {
    pub use crate::background::Background;
    #[cfg(feature = "tls")]
    pub use crate::pem_errors::pem_problem;
    #[cfg(feature = "tls")]
    pub use crate::tls_provider::provider;
}

#[cfg(feature = "nats")]
pub use nats_bus::NatsBus;
#[cfg(feature = "redis")]
pub use redis_bus::RedisBus;
#[cfg(feature = "redis")]
pub use redis_server::{RedisCredentials, RedisServer};
#[cfg(feature = "redis")]
pub use redis_tier::RedisTier;
