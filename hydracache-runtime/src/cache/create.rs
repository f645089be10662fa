//! Creating a cache.

use super::HydraCache;
use crate::cache::builder::LocalBuilder;

/// # Create a cache
impl HydraCache {
    /// A builder for a new cache. Every setting has a default.
    #[doc(alias = "builder", alias = "new")]
    pub fn local() -> LocalBuilder {
        LocalBuilder::new()
    }
}
