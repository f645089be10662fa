//! The cache and the namespace of a typed view.

use super::TypedCache;
use crate::base::sync::Arc;
use crate::cache::HydraCache;
use crate::entry::value::{CacheValue, MemoryValue, ValueFormat};

/// # The cache and the namespace
impl<T: MemoryValue> TypedCache<T> {
    /// The namespace, not escaped.
    pub fn namespace(&self) -> &str {
        &self.namespace.name
    }

    /// The cache behind this view.
    pub fn cache(&self) -> &HydraCache {
        &self.cache
    }

    /// A view of this namespace with another value type. Does not allocate.
    ///
    /// ```
    /// # use hydracache_runtime as hydracache;
    /// use hydracache::HydraCache;
    ///
    /// let names = HydraCache::local().build().typed::<String>("users");
    /// let ages = names.retyped::<u8>();
    /// assert_eq!(ages.namespace(), names.namespace());
    /// ```
    pub fn retyped<U: CacheValue>(&self) -> TypedCache<U> {
        TypedCache {
            cache: self.cache.clone(),
            format: ValueFormat::shared(),
            namespace: Arc::clone(&self.namespace),
            query: self.query,
        }
    }
}
