//! Methods of a view that only give another one a second name or a fixed argument.

use std::future::Future;

use super::TypedCache;
use crate::base::error::CacheResult;
use crate::base::platform::MaybeSend;
use crate::cache::key_ops::view::CacheView as _;
use crate::entry::options::CacheOptions;
use crate::entry::value::MemoryValue;
use crate::event::{CacheEvent, CacheEvents, Filter, ListenerHandle};
use crate::invalidation::receipt::WriteReceipt;

/// # Shorthands and aliases
impl<T: MemoryValue> TypedCache<T> {
    /// Same as [`get_or_load`](Self::get_or_load).
    ///
    /// # Errors
    ///
    /// As [`HydraCache::get_or_load`](crate::HydraCache::get_or_load).
    pub async fn try_get_or_insert_with<E, F, Fut>(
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
        self.get_or_load(key, options, loader).await
    }

    /// Same as [`remove`](Self::remove).
    #[track_caller]
    #[doc(alias = "invalidate", alias = "evict")]
    pub fn invalidate_key(&self, key: impl AsRef<str>) -> WriteReceipt<bool> {
        self.remove(key)
    }

    /// As [`HydraCache::subscribe_mutations`](crate::HydraCache::subscribe_mutations), within the view.
    pub fn subscribe_mutations(&self) -> CacheEvents {
        self.events(Filter::mutations())
    }

    /// As [`HydraCache::subscribe_access`](crate::HydraCache::subscribe_access), within the view.
    pub fn subscribe_access(&self) -> CacheEvents {
        self.events(Filter::access())
    }

    /// As [`HydraCache::subscribe_key`](crate::HydraCache::subscribe_key), for a key of the view.
    pub fn subscribe_key(&self, key: impl AsRef<str>) -> CacheEvents {
        self.with_key(key.as_ref(), |_, text| self.cache.subscribe_key(text))
    }

    /// As [`HydraCache::subscribe_tag`](crate::HydraCache::subscribe_tag), within the view.
    pub fn subscribe_tag(&self, tag: impl AsRef<str>) -> CacheEvents {
        self.events(Filter::all().tag(tag.as_ref()))
    }

    /// As [`HydraCache::on_access`](crate::HydraCache::on_access), within the view.
    pub fn on_access(&self, listener: impl FnMut(&CacheEvent) + Send + 'static) -> ListenerHandle {
        self.listen(Filter::access(), listener)
    }
}
