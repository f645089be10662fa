//! Reads: a valid value of the tier, or the claim to load the key for all processes.

use std::collections::HashMap;
use std::time::Duration;

use bytes::Bytes;

use super::store::{Target, TierWrite};
use super::{CLAIM_TTL, MARKER_TTL, SecondTier};
use crate::engine::{Engine, EntrySettings, EntrySpec};
use crate::fault_injection::{PlantedBug, planted};
use crate::key::is_private;
use crate::nested::Name;
use crate::sync::{Arc, Ordering};
use crate::tag::MAX_TAGS;
use crate::tier::{Claim, CopyUse, Counts, Marker, Record, SeenMarkers, TierRead, Token, Value};
use crate::time::sleep::{first_of, system_sleep};

/// How long a call waits for the load of another process. Then it loads itself.
const LONGEST_WAIT: Duration = Duration::from_secs(1);

/// How often a call tries to claim a load. Usually the second attempt finds the claim of the process that was
/// faster. But the name of the value can also hold something that the tier never replaces.
const CLAIM_ATTEMPTS: u32 = 4;

const FIRST_PAUSE: Duration = Duration::from_millis(1);
const LONGEST_PAUSE: Duration = Duration::from_millis(20);

/// What to look for.
#[derive(Debug, Clone, Copy)]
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
    /// The caller may wait for the load of another process.
    pub(crate) waits: bool,
}

/// Decodes the envelope of a value, and returns whether that has worked.
type Decodes<'a> = &'a mut (dyn FnMut(&[u8]) -> bool + Send);

/// The result of a look-up.
#[derive(Debug)]
pub(crate) enum TierAnswer {
    Found(FoundInTier),
    /// The caller must load the value.
    Load(TierWrite),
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
    /// Whether the tier has accepted all invalidations of this process. Waits for those that are on their
    /// way.
    async fn is_up_to_date(&self, engine: &Engine) -> bool {
        if planted(PlantedBug::TierReadBeforeInvalidation) {
            return true;
        }
        // In this order: an invalidation enters the queue before it leaves this count.
        let up_to_date = self.unqueued.load(Ordering::Acquire) == 0
            && match engine.link.get().and_then(|link| link.last_ticket()) {
                None => true,
                Some(ticket) => {
                    first_of(ticket, system_sleep(self.config.timeout)).await.is_some_and(|sent| sent.is_ok())
                }
            };
        if !up_to_date {
            Counts::increment(&self.counts.skipped);
        }
        up_to_date
    }

    /// Looks for a valid value. If there is none, claims the load, or waits for the process that has claimed
    /// it. A value that cannot be decoded is replaced by the load.
    pub(crate) async fn look(
        self: &Arc<Self>,
        engine: &Engine,
        lookup: TierLookup<'_>,
        decodes: Decodes<'_>,
    ) -> TierAnswer {
        let write = self.try_look(engine, lookup, decodes).await;
        write.unwrap_or_else(|| TierAnswer::Load(TierWrite::default()))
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
        let (mut waited, mut pause, mut attempts) = (Duration::ZERO, FIRST_PAUSE, 0);
        loop {
            let mut read = self.call(self.config.tier.read(name.as_deref(), &markers)).await.ok()?;
            let present = read.value.take();
            let replaces = present.as_ref().map_or(Token::ABSENT, |(stored, _)| Token::of(stored));
            let record = present.as_ref().map(|(stored, _)| Record::read(stored));
            match record {
                Some(Some(Record::Value(value))) if !lookup.reloads => {
                    let remaining = present.map_or(Duration::ZERO, |(_, remaining)| remaining);
                    if let Some(found) = self.check(value, remaining, &markers, &read).await {
                        if decodes(&found.payload) {
                            Counts::increment(&self.counts.hits);
                            return Some(TierAnswer::Found(found));
                        }
                        self.record_unreadable();
                    }
                }
                // A load that began before the latest invalidation is of no use to this caller.
                Some(Some(Record::Claim(claim))) if !lookup.reloads && claim == Claim::new(&read.markers) => {
                    if !lookup.waits || waited >= LONGEST_WAIT {
                        Counts::increment(&self.counts.misses);
                        return Some(TierAnswer::Load(TierWrite::unclaimed(&markers, &read)));
                    }
                    if waited.is_zero() {
                        Counts::increment(&self.counts.waits);
                    }
                    system_sleep(pause).await;
                    waited += pause;
                    pause = (2 * pause).min(LONGEST_PAUSE);
                    continue;
                }
                Some(None) => Counts::increment(&self.counts.unreadable),
                _ => {}
            }
            let unclaimed = TierWrite::unclaimed(&markers, &read);
            let write = self.begin_load(name.as_ref(), &markers, read, replaces, lookup).await?;
            attempts += 1;
            if write.is_some() || attempts == CLAIM_ATTEMPTS {
                Counts::increment(&self.counts.misses);
                return Some(TierAnswer::Load(write.unwrap_or(unclaimed)));
            }
        }
    }

    /// Reads the markers before the load, and claims it. `Some(None)` if another process was faster.
    async fn begin_load(
        self: &Arc<Self>,
        name: Option<&String>,
        markers: &[String],
        mut read: TierRead,
        replaces: Token,
        lookup: TierLookup<'_>,
    ) -> Option<Option<TierWrite>> {
        let mut names = markers.to_vec();
        if lookup.may_add_tags {
            names.extend(self.names.epochs());
        }
        if names.len() > markers.len() || read.markers.contains(&None) {
            read = self.call(self.config.tier.create(&names, MARKER_TTL)).await.ok()?;
        }
        // A value that stays in memory needs the tier only for the markers of the tags that it adds.
        if name.is_none() && !lookup.may_add_tags {
            return Some(Some(TierWrite::unclaimed(markers, &read)));
        }
        let Some(before) = read.markers.iter().copied().collect::<Option<Vec<Marker>>>() else {
            // A marker was evicted at this moment. The value can be loaded, but not stored.
            return Some(Some(TierWrite::without_copy()));
        };
        let (before, epochs) = before.split_at(markers.len());
        let claim = Claim::new(&read.markers[..markers.len()]).write();
        let claimed = !lookup.reloads && name.is_some();
        let replaces = if let Some(name) = name.filter(|_| claimed) {
            let token = Token::of(&claim);
            let new = Some((claim, CLAIM_TTL));
            if !self.call(self.config.tier.replace(name, replaces.as_bytes(), new)).await.ok()? {
                return Some(None);
            }
            token
        } else {
            replaces
        };
        let markers = markers.iter().cloned().zip(before.iter().copied()).collect();
        Some(Some(TierWrite::new(
            Target {
                tier: Arc::clone(self),
                name: name.cloned(),
                markers,
                epochs: epochs.to_vec(),
                replaces,
                claimed,
            },
            CopyUse::under(read.lease),
        )))
    }

    /// Checks the markers of a value. `declared` are those that the caller knows, and `read` has their
    /// current state. `None` if the value is not valid.
    async fn check(
        &self,
        value: Value,
        remaining: Duration,
        declared: &[String],
        read: &TierRead,
    ) -> Option<FoundInTier> {
        let Value { markers, payload, has_many_tags } = value;
        let positions: HashMap<&String, usize> = declared.iter().zip(0..).collect();
        let in_record: HashMap<&String, Marker> =
            markers.iter().map(|(name, marker)| (name, *marker)).collect();
        let current = |name: &String| read.markers.get(*positions.get(name)?).copied().flatten();
        let stored = |name: &String| in_record.get(name).copied();
        let mut copy_use = CopyUse::under(read.lease.clone());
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
        Some(FoundInTier { payload, remaining, copy_use, tags, inner, markers: SeenMarkers::new(&markers) })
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
                Some(Record::Value(value)) => self.check(value, remaining, &markers, &read).await,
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
