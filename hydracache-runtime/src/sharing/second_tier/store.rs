//! Writes: a loaded value, stored if nothing happened to its key since the load began.

use std::collections::BTreeSet;
use std::future::Future;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Weak;
use std::time::Duration;

use bytes::Bytes;

use super::claims::HeldClaim;
use super::{SecondTier, second_tier};
use crate::base::error::{CacheResult, Error, ErrorKind};
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::stack::grow_stack;
use crate::base::sync::{Arc, block_on};
use crate::base::time::clock::Tick;
use crate::engine::frame::{Frame, is_tracked};
use crate::engine::{Claim, Engine, LagWindow, WriteTarget};
use crate::entry::Entry;
use crate::entry::encoding::{CacheCodec, Envelope};
use crate::event::{Counters, Obstacle};
use crate::invalidation::{Resolver, Ticket, ticket};
use crate::key::tag::{MAX_TAGS, counted};
use crate::key::{KeyRef, StoreKey, is_private};
use crate::lease::{CopyUse, Marker, Near, SeenMarkers};
use crate::sharing::bus_worker::Link;
use crate::sharing::link;
use crate::sharing::tier::{Counts, Names, Token, Value};

/// Where the value of a load is stored.
#[derive(Debug)]
pub(super) struct Target {
    pub(super) tier: Arc<SecondTier>,
    /// `None` for a value that is kept in memory only.
    pub(super) name: Option<String>,
    /// The markers as they were before the load.
    pub(super) markers: Vec<(String, Marker)>,
    /// The epochs before the load; empty if the value cannot add tags.
    pub(super) epochs: Vec<Marker>,
    /// The record that the value replaces: the claim of this load, or what was there before the load.
    pub(super) replaces: Token,
    /// Other processes wait until they are dropped.
    pub(super) claims: Vec<HeldClaim>,
    /// Set if the load has read a source that lags.
    pub(super) lag: Option<LagWindow>,
}

impl WriteTarget for Target {
    fn takes(&self, engine: &Engine, entry: &Entry) -> bool {
        self.name.is_some()
            && !stays_here(entry)
            && self.tier.inner_names(entry).is_ok()
            && entry.encoded(engine.codec()).is_ok()
    }

    /// See [`SecondTier::dispatch`].
    fn store(self: Box<Self>, claim: &Claim, entry: &Arc<Entry>, copy_use: CopyUse) {
        let stays_out = |why: &&str| claim.report_obstacle(Obstacle::InnerValues, why);
        let inner = self
            .name
            .as_ref()
            .filter(|_| !stays_here(entry))
            .and_then(|_| self.tier.inner_names(entry).inspect_err(stays_out).ok());
        let shared = inner.map(|inner| (inner, Encoder::new(&claim.engine, claim.counters.clone())));
        self.dispatch(claim, Arc::clone(entry), shared, copy_use);
    }

    /// A loader that has read the refused entry still needs its lease.
    fn refuse(self: Box<Self>, claim: &Claim, entry: &Arc<Entry>, copy_use: CopyUse) {
        if is_tracked() && entry.near().is_some_and(|near| near.markers.get().is_none()) {
            self.dispatch(claim, Arc::clone(entry), None, copy_use);
        } else {
            self.remove();
        }
    }
}

/// Other processes would keep a provisional value for its whole time to live.
fn stays_here(entry: &Entry) -> bool {
    entry.is_provisional() && !planted(PlantedBug::ProvisionalValueIsShared)
}

impl Target {
    fn dispatch(
        mut self,
        claim: &Claim,
        entry: Arc<Entry>,
        shared: Option<(BTreeSet<String>, Encoder)>,
        copy_use: CopyUse,
    ) {
        self.lag = claim.lag_window();
        let ttl = self.tier.remaining(&entry, claim.engine.now());
        if ttl.is_zero() {
            return self.remove();
        }
        Arc::clone(&self.tier).dispatch(Near::storing(entry.near().cloned(), async move {
            let shared = shared.and_then(|(inner, encoder)| Some((inner, encoder.encode(&entry)?)));
            let stored = self.write(&entry, shared, copy_use, ttl).await;
            match stored {
                _ if self.name.is_none() => {}
                Ok(true) => Counts::increment(&self.tier.counts.stores),
                Ok(false) | Err(_) => Counts::increment(&self.tier.counts.refused_stores),
            }
        }));
    }

    /// `shared` has the names of the markers of what the value was made of, and its bytes. Without them, only
    /// the lease of the entry begins.
    async fn write(
        &mut self,
        entry: &Entry,
        shared: Option<(BTreeSet<String>, Bytes)>,
        copy_use: CopyUse,
        ttl: Duration,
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
        if !added.is_empty() {
            // The markers first, then the epochs: an invalidation changes them in the opposite order.
            let mut wanted: Vec<String> = added.iter().map(|tag| names.tag(tag)).collect();
            wanted.extend(names.epochs());
            let now = tier.create(&wanted).await?;
            let (added_markers, epochs) = now.markers.split_at(added.len());
            let undisturbed = added.iter().all(|tag| {
                let epoch = Names::epoch_of(tag);
                self.epochs.get(epoch).is_some_and(|before| epochs.get(epoch) == Some(&Some(*before)))
            });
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
        }
        let Some((inner, payload)) = shared.filter(|_| self.name.is_some()) else {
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
        let has_many_tags = counted(markers.iter().filter_map(|(name, _)| names.tag_of(name))) > MAX_TAGS;
        let record = Value { markers, payload, has_many_tags }.write(tier.config.compress_from);
        let id = Token::of(&record).id();
        let stored = self.replace(Some((record, ttl))).await?;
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
        if self.replaces == Token::ABSENT {
            return;
        }
        let tier = Arc::clone(&self.tier);
        tier.dispatch(async move { drop(self.give_back().await) });
    }
}

/// Stores the value of a `put` in the second tier, after the tier has accepted the invalidation of its
/// key. The ticket completes when every later invalidation is sure to find the value.
///
/// The value counts as written at that moment, so an invalidation by another process during the put may
/// come first.
pub(crate) fn put_in_tier(
    engine: &Arc<Engine>,
    key: KeyRef<'_>,
    entry: Arc<Entry>,
    invalidated: Ticket,
) -> Ticket {
    let Some(tier) = second_tier(engine).cloned() else { return invalidated };
    let (ticket, resolver) = ticket(invalidated.position().clone());
    let put = Put {
        key: key.to_owned(),
        ttl: tier.remaining(&entry, engine.now()),
        encoder: Encoder::new(engine, None),
        entry,
    };
    if tier.config.tier.is_local() {
        // The marker is changed already, and `invalidated` waits only for the sync.
        if !link(engine).is_some_and(Link::has_unpublished) {
            Arc::clone(&tier).dispatch(async move { drop(tier.put(put, &resolver).await) });
        }
        return invalidated;
    }
    Arc::clone(&tier).dispatch(async move {
        let written = match invalidated.await {
            Ok(()) => tier.put(put, &resolver).await,
            Err(error) => Err(error),
        };
        if let Err(error) = written {
            resolver.failed(&error);
        }
    });
    ticket
}

/// Whether the memory still has this entry, and nothing has invalidated it.
fn holds(engine: &Engine, key: KeyRef<'_>, entry: &Arc<Entry>) -> bool {
    engine.peek_valid(key).is_some_and(|stored| Arc::ptr_eq(&stored, entry))
}

/// A value that a caller has put into the cache.
struct Put {
    key: StoreKey,
    entry: Arc<Entry>,
    ttl: Duration,
    encoder: Encoder,
}

/// Encodes a value, and reports one that must stay in this process.
struct Encoder {
    codec: Arc<dyn CacheCodec>,
    engine: Weak<Engine>,
    function: Option<Arc<Counters>>,
}

impl Encoder {
    fn new(engine: &Arc<Engine>, function: Option<Arc<Counters>>) -> Self {
        Self { codec: Arc::clone(&engine.config().codec), engine: Arc::downgrade(engine), function }
    }

    fn encode(&self, entry: &Entry) -> Option<Bytes> {
        let report = |error: &Error| {
            // A memory-only value is deliberately not encoded.
            if let Some(engine) = self.engine.upgrade().filter(|_| error.kind() == ErrorKind::Encode) {
                let namespace = entry.tags.namespace_name();
                engine.report_obstacle(self.function.as_ref(), namespace, Obstacle::NotEncoded, error);
            }
        };
        entry.encode_once(&*self.codec).inspect_err(report).ok()
    }
}

impl SecondTier {
    /// How long the tier keeps the value of an entry.
    fn remaining(&self, entry: &Entry, now: Tick) -> Duration {
        entry.end(0).since(now).min(self.config.max_ttl)
    }

    async fn put(&self, put: Put, done: &Resolver) -> CacheResult<()> {
        let Put { key, entry, ttl, encoder } = put;
        let names = self.names.of_entry(key.as_str(), entry.tags.names());
        let created = self.create(&names).await?;
        // In this order: an invalidation in this process comes to the memory first and then changes the
        // markers.
        if !encoder.engine.upgrade().is_some_and(|engine| holds(&engine, key.as_ref(), &entry)) {
            done.published();
            return Ok(());
        }
        entry.begin_lease(
            created.lease.map(|lease| lease.end()),
            SeenMarkers::of_read(&names, &created.markers),
        );
        done.published();
        let Some(markers) = created.markers.into_iter().collect::<Option<Vec<_>>>() else { return Ok(()) };
        if is_private(key.as_str()) {
            return Ok(());
        }
        let Some(payload) = encoder.encode(&entry) else { return Ok(()) };
        let fingerprint = Envelope::open(&payload)?.fingerprint;
        let name = self.names.value(fingerprint, encoder.codec.id(), key.as_str());
        let present = self.call(self.config.tier.read(Some(&name), &[])).await?.value;
        let replaces = Token::of_present(present.as_ref());
        let value =
            Value { markers: names.into_iter().zip(markers).collect(), payload, has_many_tags: false };
        let record = value.write(self.config.compress_from);
        entry.set_record(Token::of(&record).id());
        let stored = self.replace(&name, &replaces, Some((record, ttl))).await?;
        Counts::increment(if stored { &self.counts.stores } else { &self.counts.refused_stores });
        Ok(())
    }

    /// Runs a write on the thread of the tier. That of a local tier is done when this returns, so that it
    /// survives a kill.
    pub(super) fn dispatch(&self, write: impl Future<Output = ()> + Send + 'static) {
        if !self.config.tier.is_local() {
            return drop(self.worker.spawn(self.unsent.count(write)));
        }
        // As on that thread, the `Serialize` of a value is no part of the call, and neither is its panic.
        let write = AssertUnwindSafe(|| Frame::empty().enter(|| grow_stack(|| block_on(Box::pin(write)))));
        drop(catch_unwind(write));
    }
}
