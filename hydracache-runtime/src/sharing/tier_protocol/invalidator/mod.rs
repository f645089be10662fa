//! [`Invalidator`]: changes the markers of this process's invalidations.
//!
//! | file | contains |
//! |---|---|
//! | `large_writes.rs` | a write with many targets acts as one |
//! | `expire.rs` | an expired value stays for its stale window |

mod expire;
mod large_writes;

use self::large_writes::LargeWrites;
use super::client::TierClient;
use super::overwrite::Overwrites;
use super::types::TypeList;
use super::value_names::ValueNames;
use crate::base::error::CacheResult;
use crate::base::sync::Arc;
use crate::invalidation::CacheInvalidation;

pub(super) use expire::EXPIRED;

pub(super) struct Invalidator {
    client: Arc<TierClient>,
    overwrites: Arc<Overwrites>,
    types: Arc<TypeList>,
    value_names: Arc<ValueNames>,
    large_writes: LargeWrites,
}

impl Invalidator {
    pub(super) fn new(
        client: Arc<TierClient>,
        overwrites: Arc<Overwrites>,
        types: Arc<TypeList>,
        value_names: Arc<ValueNames>,
    ) -> Self {
        let large_writes = LargeWrites::new(Arc::clone(&client));
        Self { client, overwrites, types, value_names, large_writes }
    }

    /// Takes note of a whole write. Call it before the write is queued, where it may be merged or split.
    pub(super) fn prepare(&self, write: &CacheInvalidation) {
        self.overwrites.count_invalidation(write);
        self.large_writes.note(write, &self.overwrites);
    }

    /// Changes the markers of an invalidation in the tier.
    pub(super) async fn invalidate(&self, what: &CacheInvalidation) -> CacheResult<()> {
        let mut markers = self.client.names.of_invalidation(what);
        if markers.is_empty() {
            return Ok(());
        }
        let unchanged = self.large_writes.change_at_once().await;
        self.keep_expired(what, &mut markers).await;
        let changed = self.overwrites.change_markers(markers, self.client.config.marker_ttl()).await;
        if changed.is_err() {
            // The tier seems to be down, so the step of the large writes is repeated with this invalidation.
            self.large_writes.try_again(unchanged);
        }
        changed
    }
}
