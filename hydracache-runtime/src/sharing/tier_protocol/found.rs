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
use crate::engine::{Engine, EntrySpec, Life};
use crate::entry::Entry;
use crate::key::Definition;
use crate::key::tag::{MAX_TAGS, counted, is_internal};
use crate::lease::{CopyUse, Marker, SeenMarkers};
use crate::sharing::tier_storage::{History, Record, TierRead, Token, Value};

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
    /// Limits the entry of the copy in memory.
    pub(crate) fn limit(self, spec: &mut EntrySpec) {
        (spec.life, spec.copy_use, spec.markers) =
            (Some(self.life), self.copy_use, Some(SeenMarkers::new(&self.markers)));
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
                read_at,
                is_manually_expired: false,
            });
        };
        let loaded_at = read_at.minus(history.kept_for.saturating_sub(nanos(remaining)));
        let fresh_until = loaded_at.plus(history.fresh_for.min(history.kept_for));
        (read_at < fresh_until.plus(self.stale_window)).then_some(Life {
            loaded_at,
            fresh_until,
            read_at,
            is_manually_expired: history.replaced_body == super::expire::EXPIRED,
        })
    }

    /// If another body of the reader's function has made the value: the id of that body, and whether its
    /// record has replaced one of this body.
    pub(super) fn other_body(self, history: &History) -> Option<(u64, bool)> {
        let own = Definition::all_of(self.namespace).next()?;
        let other = history
            .definitions
            .first()
            .filter(|first| first.function == own.function && !first.is_current())?;
        Some((other.id, history.replaced_body == own.id))
    }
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

    pub(super) fn is_renewed_by(self, found: &FoundInTier) -> bool {
        self.record != Some(found.record)
            && self.loaded_at <= found.life.loaded_at
            && self.fresh_until < found.life.fresh_until
    }
}

impl SecondTier {
    /// Reads the record with this fingerprint, without waiting for a load.
    pub(super) async fn read_valid(
        &self,
        engine: &Engine,
        fingerprint: u64,
        reader: Reader<'_>,
        markers: &[String],
    ) -> Option<FoundInTier> {
        let (name, read_at) =
            (self.name_of_value(fingerprint, engine.codec().id(), reader.key)?, engine.now());
        let read = self.read(Some(&name), markers).await.ok()?;
        match Record::read(&read.value.as_ref()?.0) {
            Some(Record::Value(value)) => return self.valid(value, reader, (&read, read_at), markers).await,
            Some(Record::Claim(_)) => {}
            None => self.record_unreadable(),
        }
        None
    }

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
        let stored = |name: &String| in_record.get(name).copied();
        let is_portable =
            |name: &String| declared.iter().any(|key| self.names.portable(key).as_ref() == Some(name));
        let mut copy_use = CopyUse::under(read.lease.clone());
        // As they were just read. Those of the record are equal, but may not tell their time.
        let mut seen: Vec<_> =
            declared.iter().filter_map(|name| Some((name.clone(), current(name)?))).collect();
        if !planted(PlantedBug::NoMarkerCheck) {
            // Also if the value has no such marker: it was stored by a version of the program with other
            // tags.
            let holds = |name: &String| match stored(name) {
                Some(marker) => current(name) == Some(marker),
                // Before 0.1.14, the tags of queries and keys with type arguments had no second form.
                None => {
                    (self.names.tag_of(name).is_some_and(is_internal) || is_portable(name))
                        && !current(name).is_some_and(|it| it.is_change())
                }
            };
            if !declared.iter().all(holds) {
                return None;
            }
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
        // The entry's own tags come first. Those that do not fit remain dependencies.
        let tags = || markers.iter().filter_map(|(name, _)| self.names.tag_of(name));
        let most = if counted(tags()) > MAX_TAGS { MAX_TAGS } else { usize::MAX };
        let tags = tags().take(most).map(str::to_owned).collect();
        let inner = markers
            .iter()
            .filter(|(name, _)| !positions.contains_key(name))
            .flat_map(|(name, _)| self.names_of(name))
            .collect();
        Some(FoundInTier { payload, life, copy_use, tags, inner, record, markers: seen })
    }
}
