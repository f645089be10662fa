//! Reads that never load.

use std::collections::HashMap;

use super::HydraCache;
use crate::base::error::CacheResult;
use crate::base::sync::Arc;
use crate::cache::bulk::{self, BulkKey};
use crate::entry::cached::Cached;
use crate::entry::value::{CacheValue, ValueFormat};

/// # Read
impl HydraCache {
    /// Returns the cached values of `keys`. Keys without a value are not in the result. Each distinct key
    /// counts as one hit or miss.
    ///
    /// # Errors
    ///
    /// The first error that [`get`](Self::get) would return.
    pub async fn get_many<K: BulkKey, T: CacheValue>(
        &self,
        keys: impl IntoIterator<Item = K>,
    ) -> CacheResult<HashMap<K, T>> {
        let keys = Vec::from_iter(keys);
        bulk::get_many(self, keys).await
    }

    /// Returns the value in an `Arc` that is shared with the cache, without a clone.
    ///
    /// Values that need no `drop`, and those of annotated functions, are a part of their entry. They are
    /// cloned into a new `Arc`.
    ///
    /// # Errors
    ///
    /// As [`get`](Self::get).
    pub async fn get_arc<T: CacheValue>(&self, key: impl AsRef<str>) -> CacheResult<Option<Arc<T>>> {
        let ops = self.ops();
        let format = ValueFormat::shared();
        match ops.get_arc(key.as_ref(), &format)? {
            Some(value) => Ok(Some(value)),
            None => Ok(ops.get_from_tier(key.as_ref(), &format).await?.map(|found| Arc::new(found.value))),
        }
    }

    /// Returns a clone of the value without counting a hit or a miss.
    ///
    /// It does not count as a use for eviction either, except with
    /// `Eviction::TinyLfu`. A loader that calls it depends on the key, unless it
    /// uses [`untracked_sync`](crate::untracked_sync).
    ///
    /// # Errors
    ///
    /// As [`get`](Self::get).
    pub fn peek<T: CacheValue>(&self, key: impl AsRef<str>) -> CacheResult<Option<T>> {
        self.ops().peek(key.as_ref(), &ValueFormat::shared())
    }

    /// Returns a clone of the value, with its source and age.
    ///
    /// # Errors
    ///
    /// As [`get`](Self::get).
    pub async fn fetch<T: CacheValue>(&self, key: impl AsRef<str>) -> CacheResult<Option<Cached<T>>> {
        let ops = self.ops();
        let format = ValueFormat::shared();
        match ops.fetch(key.as_ref(), &format)? {
            Some(value) => Ok(Some(value)),
            None => ops.get_from_tier(key.as_ref(), &format).await,
        }
    }

    /// Whether [`get`](Self::get) would return a value. Does not count a hit or a miss. `false` for a key
    /// that is too long. Asks the second tier if the memory has no value.
    pub async fn contains_key(&self, key: impl AsRef<str>) -> bool {
        self.ops().contains(key.as_ref()) || self.ops().is_in_tier(key.as_ref()).await
    }
}
