//! Read-through for typed views: `get_or_load` and its variants.

use std::collections::HashMap;
use std::future::Future;

use super::TypedCache;
use crate::base::error::CacheResult;
use crate::base::platform::MaybeSend;
use crate::cache::bulk::{self, BulkKey, PerEntryOptions};
use crate::cache::key_ops::LoadRequest;
use crate::cache::key_ops::view;
use crate::entry::options::CacheOptions;
use crate::entry::refresh_options::RefreshOptions;
use crate::entry::value::MemoryValue;

/// # Load on a miss
impl<T: MemoryValue> TypedCache<T> {
    /// See [`HydraCache::get_or_load_with`](crate::HydraCache::get_or_load_with).
    pub async fn get_or_load_with<E, F, Fut>(
        &self,
        key: impl AsRef<str>,
        options: impl FnOnce() -> CacheOptions,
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
        // `start` needs the options. So a hit in the store is looked for first, without them.
        if let Some(value) = view::found(self, key.as_ref()) {
            return Ok(value);
        }
        let started = view::start(self, key.as_ref(), &LoadRequest::new(&options()))?;
        started.or_load(loader).await
    }

    /// As [`HydraCache::get_or_insert_with`](crate::HydraCache::get_or_insert_with).
    ///
    /// # Errors
    ///
    /// As [`HydraCache::get_or_insert_with`](crate::HydraCache::get_or_insert_with).
    #[doc(alias = "get_with")]
    pub async fn get_or_insert_with<F, Fut>(
        &self,
        key: impl AsRef<str>,
        options: CacheOptions,
        loader: F,
    ) -> CacheResult<T>
    where
        F: FnOnce() -> Fut,
        Fut: Future<Output = T> + MaybeSend + 'static,
    {
        self.get_or_load(key, options, view::infallible(loader)).await
    }

    /// As [`HydraCache::get_or_load_with_refresh`](crate::HydraCache::get_or_load_with_refresh).
    ///
    /// # Errors
    ///
    /// As [`HydraCache::get_or_load_with_refresh`](crate::HydraCache::get_or_load_with_refresh).
    pub async fn get_or_load_with_refresh<E, F, Fut>(
        &self,
        key: impl AsRef<str>,
        options: CacheOptions,
        refresh: RefreshOptions,
        loader: F,
    ) -> CacheResult<T>
    where
        E: Into<Box<dyn std::error::Error + Send + Sync>>,
        F: FnOnce() -> Fut,
        Fut: Future<Output = Result<T, E>> + MaybeSend + 'static,
    {
        let started = view::start(self, key.as_ref(), &LoadRequest::with_refresh(&options, &refresh))?;
        started.or_load(loader).await
    }

    /// As [`HydraCache::get_many`](crate::HydraCache::get_many).
    ///
    /// # Errors
    ///
    /// As [`HydraCache::get_many`](crate::HydraCache::get_many).
    pub async fn get_many<K: BulkKey>(
        &self,
        keys: impl IntoIterator<Item = K>,
    ) -> CacheResult<HashMap<K, T>> {
        let keys = Vec::from_iter(keys);
        bulk::get_many(self, keys).await
    }

    /// As [`HydraCache::get_many_or_load`](crate::HydraCache::get_many_or_load).
    ///
    /// # Errors
    ///
    /// As [`HydraCache::get_many_or_load`](crate::HydraCache::get_many_or_load).
    pub async fn get_many_or_load<K, E, M, F, Fut>(
        &self,
        keys: impl IntoIterator<Item = K>,
        options: CacheOptions,
        loader: F,
    ) -> CacheResult<HashMap<K, T>>
    where
        K: BulkKey,
        E: Into<Box<dyn std::error::Error + Send + Sync>>,
        M: IntoIterator<Item = (K, T)>,
        F: FnMut(Vec<K>) -> Fut,
        Fut: Future<Output = Result<M, E>> + MaybeSend + 'static,
    {
        Ok(bulk::get_many_or_load(self, keys, options, PerEntryOptions::NONE, loader)
            .await?
            .into_iter()
            .collect())
    }
}

impl<T: MemoryValue> TypedCache<Option<T>> {
    /// As [`HydraCache::get_or_load_optional`](crate::HydraCache::get_or_load_optional).
    ///
    /// # Errors
    ///
    /// As [`HydraCache::get_or_load`](crate::HydraCache::get_or_load).
    #[doc(alias = "optionally_get_with")]
    pub async fn get_or_load_optional<E, F, Fut>(
        &self,
        key: impl AsRef<str>,
        options: CacheOptions,
        loader: F,
    ) -> CacheResult<Option<T>>
    where
        E: Into<Box<dyn std::error::Error + Send + Sync>>,
        F: FnOnce() -> Fut,
        Fut: Future<Output = Result<Option<T>, E>> + MaybeSend + 'static,
    {
        let started = view::start(self, key.as_ref(), &LoadRequest::optional::<T>(&options))?;
        started.or_load(loader).await
    }
}
