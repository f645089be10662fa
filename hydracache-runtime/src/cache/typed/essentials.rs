//! The methods of a view that most programs need, which the documentation shows first.

use std::future::Future;

use super::TypedCache;
use crate::base::error::CacheResult;
use crate::base::platform::MaybeSend;
use crate::cache::key_ops::LoadRequest;
use crate::cache::key_ops::view::{self, CacheView as _};
use crate::engine::Initiator;
use crate::entry::options::CacheOptions;
use crate::entry::value::MemoryValue;
use crate::invalidation::receipt::WriteReceipt;

/// # The essentials
impl<T: MemoryValue> TypedCache<T> {
    /// As [`HydraCache::get_or_load`](crate::HydraCache::get_or_load).
    ///
    /// # Errors
    ///
    /// As [`HydraCache::get_or_load`](crate::HydraCache::get_or_load).
    #[doc(alias = "try_get_with")]
    pub async fn get_or_load<E, F, Fut>(
        &self,
        key: impl AsRef<str>,
        options: CacheOptions,
        loader: F,
    ) -> CacheResult<T>
    where
        E: Into<Box<dyn std::error::Error + Send + Sync>>,
        F: FnOnce() -> Fut,
        Fut: Future<Output = Result<T, E>> + MaybeSend + 'static,
    {
        if let Some(value) = view::in_hot_cache::<T, _>(self, key.as_ref()) {
            return Ok(value);
        }
        let started = view::start(self, key.as_ref(), &LoadRequest::new(&options))?;
        started.or_load(loader).await
    }

    /// As [`HydraCache::get`](crate::HydraCache::get).
    ///
    /// # Errors
    ///
    /// As [`HydraCache::get`](crate::HydraCache::get).
    pub async fn get(&self, key: impl AsRef<str>) -> CacheResult<Option<T>> {
        let found =
            self.with_key(key.as_ref(), |ops, key| ops.get(key, &self.format, |_, value| value.clone()))?;
        if found.is_some() {
            Ok(found)
        } else {
            Ok(view::from_tier(self, key.as_ref()).await?.map(|found| found.value))
        }
    }

    /// As [`HydraCache::put`](crate::HydraCache::put).
    #[doc(alias = "insert", alias = "set")]
    pub fn put(&self, key: impl AsRef<str>, value: T, options: CacheOptions) -> WriteReceipt {
        self.with_key(key.as_ref(), |ops, key| ops.put(key, value, &self.format, &options))
    }

    /// As [`HydraCache::remove`](crate::HydraCache::remove).
    #[track_caller]
    #[doc(alias = "delete")]
    pub fn remove(&self, key: impl AsRef<str>) -> WriteReceipt<bool> {
        // The place of the caller is read outside the closure, which `#[track_caller]` does not reach.
        let by = Initiator::here();
        self.with_key(key.as_ref(), |ops, key| ops.remove(key.into(), by))
    }

    /// As [`HydraCache::invalidate_tag`](crate::HydraCache::invalidate_tag). Tags are shared by all views of
    /// a cache, so this affects the whole cache.
    #[track_caller]
    pub fn invalidate_tag(&self, tag: impl AsRef<str>) -> WriteReceipt {
        self.cache.invalidate_tag(tag)
    }

    /// Invalidates every entry of the view, in constant time.
    #[track_caller]
    #[doc(alias = "invalidate_all")]
    pub fn clear(&self) -> WriteReceipt {
        self.cache.invalidate_namespace(self.namespace())
    }
}
