//! A value that stays in memory needs no markers, if the tier reports all changes.
//!
//! The copy of such a value has [unread](crate::lease::Marker::unread) markers, which only tell when its load
//! began. If a stored value is made of it later, the markers are read then. They count as those before the
//! load if
//!
//! 1. no report has ended the copy, under a lease that has not been replaced since the load, and
//! 2. none was changed after the load began. This covers a change whose report is still to be written.

use std::collections::{BTreeSet, HashMap};

use super::SecondTier;
use super::look::TierLookup;
use crate::dependency::Dependencies;
use crate::engine::RemoteWrite;
use crate::lease::{CopyUse, Near, SeenMarkers};

impl SecondTier {
    /// Lets a load begin without a call of the tier. `None` if it needs its markers now.
    pub(super) fn without_markers(&self, lookup: TierLookup<'_>) -> Option<RemoteWrite> {
        if lookup.fingerprint.is_some() || lookup.needs_markers || lookup.overwrites {
            return None;
        }
        let lease = self.client.config.tier.lease_of_all_changes()?;
        let names = self.client.names.of_entry(lookup.key, lookup.tags.iter().copied());
        let seen = Some(SeenMarkers::unread(&names));
        Some(RemoteWrite { copy_use: CopyUse::Leased(lease), seen, ..RemoteWrite::default() })
    }

    /// The markers of the copies in `all` that have not read theirs. `names` are those of all copies. `None`
    /// if one of them may be outdated.
    pub(super) async fn read_late(
        &self,
        names: &BTreeSet<String>,
        all: &Dependencies,
    ) -> Option<SeenMarkers> {
        let copies: Vec<&Near> = all
            .exact_copies()
            .map(|near| &**near)
            .filter(|near| near.markers.get().is_some_and(SeenMarkers::is_unread))
            .collect();
        if copies.is_empty() {
            return Some(SeenMarkers::default());
        }
        let (names, loads): (Vec<_>, Vec<_>) = self.first_loads(names, &copies).unzip();
        let markers = self.client.create(&names).await.ok()?.markers;
        // A read that returns a lease proves only that the changes before that read were reported. So the
        // lease comes from a second read, after the one of the markers.
        let later_read = self.client.call(self.client.config.tier.read(None, &[])).await.ok()?;
        let lease = later_read.lease?.end();
        // This is condition 1 at the top of this file.
        let is_unreported = copies.iter().all(|near| near.lease().as_ref() == Some(&lease)) && all.hold();
        if !is_unreported {
            return None;
        }
        // This is condition 2.
        for (marker, load_began) in markers.iter().zip(loads) {
            let marker = marker.as_ref()?;
            if marker.is_change() && marker.made() >= load_began {
                return None;
            }
        }
        Some(SeenMarkers::of_read(&names, &markers))
    }

    /// The names that these copies have, each with the time at which the first of their loads began.
    fn first_loads(&self, names: &BTreeSet<String>, copies: &[&Near]) -> impl Iterator<Item = (String, u64)> {
        let mut first: HashMap<u64, u64> = HashMap::new();
        for (name, unread) in copies.iter().filter_map(|near| near.markers.get()).flat_map(SeenMarkers::all) {
            let began = first.entry(*name).or_insert(u64::MAX);
            *began = unread.made().min(*began);
        }
        names.iter().filter_map(move |name| {
            // A copy knows the tags of its value without the prefix of a marker, see `add_unread`.
            let aliases = [Some(name.as_str()), self.client.names.tag_of(name)];
            let began =
                aliases.into_iter().flatten().filter_map(|name| first.get(&SeenMarkers::hash(name))).min()?;
            Some((name.clone(), *began))
        })
    }
}
