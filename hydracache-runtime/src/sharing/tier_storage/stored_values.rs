//! [`StoredValues`]: what a tier must offer so that the cache can erase invalidated values.

use async_trait::async_trait;
use bytes::Bytes;

use crate::base::error::CacheResult;

/// Finds the values of a tier without fetching them.
#[async_trait]
pub trait StoredValues: Send + Sync {
    /// Up to `length` bytes from the start of each value. A missing value has none.
    async fn beginnings(&self, names: &[String], length: usize) -> CacheResult<Vec<Bytes>>;

    /// Some of the names that start with `prefix`, and the cursor for the next call. A scan begins with the
    /// cursor 0, and ends with it.
    async fn scan(&self, prefix: &str, cursor: u64) -> CacheResult<(Vec<String>, u64)>;
}
