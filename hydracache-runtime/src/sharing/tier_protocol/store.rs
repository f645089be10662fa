//! Writes: a loaded value, stored if nothing happened to its key since the load began.

use std::collections::BTreeSet;
use std::future::Future;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use bytes::Bytes;

use super::SecondTier;
use super::claims::HeldClaim;
use super::inner::EVERY_TAG;
use super::late_tags::BeforeLoad;
use super::overwrite::Overwrite;
use super::record_of::{Encoder, Kept};
use super::refresh_all::FirstUse;
use super::types::Group;
use crate::base::error::CacheResult;
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::stack::grow_stack;
use crate::base::sync::{Arc, block_on};
use crate::base::time::clock::{Tick, nanos};
use crate::engine::context::frame::{Frame, is_tracked};
use crate::engine::{Claim, Engine, LagWindow, TierWritePermit};
use crate::entry::Entry;
use crate::entry::encoding::Envelope;
use crate::invalidation::{CacheInvalidation, Ticket};
use crate::lease::{CopyUse, Marker, Near, SeenMarkers};
use crate::problem::ProblemKind;
use crate::sharing::tier_storage::{Counts, Token};

/// Where the value of a load is stored.
#[derive(Debug)]
pub(super) struct Target {
    pub(super) tier: Arc<SecondTier>,
    /// `None` for a value that is kept in memory only.
    pub(super) name: Option<String>,
    /// The group of its key in the list of types.
    pub(super) group: Group,
    /// The family of its type and its key, see `moved.rs`.
    pub(super) moved: Option<(u64, String)>,
    /// The markers as they were before the load.
    pub(super) markers: Vec<(String, Marker)>,
    pub(super) before: BeforeLoad,
    /// The record that the value replaces: the claim of this load, or what was there before the load.
    pub(super) replaces: Token,
    /// Other processes wait until they are dropped.
    pub(super) claims: Vec<HeldClaim>,
    /// See [`History::replaced_body`].
    pub(super) replaced_body: u64,
    pub(super) overwrite: Vec<Overwrite>,
    pub(super) first_use: Option<FirstUse>,
    /// Set if the load has read a source that lags.
    pub(super) lag: Option<LagWindow>,
}

impl TierWritePermit for Target {
    fn takes(&self, engine: &Engine, entry: &Entry) -> bool {
        self.name.is_some()
            && !stays_here(entry)
            && self.tier.inner_names(entry).is_ok()
            && entry.encoded(engine.codec()).is_ok()
    }

    /// See [`SecondTier::dispatch`].
    fn store(self: Box<Self>, claim: &Claim, entry: &Arc<Entry>, copy_use: CopyUse) {
        self.tier.absences.record_load(claim, entry, &self.before.epochs);
        let shared = self.shared(&claim.engine, Some(claim), entry);
        self.dispatch(
            Writer::new(&claim.engine, entry, Some(claim), None),
            Arc::clone(entry),
            shared,
            copy_use,
        );
    }

    fn join_write(&mut self, targets: &[&CacheInvalidation]) {
        let tags = targets.iter().filter(|what| matches!(what, CacheInvalidation::Tag(_)));
        let changed: BTreeSet<_> = tags.flat_map(|tag| self.tier.names.of_invalidation(tag)).collect();
        for marker in changed {
            if self.read_before(&marker).is_some() {
                self.overwrite.push(Overwrite::of_marker(&self.tier, marker));
            }
        }
        if !targets.is_empty() {
            self.overwrite.iter().for_each(Overwrite::join_write);
        }
    }

    fn expect_overwrite(&mut self) {
        let overwrites = std::mem::take(&mut self.overwrite);
        for overwrite in &overwrites {
            if let Some(before) = self.read_before(&overwrite.marker) {
                overwrite.expect(*before);
            }
        }
        self.overwrite = overwrites;
    }

    fn overwrite(
        self: Box<Self>,
        engine: &Arc<Engine>,
        claim: Option<&Claim>,
        entry: Arc<Entry>,
        copy_use: CopyUse,
        published: Option<Ticket>,
    ) {
        // A local tier has changed the marker already, and the ticket waits only for the sync.
        let invalidated = if self.tier.config.tier.is_local() { None } else { published };
        let shared = self.shared(engine, claim, &entry);
        self.dispatch(Writer::new(engine, &entry, claim, invalidated), entry, shared, copy_use);
    }

    /// A loader that has read the refused entry still needs its lease. So does an absence in memory.
    fn refuse(self: Box<Self>, claim: &Claim, entry: &Arc<Entry>, copy_use: CopyUse) {
        let is_cached =
            claim.engine.memory.peek(claim.key.as_ref()).is_some_and(|it| Arc::ptr_eq(&it, entry));
        if is_cached {
            self.tier.absences.record_load(claim, entry, &self.before.epochs);
        }
        if (is_cached || is_tracked()) && entry.near().is_some_and(|near| near.markers.get().is_none()) {
            self.dispatch(
                Writer::new(&claim.engine, entry, Some(claim), None),
                Arc::clone(entry),
                None,
                copy_use,
            );
        } else {
            self.remove();
        }
    }
}

/// Other processes would keep a provisional value for its whole time to live.
fn stays_here(entry: &Entry) -> bool {
    entry.is_provisional() && !planted(PlantedBug::ProvisionalValueIsShared)
}

/// What a write needs to know of its caller.
struct Writer {
    now: Tick,
    lag: Option<LagWindow>,
    stale_window: u64,
    /// The invalidation of the key, which must reach the tier first.
    invalidated: Option<Ticket>,
}

impl Writer {
    fn new(engine: &Engine, entry: &Entry, claim: Option<&Claim>, invalidated: Option<Ticket>) -> Self {
        let stale_window =
            claim.map_or_else(|| engine.stale_window(&entry.tags).get(), |claim| claim.policy.keep());
        Self { now: engine.now(), lag: claim.and_then(Claim::lag_window), stale_window, invalidated }
    }
}

impl Target {
    /// The marker or the epoch with this name, if it was read before the source was used.
    fn read_before(&mut self, name: &str) -> Option<&mut Marker> {
        match self.tier.names.parts_of(name) {
            Some(("e", number)) => self.before.epochs.get_mut(number.parse::<usize>().ok()?),
            _ => self.markers.iter_mut().find(|(known, _)| known == name).map(|(_, marker)| marker),
        }
    }

    /// `None` if the value stays in this process.
    fn shared(
        &self,
        engine: &Arc<Engine>,
        claim: Option<&Claim>,
        entry: &Entry,
    ) -> Option<(BTreeSet<String>, Encoder)> {
        if self.name.is_none() || stays_here(entry) {
            return None;
        }
        let stays_out = |why: &&str| {
            if let Some(claim) = claim {
                claim.report_problem(
                    if *why == EVERY_TAG {
                        ProblemKind::KeptFromTierByTags
                    } else {
                        ProblemKind::KeptFromTierByInnerValues
                    },
                    why,
                );
            }
        };
        let inner = self.tier.inner_names(entry).inspect_err(stays_out).ok()?;
        Some((inner, Encoder::new(engine, claim.and_then(|claim| claim.counters.clone()))))
    }

    fn dispatch(
        mut self,
        by: Writer,
        entry: Arc<Entry>,
        shared: Option<(BTreeSet<String>, Encoder)>,
        copy_use: CopyUse,
    ) {
        self.lag = by.lag;
        let kept = self.tier.keep(&entry, by.now, by.stale_window, self.replaced_body);
        if kept.ttl.is_zero() {
            return self.remove();
        }
        Arc::clone(&self.tier).dispatch(Near::storing(entry.near().cloned(), async move {
            let shared = shared.and_then(|(inner, encoder)| Some((inner, encoder.encode(&entry)?)));
            let stored = if self.follow_first_use(shared.as_ref()).await.is_some()
                && self.follow_overwrite(by.invalidated).await.is_some()
            {
                self.write(&entry, shared, copy_use, kept).await
            } else {
                // Nothing can be made of a value without markers, so the next load should come soon.
                if let Some(near) = entry.near() {
                    near.limit_to(by.now.plus(nanos(self.tier.config.near_lease)));
                }
                Ok(false)
            };
            match stored {
                _ if self.name.is_none() => {}
                Ok(true) => Counts::increment(&self.tier.counts.stores),
                Ok(false) | Err(_) => Counts::increment(&self.tier.counts.refused_stores),
            }
        }));
    }

    /// `None` if the value must not be stored.
    async fn follow_first_use(&mut self, loaded: Option<&(BTreeSet<String>, Bytes)>) -> Option<()> {
        let Some(first_use) = self.first_use.take() else { return Some(()) };
        self.tier.end_first_use(first_use, loaded, &mut self.markers).await
    }

    /// Takes the new marker of an overwrite, and the record that is there now. `None` if the value must not
    /// be stored.
    async fn follow_overwrite(&mut self, invalidated: Option<Ticket>) -> Option<()> {
        let overwrites = std::mem::take(&mut self.overwrite);
        if overwrites.is_empty() {
            return Some(());
        }
        if let Some(invalidated) = invalidated {
            invalidated.await.ok()?;
        }
        for overwrite in &overwrites {
            let is_epoch = self.tier.names.is_epoch(&overwrite.marker);
            let marker = self.read_before(&overwrite.marker)?;
            // An epoch that others have changed too matters only if a tag of the value has it.
            *marker = overwrite.new_marker(*marker).or(is_epoch.then_some(*marker))?;
        }
        if let Some(name) = &self.name {
            let present = self.tier.call(self.tier.config.tier.read(Some(name), &[])).await.ok()?.value;
            self.replaces = Token::of_present(present.as_ref());
        }
        Some(())
    }

    /// `shared` has the names of the markers of what the value was made of, and its bytes. Without them, only
    /// the lease of the entry begins.
    async fn write(
        &mut self,
        entry: &Entry,
        shared: Option<(BTreeSet<String>, Bytes)>,
        copy_use: CopyUse,
        kept: Kept,
    ) -> CacheResult<bool> {
        let mut markers = self.markers.clone();
        if planted(PlantedBug::MarkersAfterLoad) {
            let wanted: Vec<String> = markers.iter().map(|(name, _)| name.clone()).collect();
            let now = self.tier.create(&wanted).await?.markers;
            markers = wanted.into_iter().zip(now.into_iter().flatten()).collect();
        }
        let tier = Arc::clone(&self.tier);
        let names = &tier.names;
        let known: BTreeSet<&str> = markers.iter().filter_map(|(name, _)| names.tag_of(name)).collect();
        let added: Vec<&str> = entry.tags.names().filter(|tag| !known.contains(tag)).collect();
        // An entry that depends on every tag must get no lease: the tier cannot report all of them.
        let lacks_markers = entry.near().is_some_and(|near| near.markers.get().is_none());
        if lacks_markers && !added.is_empty() {
            // The markers first, then the epochs: an invalidation changes them in the opposite order.
            let mut wanted: Vec<String> = added.iter().map(|tag| names.tag(tag)).collect();
            wanted.extend(names.epochs());
            let now = tier.create(&wanted).await?;
            let (added_markers, epochs) = now.markers.split_at(added.len());
            let undisturbed = tier.late_markers.hold(&self.before, &added, (added_markers, epochs));
            if !undisturbed && !planted(PlantedBug::NoEpochCheck) {
                self.give_back().await?;
                return Ok(false);
            }
            // From now on the tier reports changes of all markers.
            let lease = if let CopyUse::Leased(lease) = copy_use.and(now.lease.as_ref()) {
                Some(lease.end())
            } else {
                None
            };
            // A missing one counts as changed.
            markers.extend(
                wanted.into_iter().zip(added_markers.iter().map(|one| one.unwrap_or_else(Marker::changed))),
            );
            self.limit_by_lag(entry, &markers);
            entry.begin_lease(lease, SeenMarkers::new(&markers));
            if added_markers.contains(&None) {
                return Ok(false);
            }
        } else if lacks_markers {
            entry.begin_lease(None, SeenMarkers::new(&markers));
        }
        let (Some((inner, payload)), Some(_)) = (shared, &self.name) else {
            return self.give_back().await.map(|_| false);
        };
        if let Some(all) = entry.dependencies()
            && tier.add_inner(&mut markers, inner, all).await.is_none()
        {
            return self.give_back().await.map(|_| false);
        }
        self.limit_by_lag(entry, &markers);
        if stays_here(entry) {
            return self.give_back().await.map(|_| false);
        }
        let Some((record, ttl)) = kept.write(&tier, &markers, &payload) else {
            return self.give_back().await.map(|_| false);
        };
        tier.list_type(self.group, Envelope::open(&payload)?.fingerprint, entry).await;
        let id = Token::of(&record).id();
        let mut stored = self.replace(Some((record.clone(), ttl))).await?;
        if !stored && self.replaces != Token::ABSENT {
            // The old value or the claim may have expired during the load.
            self.replaces = Token::ABSENT;
            stored = self.replace(Some((record, ttl))).await?;
        }
        if stored {
            entry.set_record(id);
        }
        Ok(stored)
    }

    /// Makes the entry provisional if a marker that was not known at its commit is too young.
    fn limit_by_lag(&self, entry: &Entry, markers: &[(String, Marker)]) {
        let end =
            self.lag.as_ref().and_then(|lag| lag.end_by_markers(markers.iter().map(|(_, marker)| *marker)));
        if let Some((near, end)) = entry.near().zip(end) {
            near.limit_to(end);
        }
    }

    async fn give_back(&mut self) -> CacheResult<bool> {
        if self.replaces == Token::ABSENT { Ok(false) } else { self.replace(None).await }
    }

    async fn replace(&mut self, new: Option<(Bytes, Duration)>) -> CacheResult<bool> {
        let Some(name) = &self.name else { return Ok(false) };
        let replaced = self.tier.replace(name, &self.replaces, new).await?;
        self.claims.iter_mut().for_each(|claim| claim.replaced(&self.replaces));
        Ok(replaced)
    }

    /// Removes the record that the value would have replaced.
    fn remove(mut self) {
        if self.replaces == Token::ABSENT && self.first_use.is_none() && self.moved.is_none() {
            return;
        }
        let tier = Arc::clone(&self.tier);
        tier.dispatch(async move {
            self.follow_first_use(None).await;
            if let Some(((family, key), own)) = self.moved.as_ref().zip(self.name.as_ref()) {
                self.tier.remove_moved(*family, key, own).await;
            }
            drop(self.give_back().await);
        });
    }
}

impl SecondTier {
    /// Runs a write on the thread of the tier. That of a local tier is done when this returns, so that it
    /// survives a kill.
    pub(super) fn dispatch(&self, write: impl Future<Output = ()> + Send + 'static) {
        if !self.config.tier.is_local() {
            return drop(self.worker().spawn(self.unsent.count(write)));
        }
        // As on that thread, the `Serialize` of a value is no part of the call, and neither is its panic.
        let write = AssertUnwindSafe(|| Frame::empty().enter(|| grow_stack(|| block_on(Box::pin(write)))));
        drop(catch_unwind(write));
    }
}
