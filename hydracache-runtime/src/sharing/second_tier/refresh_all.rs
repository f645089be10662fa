//! [`refresh_all`](crate::LocalBuilder::refresh_all): the first use of a key invalidates it in the tier.
//!
//! Only replacing its value would leave the values that were made of it, and lose to an older load of another
//! process. The memory needs no invalidation, because it has nothing of a key before its first use.

use foldhash::HashSet;
use xxhash_rust::xxh3::xxh3_128;

use super::SecondTier;

/// The hashes of the markers of the keys that were invalidated.
pub(super) type Refreshed = HashSet<u128>;

impl SecondTier {
    /// Call it before the markers of a key are read. Returns whether this is its first use, which must not
    /// take a value of another process. `None` if the tier must not be read.
    pub(super) async fn refresh_once(&self, key: &str) -> Option<bool> {
        if !self.config.refreshes_all {
            return Some(false);
        }
        let marker = self.names.key(key);
        let hash = xxh3_128(marker.as_bytes());
        if self.refreshed.lock().contains(&hash) {
            return Some(false);
        }
        self.call(self.config.tier.change(&[marker], self.config.marker_ttl())).await.ok()?;
        self.refreshed.lock().insert(hash);
        Some(true)
    }

    /// For a key that was invalidated in another way.
    pub(super) fn count_as_refreshed(&self, key: &str) {
        if self.config.refreshes_all {
            self.refreshed.lock().insert(xxh3_128(self.names.key(key).as_bytes()));
        }
    }
}
