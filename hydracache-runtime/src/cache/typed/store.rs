//! Stores values in a typed view.

use super::TypedCache;
use crate::base::error::CacheResult;
use crate::cache::key_ops::view::CacheView as _;
use crate::engine::FillToken;
use crate::entry::options::CacheOptions;
use crate::entry::value::MemoryValue;

/// # Store
impl<T: MemoryValue> TypedCache<T> {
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
}
