//! [`OpenWrites`]: what a tier must offer so that writes can be announced.

use std::time::Duration;

use async_trait::async_trait;

use super::TierRead;
use crate::base::error::CacheResult;

/// The id of a write, and its targets.
pub type StoredWrite = (u64, Vec<u8>);

/// Keeps a list of the open writes of each cache. `list` is its name.
#[async_trait]
pub trait OpenWrites: Send + Sync {
    /// Adds or replaces writes, and lets their leases begin now. A tier that refuses them lists that among
    /// its limitations, and succeeds.
    async fn open(&self, list: &str, writes: &[StoredWrite], lease: Duration) -> CacheResult<()>;

    /// Removes writes, also unknown ones.
    async fn close(&self, list: &str, ids: &[u64]) -> CacheResult<()>;

    /// All writes.
    async fn list(&self, list: &str) -> CacheResult<Vec<StoredWrite>>;

    /// For each of these writes, whether its lease has ended. One that has just closed has not expired.
    async fn have_expired(&self, list: &str, ids: &[u64]) -> CacheResult<Vec<bool>>;

    /// All writes, and after them the markers as in [`Tier::read`](super::Tier::read), in one round trip.
    async fn list_and_read(
        &self,
        list: &str,
        markers: &[String],
    ) -> CacheResult<(Vec<StoredWrite>, TierRead)>;
}
