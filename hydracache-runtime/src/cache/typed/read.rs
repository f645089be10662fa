//! Reads of a typed view that run no loader.

use super::TypedCache;
use crate::base::error::CacheResult;
use crate::base::sync::Arc;
use crate::cache::key_ops::view::{self, CacheView as _};
use crate::entry::cached::Cached;
use crate::entry::value::MemoryValue;

/// # Read
impl<T: MemoryValue> TypedCache<T> {
    /// As [`HydraCache::get_arc`](crate::HydraCache::get_arc).
    ///
    /// # Errors
    ///
    /// As [`HydraCache::get`](crate::HydraCache::get).
    pub async fn get_arc(&self, key: impl AsRef<str>) -> CacheResult<Option<Arc<T>>> {
        let found = self.with_key(key.as_ref(), |ops, key| ops.get_arc(key, &self.format))?;
        if found.is_some() {
            Ok(found)
        } else {
            Ok(view::from_tier(self, key.as_ref()).await?.map(|found| Arc::new(found.value)))
        }
    }

    /// As [`HydraCache::peek`](crate::HydraCache::peek).
    ///
    /// # Errors
    ///
    /// As [`HydraCache::get`](crate::HydraCache::get).
    pub fn peek(&self, key: impl AsRef<str>) -> CacheResult<Option<T>> {
        self.with_key(key.as_ref(), |ops, key| ops.peek(key, &self.format))
    }

    /// As [`HydraCache::fetch`](crate::HydraCache::fetch).
    ///
    /// # Errors
    ///
    /// As [`HydraCache::get`](crate::HydraCache::get).
    pub async fn fetch(&self, key: impl AsRef<str>) -> CacheResult<Option<Cached<T>>> {
        let found = self.with_key(key.as_ref(), |ops, key| ops.fetch(key, &self.format))?;
        if found.is_some() {
            return Ok(found);
        }
        view::from_tier(self, key.as_ref()).await
    }

    /// As [`HydraCache::contains_key`](crate::HydraCache::contains_key).
    pub async fn contains_key(&self, key: impl AsRef<str>) -> bool {
        self.with_key(key.as_ref(), |ops, key| ops.contains(key))
            || view::from_tier(self, key.as_ref()).await.is_ok_and(|found| found.is_some())
    }
}
