//! The identity of a cache and of its process, and what is kept with a cache.

use super::Problems;
use crate::base::sync::Arc;
use crate::cache::HydraCache;

/// The state of this type that `hydracache-db` keeps with a cache. The first call creates it.
pub fn state_of<T: Send + Sync + 'static>(cache: &HydraCache, new: impl Fn() -> T) -> Arc<T> {
    cache.engine.attachments.get_or_init(new)
}

/// The problems of a cache. Add one with `report!`.
pub fn problems_of(cache: &HydraCache) -> &Problems {
    cache.engine.reporter().problems()
}

/// The id of this process, without a system call.
pub fn process_id() -> u32 {
    crate::base::sync::fork::process_id()
}

/// A number that no other cache of this process has or had.
pub fn cache_id(cache: &HydraCache) -> u64 {
    cache.engine.id()
}

/// Whether both handles belong to the same cache.
pub fn is_same_cache(one: &HydraCache, other: &HydraCache) -> bool {
    Arc::ptr_eq(&one.engine, &other.engine)
}
