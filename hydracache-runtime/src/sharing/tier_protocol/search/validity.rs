//! Whether the markers of a record are the current ones.

use bytes::Bytes;
use foldhash::HashMap;

use super::Search;
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::time::clock::Tick;
use crate::engine::Life;
use crate::key::tag::{MAX_TAGS, Reserved, counted};
use crate::lease::{CopyUse, Marker};
use crate::sharing::tier_protocol::found::FoundInTier;
use crate::sharing::tier_storage::{TierRead, Token, Value};

impl Search<'_> {
    /// The value that `read` has found, unless it is too old, invalidated, or made by other code.
    pub(in crate::sharing::tier_protocol) async fn valid(
        &self,
        value: Value,
        read: &TierRead,
        read_at: Tick,
    ) -> Option<FoundInTier> {
        let (stored, remaining) = read.value.as_ref()?;
        let life = self.reader.life_of(&value, *remaining, read_at)?;
        if !self.tier.is_own(&value, self.reader.key, self.reader.namespace) {
            return None;
        }
        self.check(value, stored, life, read).await
    }

    /// Checks the markers of a value. `read` has the current state of those that the reader has declared.
    /// `None` if the value is not valid.
    async fn check(
        &self,
        Value { markers, payload, .. }: Value,
        stored: &Bytes,
        life: Life,
        read: &TierRead,
    ) -> Option<FoundInTier> {
        let declared = self.declared;
        let record = Token::of(stored).id();
        let positions: HashMap<&String, usize> = declared.iter().zip(0..).collect();
        let in_record: HashMap<&String, Marker> =
            markers.iter().map(|(name, marker)| (name, *marker)).collect();
        let current = |name: &String| read.markers.get(*positions.get(name)?).copied().flatten();
        let mut copy_use = CopyUse::under(read.lease.clone());
        // The copy keeps the markers as they were just read. Those of the record are equal, but may not tell
        // their time.
        let mut seen: Vec<_> =
            declared.iter().filter_map(|name| Some((name.clone(), current(name)?))).collect();
        if !planted(PlantedBug::NoMarkerCheck) {
            for name in declared {
                let holds = match in_record.get(name) {
                    Some(marker) => current(name) == Some(*marker),
                    None => self.tier.client.names.is_start(name) || self.may_lack(name, current(name)),
                };
                if !holds {
                    return None;
                }
            }
            // The record may have more markers: those of tags from its value, and those of inner values. The
            // caller could not know them, so they take a second read.
            let (names, expected): (Vec<_>, Vec<_>) =
                markers.iter().filter(|(name, _)| !positions.contains_key(name)).cloned().unzip();
            if !names.is_empty() {
                let added = self.tier.client.read(None, &names).await.ok()?;
                let same = added.markers.iter().copied().eq(expected.into_iter().map(Some));
                if !same {
                    return None;
                }
                copy_use = copy_use.and(added.lease.as_ref());
                seen.extend(names.into_iter().zip(added.markers.into_iter().flatten()));
            }
        }
        let lacking = self.lacking_starts(&seen, &in_record);
        if !lacking.is_empty() {
            let read = self.read_lacking_starts(&lacking).await?;
            copy_use = copy_use.and(read.lease.as_ref());
            seen.retain(|(name, _)| !lacking.contains(name));
            for (name, marker) in lacking.into_iter().zip(read.markers) {
                seen.push((name, marker?));
            }
        }
        let tags = self.tags_of_copy(&markers);
        let inner = markers
            .iter()
            .filter(|(name, _)| !positions.contains_key(name))
            .flat_map(|(name, _)| self.tier.names_of(name))
            .collect();
        Some(FoundInTier { payload, life, copy_use, tags, inner, record, markers: seen })
    }

    /// The markers of the starts of the `seen` tags that the record lacks, as one of 0.1.34 does.
    fn lacking_starts(&self, seen: &[(String, Marker)], in_record: &HashMap<&String, Marker>) -> Vec<String> {
        let mut starts = self
            .tier
            .client
            .names
            .starts_of(seen.iter().filter_map(|(name, _)| self.tier.client.names.tag_of(name)));
        starts.retain(|name| !in_record.contains_key(name));
        starts
    }

    /// `None` if one of them was invalidated, which may have been after the load of the record.
    async fn read_lacking_starts(&self, lacking: &[String]) -> Option<TierRead> {
        // A write changes these in the opposite order.
        let read =
            self.tier.client.create(&[lacking, &[self.tier.client.names.any_start()]].concat()).await.ok()?;
        let is_changed = |marker: &Option<Marker>| marker.is_none_or(|marker| marker.is_change());
        let (any, starts) = read.markers.split_last()?;
        // A server may have evicted `any`, and made it anew. There, each start has a marker of its own.
        let keeps_markers = self.tier.client.config.tier.max_ttl().is_none();
        let had_no_write = keeps_markers && !is_changed(any);
        if had_no_write || !starts.iter().any(is_changed) { Some(read) } else { None }
    }

    /// Whether a record is valid although it lacks the declared marker `name`, whose state is `current`.
    ///
    /// Usually it is not: a version of the program with other tags has stored it. But earlier releases have
    /// added fewer forms to the tags of queries, and to keys with type arguments. A record may lack the
    /// marker of such a form as long as no invalidation has changed that marker.
    fn may_lack(&self, name: &String, current: Option<Marker>) -> bool {
        let is_added = |tag: &str| Reserved::is_internal(tag) || Reserved::of(tag) == Some(Reserved::List);
        let is_second_form = self.tier.client.names.tag_of(name).is_some_and(is_added)
            || self.declared.iter().any(|key| self.tier.client.names.portable(key).as_ref() == Some(name));
        is_second_form && !current.is_some_and(|marker| marker.is_change())
    }

    /// The tags among the markers of a record, as many as an entry may have. The value's own tags come first
    /// in a record. Those that do not fit remain dependencies.
    fn tags_of_copy(&self, markers: &[(String, Marker)]) -> Vec<String> {
        let tags = || {
            let all = markers.iter().filter_map(|(name, _)| self.tier.client.names.tag_of(name));
            all.filter(|tag| !Reserved::Start.matches(tag))
        };
        let most = if counted(tags()) > MAX_TAGS { MAX_TAGS } else { usize::MAX };
        tags().take(most).map(str::to_owned).collect()
    }
}
