//! Methods that only give another one a second name or a fixed argument. The documentation shows them last.

use std::future::Future;

use super::HydraCache;
use crate::base::error::CacheResult;
use crate::base::platform::MaybeSend;
use crate::entry::options::CacheOptions;
use crate::entry::value::CacheValue;
use crate::event::{CacheEvent, CacheEvents, Filter, ListenerHandle};
use crate::invalidation::receipt::WriteReceipt;

/// # Shorthands and aliases
impl HydraCache {
    /// Same as [`get_or_load`](Self::get_or_load).
    ///
    /// # Errors
    ///
    /// As [`get_or_load`](Self::get_or_load).
    pub async fn try_get_or_insert_with<T, E, F, Fut>(
        &self,
        key: impl AsRef<str>,
        options: CacheOptions,
        loader: F,
    ) -> CacheResult<T>
    where
        T: CacheValue,
        E: Into<Box<dyn std::error::Error + Send + Sync>>,
        F: FnOnce() -> Fut,
        Fut: Future<Output = Result<T, E>> + MaybeSend + 'static,
    {
        self.get_or_load(key, options, loader).await
    }

    /// Same as [`remove`](Self::remove).
    ///
    /// After a write, prefer `#[invalidates]`: this call never runs if the caller
    /// [gives up before it](WriteReceipt#cancellation).
    #[track_caller]
    #[doc(alias = "invalidate", alias = "evict")]
    pub fn invalidate_key(&self, key: impl AsRef<str>) -> WriteReceipt<bool> {
        self.remove(key)
    }

    /// Subscribes to changes: stored, refreshed, removed, expired, evicted and invalidated.
    pub fn subscribe_mutations(&self) -> CacheEvents {
        self.events(Filter::mutations())
    }

    /// Subscribes to reads and loads. Requires
    /// [`enable_access_events`](crate::LocalBuilder::enable_access_events).
    pub fn subscribe_access(&self) -> CacheEvents {
        self.events(Filter::access())
    }

    /// Subscribes to the events of one key, including invalidations of a matching namespace or prefix, and
    /// flushes.
    ///
    /// Invalidations of tags are not included, because the cache has no index from tags to keys.
    pub fn subscribe_key(&self, key: impl AsRef<str>) -> CacheEvents {
        self.events(Filter::all().key(key.as_ref()))
    }

    /// Subscribes to the events of entries with this tag, including invalidations of the tag, and flushes.
    pub fn subscribe_tag(&self, tag: impl AsRef<str>) -> CacheEvents {
        self.events(Filter::all().tag(tag.as_ref()))
    }

    /// As [`on_mutation`](Self::on_mutation), for reads and loads. Requires
    /// [`enable_access_events`](crate::LocalBuilder::enable_access_events).
    pub fn on_access(&self, listener: impl FnMut(&CacheEvent) + Send + 'static) -> ListenerHandle {
        self.engine.reporter().listen(Filter::access(), listener)
    }
}
