//! Stores values in a typed view.

use bytes::Bytes;

use super::TypedCache;
use crate::base::error::CacheResult;
use crate::cache::key_ops::view::CacheView as _;
use crate::engine::FillToken;
use crate::entry::options::CacheOptions;
use crate::entry::value::MemoryValue;
use crate::invalidation::receipt::WriteReceipt;

/// # Store
impl<T: MemoryValue> TypedCache<T> {
    /// As [`HydraCache::put_encoded`](crate::HydraCache::put_encoded).
    pub fn put_encoded(
        &self,
        key: impl AsRef<str>,
        bytes: impl Into<Bytes>,
        options: CacheOptions,
    ) -> WriteReceipt {
        self.with_key(key.as_ref(), |ops, key| ops.put_encoded(key, bytes.into(), &options))
    }

    /// As [`HydraCache::fill_token`](crate::HydraCache::fill_token).
    ///
    /// # Errors
    ///
    /// As [`HydraCache::fill_token`](crate::HydraCache::fill_token).
    pub fn fill_token(&self, key: impl AsRef<str>) -> CacheResult<FillToken> {
        self.with_key(key.as_ref(), |ops, key| ops.fill_token(key))
    }

    /// As [`HydraCache::fill`](crate::HydraCache::fill), for a token of this view.
    ///
    /// # Errors
    ///
    /// As [`HydraCache::fill`](crate::HydraCache::fill).
    pub fn fill(&self, token: &FillToken, value: T, options: CacheOptions) -> CacheResult<bool> {
        self.ops().fill(token, value, &self.format, &options)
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
