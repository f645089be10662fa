//! A value in the tier, as one reader sees it: whether it is valid, and how old it is.
//!
//! Whether the value is fresh is not decided here, but by the load policy of the call, as for an entry in
//! memory.

use std::time::Duration;

use bytes::Bytes;
use foldhash::HashMap;

use super::SecondTier;
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::time::clock::{Tick, nanos};
use crate::dependency::Name;
use crate::engine::{EntrySpec, Life};
use crate::entry::Entry;
use crate::entry::encoding::note;
use crate::key::Definition;
use crate::key::tag::{MAX_TAGS, Reserved, counted};
use crate::lease::{CopyUse, Marker, SeenMarkers};
use crate::sharing::deadline;
use crate::sharing::tier_storage::{History, TierRead, Token, Value};

/// A valid value.
#[derive(Debug)]
pub(crate) struct FoundInTier {
    /// The value in its envelope.
    pub(crate) payload: Bytes,
    pub(crate) life: Life,
    pub(crate) copy_use: CopyUse,
    pub(crate) tags: Vec<String>,
    /// What the record depends on, besides what the caller has declared.
    pub(crate) inner: Vec<Name>,
    /// Identifies the record.
    pub(crate) record: u64,
    pub(super) markers: Vec<(String, Marker)>,
}

impl FoundInTier {
    /// Gives the copy in memory the life, the lease and the markers of this value.
    pub(crate) fn limit(self, spec: &mut EntrySpec) {
        spec.life = Some(Box::new(self.life));
        spec.copy_use = self.copy_use;
        spec.markers = Some(SeenMarkers::new(&self.markers));
    }
}

/// Who asks for a value.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Reader<'a> {
    pub(crate) key: &'a str,
    /// The escaped namespace of its entries; empty without one.
    pub(crate) namespace: &'a str,
    /// How long after its expiry a value may still be of use, in nanoseconds.
    pub(crate) stale_window: u64,
}

impl Reader<'_> {
    /// The life of a value that the tier still keeps for `remaining`, as of `read_at`. `None` if the value is
    /// too old.
    fn life_of(self, value: &Value, remaining: Duration, read_at: Tick) -> Option<Life> {
        let Some(history) = &value.history else {
            // An earlier release keeps a value only while it is fresh.
            return Some(Life {
                loaded_at: read_at,
                fresh_until: read_at.plus(nanos(remaining)),
                deadline: Tick::NEVER,
                read_at,
                is_manually_expired: false,
            });
        };
        // The age follows from the time that the tier has left, so the clocks of processes need not agree.
        let age = history.kept_for.saturating_sub(nanos(remaining));
        let loaded_at = read_at.minus(age);
        let fresh_until = loaded_at.plus(history.fresh_for.min(history.kept_for));
        if read_at >= fresh_until.plus(self.stale_window) {
            return None;
        }
        let is_manually_expired = history.replaced_body == super::expire::EXPIRED;
        let until_deadline = note::of(&value.payload).and_then(deadline::read);
        let deadline = until_deadline.map_or(Tick::NEVER, |span| loaded_at.plus(nanos(span)));
        Some(Life { loaded_at, fresh_until, deadline, read_at, is_manually_expired })
    }

    /// The body that has made the value, if that is another body of the reader's own function.
    pub(super) fn other_body(self, history: &History) -> Option<OtherBody> {
        let own = Definition::all_of(self.namespace).next()?;
        // The definitions after the first are those of inner functions.
        let maker = history.definitions.first()?;
        if maker.function != own.function || maker.is_current() {
            return None;
        }
        Some(OtherBody { id: maker.id, has_replaced_own: history.replaced_body == own.id })
    }
}

/// A body of a function that differs from the one in this process, as during a deploy.
pub(super) struct OtherBody {
    pub(super) id: u64,
    /// Its record has replaced one that the body in this process had made, so both bodies are running.
    pub(super) has_replaced_own: bool,
}

/// A copy in memory that is due for its refresh, or has expired.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Outdated {
    record: Option<u64>,
    loaded_at: Tick,
    fresh_until: Tick,
}

impl Outdated {
    pub(crate) fn new(entry: &Entry) -> Self {
        let record = entry.near().and_then(|near| near.record.get().copied());
        Self { record, loaded_at: entry.created, fresh_until: entry.fresh_until() }
    }

    /// Whether `found` is a newer value that stays fresh for longer.
    ///
    /// The times of a record are computed anew at each read, so the very record of this copy could look
    /// newer. Its id rules that out.
    pub(super) fn is_renewed_by(self, found: &FoundInTier) -> bool {
        self.record != Some(found.record)
            && self.loaded_at <= found.life.loaded_at
            && self.fresh_until < found.life.fresh_until
    }
}

impl SecondTier {
    /// The value that `read` has found, unless it is too old, invalidated, or made by other code.
    pub(super) async fn valid(
        &self,
        value: Value,
        reader: Reader<'_>,
        (read, read_at): (&TierRead, Tick),
        markers: &[String],
    ) -> Option<FoundInTier> {
        let (stored, remaining) = read.value.as_ref()?;
        let life = reader.life_of(&value, *remaining, read_at)?;
        if !self.is_own(&value, reader.key, reader.namespace) {
            return None;
        }
        self.check(value, (stored, life), markers, read).await
    }

    /// Checks the markers of a value. `declared` are those that the caller knows, and `read` has their
    /// current state. `None` if the value is not valid.
    async fn check(
        &self,
        Value { markers, payload, .. }: Value,
        (stored, life): (&Bytes, Life),
        declared: &[String],
        read: &TierRead,
    ) -> Option<FoundInTier> {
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
                    None => self.names.is_start(name) || self.may_lack(name, current(name), declared),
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
                let added = self.read(None, &names).await.ok()?;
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
            .flat_map(|(name, _)| self.names_of(name))
            .collect();
        Some(FoundInTier { payload, life, copy_use, tags, inner, record, markers: seen })
    }

    /// The markers of the starts of the `seen` tags that the record lacks, as one of 0.1.34 does.
    fn lacking_starts(&self, seen: &[(String, Marker)], in_record: &HashMap<&String, Marker>) -> Vec<String> {
        let mut starts = self.names.starts_of(seen.iter().filter_map(|(name, _)| self.names.tag_of(name)));
        starts.retain(|name| !in_record.contains_key(name));
        starts
    }

    /// `None` if one of them was invalidated, which may have been after the load of the record.
    async fn read_lacking_starts(&self, lacking: &[String]) -> Option<TierRead> {
        // A write changes these in the opposite order.
        let read = self.create(&[lacking, &[self.names.any_start()]].concat()).await.ok()?;
        let is_changed = |marker: &Option<Marker>| marker.is_none_or(|marker| marker.is_change());
        let (any, starts) = read.markers.split_last()?;
        // A server may have evicted `any`, and made it anew. There, each start has a marker of its own.
        let keeps_markers = self.config.tier.max_ttl().is_none();
        let had_no_write = keeps_markers && !is_changed(any);
        if had_no_write || !starts.iter().any(is_changed) { Some(read) } else { None }
    }

    /// Whether a record is valid although it lacks the declared marker `name`, whose state is `current`.
    ///
    /// Usually it is not: a version of the program with other tags has stored it. But earlier releases have
    /// added fewer forms to the tags of queries, and to keys with type arguments. A record may lack the
    /// marker of such a form as long as no invalidation has changed that marker.
    fn may_lack(&self, name: &String, current: Option<Marker>, declared: &[String]) -> bool {
        let is_added = |tag: &str| Reserved::is_internal(tag) || Reserved::of(tag) == Some(Reserved::List);
        let is_second_form = self.names.tag_of(name).is_some_and(is_added)
            || declared.iter().any(|key| self.names.portable(key).as_ref() == Some(name));
        is_second_form && !current.is_some_and(|marker| marker.is_change())
    }

    /// The tags among the markers of a record, as many as an entry may have. The value's own tags come first
    /// in a record. Those that do not fit remain dependencies.
    fn tags_of_copy(&self, markers: &[(String, Marker)]) -> Vec<String> {
        let tags = || {
            let all = markers.iter().filter_map(|(name, _)| self.names.tag_of(name));
            all.filter(|tag| !Reserved::Start.matches(tag))
        };
        let most = if counted(tags()) > MAX_TAGS { MAX_TAGS } else { usize::MAX };
        tags().take(most).map(str::to_owned).collect()
    }
}
