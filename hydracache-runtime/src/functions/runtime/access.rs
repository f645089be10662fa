//! Finding a runtime, its caches and its instances.

use std::any::TypeId;
use std::panic::Location;
use std::sync::Arc;

use super::{Runtime, RuntimeBuilder, installed, scoped};
use crate::cache::HydraCache;

/// # Get a runtime and its caches
impl Runtime {
    /// A builder. By default the runtime has one local cache with default settings.
    pub fn builder() -> RuntimeBuilder {
        RuntimeBuilder::default()
    }

    /// The runtime that annotated functions use here: that of the current [`scope`](Self::scope), or else the
    /// installed one. If there is none, a default runtime is created and installed.
    #[track_caller]
    pub fn current() -> Self {
        // The location is taken here, because `#[track_caller]` does not reach into a closure.
        let caller = Location::caller();
        scoped().unwrap_or_else(|| installed(|| caller.to_string()).clone())
    }

    /// The cache of functions without `cache`.
    pub fn default_cache(&self) -> &HydraCache {
        &self.0.default
    }

    /// The cache with this name. `None` if it was not added with [`RuntimeBuilder::named`].
    pub fn cache(&self, name: &str) -> Option<&HydraCache> {
        self.0.named.get(name)
    }

    /// The names of all named caches, sorted.
    pub fn cache_names(&self) -> impl Iterator<Item = &str> {
        self.0.named.keys().map(String::as_str)
    }

    /// The instance of `T` from [`RuntimeBuilder::provide`].
    pub fn provided<T: ?Sized + Send + Sync + 'static>(&self) -> Option<Arc<T>> {
        self.0.provided.get(&TypeId::of::<T>())?.downcast_ref::<Arc<T>>().cloned()
    }

    /// Whether the configuration leaves caching on. With `HYDRACACHE_ENABLED=false` it does not, and a
    /// readiness probe should not wait for the cluster.
    ///
    /// ```
    /// # use hydracache_runtime as hydracache;
    /// assert!(hydracache::Runtime::builder().build()?.is_enabled());
    /// # Ok::<(), hydracache_runtime::Error>(())
    /// ```
    pub fn is_enabled(&self) -> bool {
        self.0.is_enabled
    }
}
