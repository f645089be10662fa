//! Reads: a valid value of the tier, or the claim to load the key for all processes.

use std::time::Duration;

use bytes::Bytes;
use foldhash::HashMap;

use super::SecondTier;
use super::claims::{CLAIM_ATTEMPTS, HeldClaim, Wait, is_alive};
use super::store::Target;
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::Arc;
use crate::base::time::clock::Tick;
use crate::engine::{Engine, EntrySettings, EntrySpec, RemoteWrite};
use crate::entry::Entry;
use crate::key::is_private;
use crate::key::tag::MAX_TAGS;
use crate::lease::{CopyUse, Marker, SeenMarkers};
use crate::nested::Name;
use crate::sharing::tier::{Claim, Counts, Record, TierRead, Token, Value};

/// What to look for.
#[derive(Clone, Copy)]
pub(crate) struct TierLookup<'a> {
    pub(crate) key: &'a str,
    /// Identifies the type of the value and the version of its function. `None` for values that are kept in
    /// memory only: the tier then only reports invalidations.
    pub(crate) fingerprint: Option<u64>,
    pub(crate) tags: &'a [&'a str],
    /// The value can add tags.
    pub(crate) may_add_tags: bool,
    /// The caller wants a new value, whatever the tier has.
    pub(crate) reloads: bool,
    /// The caller refreshes a copy in the background, and wants a newer value.
    pub(crate) refreshes: Option<Refreshed>,
    /// How long the caller may wait for the loads of other processes.
    pub(crate) wait_limit: &'a (dyn Fn() -> Duration + Sync),
}

/// The copy that a background refresh replaces.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Refreshed {
    record: Option<u64>,
    remaining: Duration,
}

impl Refreshed {
    pub(crate) fn new(entry: &Entry, now: Tick) -> Self {
        let record = entry.near().and_then(|near| near.record.get().copied());
        Self { record, remaining: entry.fresh_until().since(now) }
    }

    fn is_renewed_by(self, found: &FoundInTier) -> bool {
        self.record != Some(found.record) && self.remaining < found.remaining
    }
}

/// What the name of a value holds for a caller.
enum Present {
    Value(FoundInTier),
    /// The valid value that the caller wants to refresh.
    SameValue,
    /// The claim of a living process.
    Claim,
    NothingOfUse,
}

/// Decodes the envelope of a value, and returns whether that has worked.
type Decodes<'a> = &'a mut (dyn FnMut(&[u8]) -> bool + Send);

/// The result of a look-up.
pub(crate) enum TierAnswer {
    Found(FoundInTier),
    /// The caller must load the value.
    Load(RemoteWrite),
}

/// A valid value.
#[derive(Debug)]
pub(crate) struct FoundInTier {
    /// The value in its envelope.
    pub(crate) payload: Bytes,
    pub(crate) remaining: Duration,
    pub(crate) copy_use: CopyUse,
    pub(crate) tags: Vec<String>,
    /// What the record depends on, besides what the caller has declared.
    pub(crate) inner: Vec<Name>,
    /// Identifies the record.
    pub(crate) record: u64,
    markers: SeenMarkers,
}

impl FoundInTier {
    /// Limits the entry of the copy in memory: it does not live longer than the value in the tier.
    pub(crate) fn limit(self, spec: &mut EntrySpec) {
        let ttl = spec.settings.ttl.map_or(self.remaining, |ttl| ttl.min(self.remaining));
        // Values of the tier were given their jitter when they were loaded.
        spec.settings = EntrySettings { ttl: Some(ttl), jitter: 0, ..spec.settings };
        (spec.copy_use, spec.markers) = (self.copy_use, Some(self.markers));
    }
}

impl SecondTier {
    /// Looks for a valid value. If there is none, claims the load, or waits for the process that has claimed
    /// it. A value that cannot be decoded is replaced by the load.
    pub(crate) async fn look(
        self: &Arc<Self>,
        engine: &Engine,
        lookup: TierLookup<'_>,
        decodes: Decodes<'_>,
    ) -> TierAnswer {
        let write = self.try_look(engine, lookup, decodes).await;
        write.unwrap_or_else(|| TierAnswer::Load(RemoteWrite::default()))
    }

    /// `None` if the tier cannot be used.
    async fn try_look(
        self: &Arc<Self>,
        engine: &Engine,
        lookup: TierLookup<'_>,
        decodes: Decodes<'_>,
    ) -> Option<TierAnswer> {
        if !self.is_up_to_date(engine).await {
            return None;
        }
        let codec = engine.codec().id();
        let fingerprint = lookup.fingerprint.filter(|_| !is_private(lookup.key));
        let name = fingerprint.map(|fingerprint| self.names.value(fingerprint, codec, lookup.key));
        let markers = self.names.of_entry(lookup.key, lookup.tags.iter().copied());
        let (mut wait, mut claims) = (Wait::new(lookup.wait_limit), Vec::new());
        let (mut attempts, mut has_turn) = (0, false);
        loop {
            let waited = wait.so_far(self);
            let mut read = self.call(self.config.tier.read(name.as_deref(), &markers)).await.ok()?;
            let replaces = Token::of_present(read.value.as_ref());
            // Without a claim of its own, the first load that returns replaces what is there.
            let needs_claim = match self.examine(&mut read, &markers, lookup).await {
                Present::Value(mut found) if decodes(&found.payload) => {
                    Counts::increment(&self.counts.hits);
                    // The life of the copy counts from before the wait.
                    found.remaining = found.remaining.saturating_add(waited);
                    return Some(TierAnswer::Found(found));
                }
                Present::Value(_) => {
                    self.record_unreadable();
                    true
                }
                Present::SameValue if !has_turn => {
                    claims.extend(self.claim_beside(name.as_ref()?, &mut wait).await);
                    has_turn = true;
                    continue;
                }
                Present::Claim if self.pause_for(&replaces, &mut wait).await => continue,
                Present::SameValue | Present::Claim => false,
                Present::NothingOfUse => !lookup.reloads,
            };
            attempts += 1;
            let claim_at = name.as_deref().filter(|_| needs_claim && attempts <= CLAIM_ATTEMPTS);
            let read = self.complete(read, &markers, lookup).await?;
            if let Some(name) = claim_at.filter(|_| !read.markers.contains(&None)) {
                let claim = Claim::new(&read.markers[..markers.len()]);
                let Some(held) = self.claim(name, &replaces, claim).await.ok()? else { continue };
                claims.push(held);
            }
            let replaces =
                claims.last().filter(|_| claim_at.is_some()).and_then(HeldClaim::token).unwrap_or(&replaces);
            Counts::increment(&self.counts.misses);
            let place = (name, replaces.clone(), claims);
            return Some(TierAnswer::Load(self.begin_load(place, &markers, read, lookup)));
        }
    }

    async fn examine(&self, read: &mut TierRead, markers: &[String], lookup: TierLookup<'_>) -> Present {
        let Some((stored, remaining)) = read.value.take() else { return Present::NothingOfUse };
        match Record::read(&stored) {
            None => self.record_unreadable(),
            Some(_) if lookup.reloads => {}
            Some(Record::Value(value)) => {
                if let Some(found) = self.check(value, (&stored, remaining), markers, read).await {
                    let is_new = lookup.refreshes.is_none_or(|own| own.is_renewed_by(&found));
                    return if is_new { Present::Value(found) } else { Present::SameValue };
                }
            }
            // A load that began before the latest invalidation is of no use to this caller.
            Some(Record::Claim(claim)) if claim == Claim::new(&read.markers) && is_alive(remaining) => {
                return Present::Claim;
            }
            Some(Record::Claim(_)) => {}
        }
        Present::NothingOfUse
    }

    /// As [`Wait::pause`], and counts the wait.
    async fn pause_for(&self, claim: &Token, wait: &mut Wait<'_>) -> bool {
        let is_first = wait.so_far(self).is_zero();
        let has_paused = wait.pause(self, claim).await;
        if is_first && has_paused {
            Counts::increment(&self.counts.waits);
        }
        has_paused
    }

    /// The markers before a load, with missing ones created. The epochs follow, if the value may add tags.
    async fn complete(&self, read: TierRead, markers: &[String], lookup: TierLookup<'_>) -> Option<TierRead> {
        if !lookup.may_add_tags && !read.markers.contains(&None) {
            return Some(read);
        }
        let mut names = markers.to_vec();
        if lookup.may_add_tags {
            names.extend(self.names.epochs());
        }
        self.create(&names).await.ok()
    }

    fn begin_load(
        self: &Arc<Self>,
        (name, replaces, claims): (Option<String>, Token, Vec<HeldClaim>),
        markers: &[String],
        read: TierRead,
        lookup: TierLookup<'_>,
    ) -> RemoteWrite {
        // A value that stays in memory needs the tier only for the markers of the tags that it adds.
        if name.is_none() && !lookup.may_add_tags {
            let seen = Some(SeenMarkers::of_read(markers, &read.markers));
            return RemoteWrite { copy_use: CopyUse::under(read.lease), seen, ..RemoteWrite::default() };
        }
        let Some(before) = read.markers.iter().copied().collect::<Option<Vec<Marker>>>() else {
            // A marker was evicted at this moment. The value can be loaded, but is not even used from memory.
            return RemoteWrite { copy_use: CopyUse::NotYet, ..RemoteWrite::default() };
        };
        let (before, epochs) = before.split_at(markers.len());
        let markers = markers.iter().cloned().zip(before.iter().copied()).collect();
        let target = Target {
            tier: Arc::clone(self),
            name,
            markers,
            epochs: epochs.to_vec(),
            replaces,
            claims,
            lag: None,
        };
        let seen = Some(SeenMarkers::new(&target.markers));
        RemoteWrite {
            target: Some(Box::new(target)),
            copy_use: CopyUse::under(read.lease),
            seen,
            began_late: false,
        }
    }

    /// Checks the markers of a value. `declared` are those that the caller knows, and `read` has their
    /// current state. `None` if the value is not valid.
    async fn check(
        &self,
        value: Value,
        (stored, remaining): (&Bytes, Duration),
        declared: &[String],
        read: &TierRead,
    ) -> Option<FoundInTier> {
        let (Value { markers, payload, has_many_tags }, record) = (value, Token::of(stored).id());
        let positions: HashMap<&String, usize> = declared.iter().zip(0..).collect();
        let in_record: HashMap<&String, Marker> =
            markers.iter().map(|(name, marker)| (name, *marker)).collect();
        let current = |name: &String| read.markers.get(*positions.get(name)?).copied().flatten();
        let stored = |name: &String| in_record.get(name).copied();
        let mut copy_use = CopyUse::under(read.lease.clone());
        // As they were just read. Those of the record are equal, but may not tell their time.
        let mut seen: Vec<_> =
            declared.iter().filter_map(|name| Some((name.clone(), current(name)?))).collect();
        if !planted(PlantedBug::NoMarkerCheck) {
            // Also if the value has no such marker: it was stored by a version of the program with other
            // tags.
            if !declared.iter().all(|name| stored(name).is_some_and(|marker| current(name) == Some(marker))) {
                return None;
            }
            let (names, expected): (Vec<_>, Vec<_>) =
                markers.iter().filter(|(name, _)| !positions.contains_key(name)).cloned().unzip();
            if !names.is_empty() {
                let added = self.call(self.config.tier.read(None, &names)).await.ok()?;
                let same = added.markers.iter().copied().eq(expected.into_iter().map(Some));
                if !same {
                    return None;
                }
                copy_use = copy_use.and(added.lease.as_ref());
                seen.extend(names.into_iter().zip(added.markers.into_iter().flatten()));
            }
        }
        // The entry's own tags come first. Those that do not fit remain dependencies.
        let tags = markers.iter().filter_map(|(name, _)| self.names.tag_of(name)).map(str::to_owned);
        let tags = tags.take(if has_many_tags { MAX_TAGS } else { usize::MAX }).collect();
        let inner = markers
            .iter()
            .filter(|(name, _)| !positions.contains_key(name))
            .filter_map(|(name, _)| self.name_of(name))
            .collect();
        Some(FoundInTier {
            payload,
            remaining,
            copy_use,
            tags,
            inner,
            record,
            markers: SeenMarkers::new(&seen),
        })
    }

    /// The valid value of a key, for a caller that will not load it.
    pub(crate) async fn find(&self, engine: &Engine, key: &str, fingerprint: u64) -> Option<FoundInTier> {
        if !self.is_up_to_date(engine).await {
            return None;
        }
        let name = self.names.value(fingerprint, engine.codec().id(), key);
        let markers = self.names.of_entry(key, std::iter::empty());
        let mut read = self.call(self.config.tier.read(Some(&name), &markers)).await.ok()?;
        let found = match read.value.take() {
            Some((stored, remaining)) => match Record::read(&stored) {
                Some(Record::Value(value)) => self.check(value, (&stored, remaining), &markers, &read).await,
                Some(Record::Claim(_)) => None,
                None => {
                    Counts::increment(&self.counts.unreadable);
                    None
                }
            },
            None => None,
        };
        Counts::increment(if found.is_some() { &self.counts.hits } else { &self.counts.misses });
        found
    }

    pub(crate) fn record_unreadable(&self) {
        Counts::increment(&self.counts.unreadable);
    }
}
