//! [`refresh_all`](crate::LocalBuilder::refresh_all): the first use of a key loads it, whatever the tier has.
//!
//! The stored value stays until the load has succeeded. If the new value differs, the marker of the key
//! changes too. That ends the values that were made of the old one, and older loads of other processes.

use std::collections::BTreeSet;

use bytes::Bytes;
use foldhash::HashSet;
use xxhash_rust::xxh3::xxh3_128;

use super::SecondTier;
use crate::entry::encoding::note;
use crate::lease::Marker;
use crate::sharing::tier_storage::{Record, TierRead};

/// The hashes of the keys that were loaded or written.
pub(super) type Refreshed = HashSet<u128>;

#[derive(Debug)]
pub(super) struct FirstUse {
    key: String,
    /// The names of the markers and the bytes of the stored value, unless the key was invalidated since.
    stored: Option<(BTreeSet<String>, Bytes)>,
}

impl SecondTier {
    /// Whether a call must not take the stored value of this key.
    pub(super) fn must_refresh(&self, key: &str) -> bool {
        self.config.refreshes_all && !self.refreshed.lock().contains(&xxh3_128(key.as_bytes()))
    }

    pub(super) fn first_use(&self, key: &str, read: &TierRead) -> FirstUse {
        let marker = self.names.key(key);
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

    /// The load has an answer. Updates `markers`, or returns `None` if another write has overlapped.
    pub(super) async fn end_first_use(
        &self,
        FirstUse { key, stored }: FirstUse,
        loaded: Option<&(BTreeSet<String>, Bytes)>,
        markers: &mut [(String, Marker)],
    ) -> Option<()> {
        // What was made of the stored value knows only the inner values of that one.
        let is_same = stored.zip(loaded).is_some_and(|((known, stored), (inner, new))| {
            inner.is_subset(&known) && note::is_same_value(&stored, new)
        });
        let is_alone = is_same || self.change_key_from(&key, markers).await?;
        self.count_as_refreshed(&key);
        is_alone.then_some(())
    }

    /// The tier has no older value of this key any more.
    pub(super) fn count_as_refreshed(&self, key: &str) {
        if self.config.refreshes_all {
            self.refreshed.lock().insert(xxh3_128(key.as_bytes()));
        }
    }
}
