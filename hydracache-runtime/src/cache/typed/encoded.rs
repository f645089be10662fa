//! The values of a typed view as bytes.

use bytes::Bytes;

use super::TypedCache;
use crate::base::error::CacheResult;
use crate::cache::key_ops::view::CacheView as _;
use crate::engine::FillToken;
use crate::entry::options::CacheOptions;
use crate::entry::value::MemoryValue;
use crate::invalidation::receipt::WriteReceipt;

/// # Read and store bytes
impl<T: MemoryValue> TypedCache<T> {
    /// As [`HydraCache::get_encoded`](crate::HydraCache::get_encoded).
    ///
    /// # Errors
    ///
    /// As [`HydraCache::get_encoded`](crate::HydraCache::get_encoded).
    pub async fn get_encoded(&self, key: impl AsRef<str>) -> CacheResult<Option<Bytes>> {
        self.with_key(key.as_ref(), |ops, key| ops.get_encoded(key))
    }

    /// As [`HydraCache::put_encoded`](crate::HydraCache::put_encoded).
    pub fn put_encoded(
        &self,
        key: impl AsRef<str>,
        bytes: impl Into<Bytes>,
        options: CacheOptions,
    ) -> WriteReceipt {
        self.with_key(key.as_ref(), |ops, key| ops.put_encoded(key, bytes.into(), &options))
    }

    /// As [`HydraCache::fill_encoded`](crate::HydraCache::fill_encoded), for a token of this view.
    ///
    /// # Errors
    ///
    /// As [`HydraCache::fill_encoded`](crate::HydraCache::fill_encoded).
    pub fn fill_encoded(
        &self,
        token: &FillToken,
        bytes: impl Into<Bytes>,
        options: CacheOptions,
    ) -> CacheResult<bool> {
        self.ops().fill_encoded(token, bytes.into(), &options)
    }
}
