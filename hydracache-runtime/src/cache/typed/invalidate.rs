//! Invalidates values of a typed view.

use super::TypedCache;
use crate::cache::key_ops::view::CacheView as _;
use crate::engine::Initiator;
use crate::entry::value::MemoryValue;
use crate::invalidation::receipt::WriteReceipt;

/// # Invalidate
impl<T: MemoryValue> TypedCache<T> {
    /// As [`HydraCache::expire_key`](crate::HydraCache::expire_key).
    #[track_caller]
    pub fn expire_key(&self, key: impl AsRef<str>) -> WriteReceipt<bool> {
        // The place of the caller is read outside the closure, which `#[track_caller]` does not reach.
        let by = Initiator::here();
        self.with_key(key.as_ref(), |ops, key| ops.expire(key.into(), by))
    }

    /// As [`HydraCache::invalidate_tags`](crate::HydraCache::invalidate_tags). This affects the whole cache,
    /// too.
    #[track_caller]
    pub fn invalidate_tags<I>(&self, tags: I) -> WriteReceipt
    where
        I: IntoIterator,
        I::Item: AsRef<str>,
    {
        self.cache.invalidate_tags(tags)
    }

    /// As [`HydraCache::invalidate_prefix`](crate::HydraCache::invalidate_prefix), within the view.
    #[track_caller]
    pub fn invalidate_prefix(&self, prefix: impl AsRef<str>) -> WriteReceipt<u64> {
        // The place of the caller is read outside the closure, which `#[track_caller]` does not reach.
        let by = Initiator::here();
        self.with_key(prefix.as_ref(), |_, text| self.cache.invalidate_prefix_by(text, by))
    }
}
