//! Settings from the environment or a file, and the caches that a [`Runtime`](crate::Runtime) uses.

pub use hydracache_runtime::{EnterGuard, HydraCacheConfig, RuntimeCache};
#[cfg(feature = "tower")]
pub use hydracache_runtime::{ScopeFuture, ScopeLayer, ScopeService};
