//! A value that stays in memory needs no markers, if the tier reports all changes.
//!
//! Its copy has [unread](Marker::unread) markers, which only tell when its load began. If a stored value is
//! made of it later, they are read then. They count as those before the load if
//!
//! 1. no report has ended the copy, under a lease that has not been replaced since the load, and
//! 2. none was changed after the load began. This covers a change whose report is still to be written.

use std::collections::{BTreeSet, HashMap};

use super::SecondTier;
use super::look::TierLookup;
use crate::dependency::Dependencies;
use crate::engine::RemoteWrite;
use crate::lease::{CopyUse, Marker, Near, SeenMarkers};

impl SecondTier {
    /// Lets a load begin without a call of the tier. `None` if it needs its markers now.
    pub(super) fn without_markers(&self, lookup: TierLookup<'_>) -> Option<RemoteWrite> {
        if lookup.fingerprint.is_some() || lookup.needs_markers || lookup.overwrites {
            return None;
        }
        let lease = self.config.tier.lease_of_all_changes()?;
        let names = self.names.of_entry(lookup.key, lookup.tags.iter().copied());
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
        let markers = self.create(&names).await.ok()?.markers;
        // A lease proves the reports before its own read, so it must be a later one.
        let lease = self.call(self.config.tier.read(None, &[])).await.ok()?.lease?.end();
        let is_unreported = copies.iter().all(|near| near.lease().as_ref() == Some(&lease)) && all.hold();
        let is_older = |(marker, load): (&Option<Marker>, u64)| {
            marker.is_some_and(|it| !it.is_change() || it.made() < load)
        };
        (is_unreported && markers.iter().zip(loads).all(is_older))
            .then(|| SeenMarkers::of_read(&names, &markers))
    }

    /// The names that these copies have, each with the time at which the first of their loads began.
    fn first_loads(&self, names: &BTreeSet<String>, copies: &[&Near]) -> impl Iterator<Item = (String, u64)> {
        let mut first: HashMap<u64, u64> = HashMap::new();
        for (name, unread) in copies.iter().filter_map(|near| near.markers.get()).flat_map(SeenMarkers::all) {
            let began = first.entry(*name).or_insert(u64::MAX);
            *began = unread.made().min(*began);
        }
        names.iter().filter_map(move |name| {
            let aliases = [Some(name.as_str()), self.names.tag_of(name)];
            let began =
                aliases.into_iter().flatten().filter_map(|name| first.get(&SeenMarkers::hash(name))).min()?;
            Some((name.clone(), *began))
        })
    }
}
