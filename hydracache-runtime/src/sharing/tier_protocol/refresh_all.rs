//! [`refresh_all`](crate::LocalBuilder::refresh_all): the first use of a key loads it, whatever the tier has.
//!
//! The stored value stays until the load has succeeded. If the new value differs, the marker of the key
//! changes too. That ends the values that were made of the old one, and older loads of other processes.

use std::collections::BTreeSet;

use bytes::Bytes;
use foldhash::HashSet;
use xxhash_rust::xxh3::xxh3_128;

use super::client::TierClient;
use super::overwrite::{KeyChange, Overwrites};
use super::record_of::EncodedValue;
use crate::base::sync::{Arc, PlainMutex};
use crate::entry::encoding::note;
use crate::lease::Marker;
use crate::sharing::tier_storage::{Record, TierRead};

/// Knows which keys have had their first use.
pub(super) struct RefreshAll {
    client: Arc<TierClient>,
    overwrites: Arc<Overwrites>,
    /// The hashes of the keys that were loaded or written.
    refreshed: PlainMutex<HashSet<u128>>,
}

/// What the tier had for a key when its first load in this process began.
#[derive(Debug)]
pub(super) struct FirstUse {
    key: String,
    /// The names of the markers and the bytes of the stored value, unless the key was invalidated since.
    stored: Option<(BTreeSet<String>, Bytes)>,
}

impl RefreshAll {
    pub(super) fn new(client: Arc<TierClient>, overwrites: Arc<Overwrites>) -> Self {
        Self { client, overwrites, refreshed: PlainMutex::default() }
    }

    /// Whether a call must not take the stored value of this key.
    pub(super) fn must_refresh(&self, key: &str) -> bool {
        self.client.config.refreshes_all && !self.refreshed.lock().contains(&xxh3_128(key.as_bytes()))
    }

    /// Remembers the stored value in `read`, for the comparison with the loaded one.
    pub(super) fn first_use(&self, key: &str, read: &TierRead) -> FirstUse {
        let marker = self.client.names.key(key);
        let is_current =
            |(name, seen): &(String, Marker)| *name == marker && read.markers.contains(&Some(*seen));
        let stored = match read.value.as_ref().and_then(|(stored, _)| Record::read(stored)) {
            Some(Record::Value(value)) if value.markers.iter().any(is_current) => {
                Some((value.markers.into_iter().map(|(name, _)| name).collect(), value.payload))
            }
            _ => None,
        };
        FirstUse { key: key.to_owned(), stored }
    }

    /// Ends the first use of a key after its load. Unless the load has brought the stored value again, the
    /// markers of the key are changed, in the tier and in `markers`.
    ///
    /// Returns whether the value may be stored: not if another write has overlapped or the tier has failed.
    pub(super) async fn end_first_use(
        &self,
        FirstUse { key, stored }: FirstUse,
        loaded: Option<&EncodedValue>,
        markers: &mut [(String, Marker)],
    ) -> bool {
        // Equal bytes are not enough. Values that were made of the stored one have only its markers, so they
        // would miss the invalidation of a new inner value.
        let is_same = match (stored, loaded) {
            (Some((known, payload)), Some(new)) => {
                new.inner.is_subset(&known) && note::is_same_value(&payload, &new.payload)
            }
            _ => false,
        };
        let may_store = if is_same {
            true
        } else {
            match self.overwrites.change_key_from(&key, markers).await {
                KeyChange::Alone => true,
                KeyChange::Overlapped => false,
                // The stored value may still be valid, so the next use must load the key again.
                KeyChange::Failed => return false,
            }
        };
        self.count_as_refreshed(&key);
        may_store
    }

    /// Records that the tier has no older value of this key any more, so calls may take its value again.
    pub(super) fn count_as_refreshed(&self, key: &str) {
        if self.client.config.refreshes_all {
            self.refreshed.lock().insert(xxh3_128(key.as_bytes()));
        }
    }
}
