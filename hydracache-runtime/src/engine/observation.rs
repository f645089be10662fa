//! What the engine records for its observers, see [`observe`](crate::observe).

use std::fmt::Display;
use std::time::SystemTime;

use smol_str::SmolStr;

use super::{Engine, Initiator};
use crate::entry::Entry;
use crate::event::{
    CacheEventKind, CacheEventOrigin, CacheEvents, Count, Counters, EventListener, Filter, ListenerHandle,
    LoadFailure, MissReason, Obstacle, Profile, Watched,
};
use crate::key::{KeyRef, StoreKey};
use crate::nested::Name;
use crate::observe::journal::{self, Author, Happened, Scope};
use crate::observe::{Absence, Missed, Recorder, Removed};
use crate::sync::{Arc, Ordering};
use crate::time::clock::Tick;

/// The typical size of an entry, to estimate how many a cache bounded in bytes holds.
const TYPICAL_ENTRY_BYTES: u64 = 512;

/// The estimate for a cache with a custom store, whose capacity is unknown.
const TYPICAL_CAPACITY: u64 = 10_000;

/// The longest error message that is recorded, in characters.
const MAX_ERROR_CHARS: usize = 300;

impl Engine {
    /// The id of the cache, unique in this process.
    pub(crate) fn id(&self) -> u64 {
        self.id
    }

    /// Starts recording for observers, and returns the records. It never stops.
    pub(crate) fn observe(&self) -> &Recorder {
        self.recorder.get_or_init(|| Recorder::new(self.usual_entries()))
    }

    /// The records, if the cache is observed.
    #[inline]
    pub(crate) fn recorder(&self) -> Option<&Recorder> {
        self.recorder.get()
    }

    /// About how many entries fit into the cache.
    pub(crate) fn usual_entries(&self) -> u64 {
        match self.config.capacity {
            0 => TYPICAL_CAPACITY,
            bytes if self.config.in_bytes => bytes / TYPICAL_ENTRY_BYTES + 1,
            entries => entries,
        }
    }

    /// The profile of a function, or that of this cache for keys without a function.
    fn profile<'a>(&'a self, function: Option<&'a Arc<Counters>>) -> &'a Profile {
        function.map_or(&self.tally.direct, |function| function).recorded_profile()
    }

    /// Calls `listener` for the events that pass `filter`.
    pub(crate) fn listen(&self, filter: Filter, listener: impl EventListener) -> ListenerHandle {
        self.events.listen(filter, listener)
    }

    /// Subscribes to the events that pass `filter`.
    pub(crate) fn subscribe(&self, filter: Filter) -> CacheEvents {
        self.events.subscribe(filter)
    }

    /// Reports a read to those who watch: event subscribers, and the sample of accesses. Do not call it under
    /// a lock.
    ///
    /// If nobody watches, this is a single load.
    #[inline]
    pub(crate) fn report_read(&self, kind: CacheEventKind, key: KeyRef<'_>, entry: Option<&Entry>) {
        let watched = self.events.watched();
        if !watched.is_nothing() && (watched.samples(key.hash()) || watched.wants(kind)) {
            self.report_watched_read(watched, kind, key, entry);
        }
    }

    #[cold]
    fn report_watched_read(
        &self,
        watched: Watched,
        kind: CacheEventKind,
        key: KeyRef<'_>,
        entry: Option<&Entry>,
    ) {
        if watched.samples(key.hash())
            && let Some(recorder) = self.recorder()
        {
            recorder.accesses().add(key.hash(), entry.map(Entry::weight));
        }
        self.emit(kind, CacheEventOrigin::Local, key.as_str(), entry);
    }

    /// Records accesses to all keys whose hash has an upper half below `threshold`. 0 turns this off.
    pub(crate) fn sample_below(&self, threshold: u32) {
        self.events.sample_below(threshold);
    }

    /// Records why a read found no usable value. `is_forced`: the caller asked for a new value.
    #[inline]
    pub(crate) fn record_miss(&self, function: Option<&Arc<Counters>>, key: KeyRef<'_>, is_forced: bool) {
        if let Some(recorder) = self.recorder() {
            self.record_miss_in(recorder, function, key, is_forced);
        }
    }

    fn record_miss_in(
        &self,
        recorder: &Recorder,
        function: Option<&Arc<Counters>>,
        key: KeyRef<'_>,
        is_forced: bool,
    ) {
        let now = self.now();
        let (reason, loaded) = if is_forced || self.validity.is_off() {
            (MissReason::Bypassed, None)
        } else {
            self.why_missed(recorder, key, now)
        };
        self.profile(function).missed(reason, loaded.map(|loaded| now.nanos_since(loaded)));
        let is_invalidated = matches!(reason, MissReason::Invalidated | MissReason::Overtaken);
        let broken = is_invalidated.then(|| self.broken_dependency(key)).flatten();
        recorder.broken.record(key.hash(), broken.clone());
        recorder.lagged.record(key.hash(), (is_invalidated && self.has_lagged(key)).then_some(()));
        if broken.is_some() {
            self.profile(function).inner_invalidations.fetch_add(1, Ordering::Relaxed);
        }
        recorder.misses.push(|| Missed { key: key.to_owned(), at: now, reason, broken });
    }

    /// The dependency that invalidated the last value of a key, if there is one.
    pub(crate) fn broken_dependency(&self, key: KeyRef<'_>) -> Option<Name> {
        match self.memory.store().peek(key).filter(|entry| !self.validity.is_valid(entry)) {
            Some(entry) => self.broken_of(&entry),
            None => self.recorder()?.broken.get(key.hash()),
        }
    }

    /// Whether the last value of a key has ended because it was provisional.
    pub(crate) fn has_lagged(&self, key: KeyRef<'_>) -> bool {
        match self.memory.store().peek(key).filter(|entry| !self.is_usable_now(entry)) {
            Some(entry) => self.is_past_lag(&entry),
            None => self.recorder().is_some_and(|recorder| recorder.lagged.get(key.hash()).is_some()),
        }
    }

    fn is_past_lag(&self, entry: &Entry) -> bool {
        entry.provisional_until() <= self.now() && self.validity.is_valid(entry)
    }

    fn broken_of(&self, entry: &Entry) -> Option<Name> {
        entry.dependencies()?.broken().filter(|_| self.validity.hold_since(&entry.tag_versions, entry.stamp))
    }

    /// Records that the value of a load was not stored.
    pub(crate) fn record_discard(&self, key: KeyRef<'_>, entry: &Entry) {
        if let Some(recorder) = self.recorder() {
            recorder.broken.record(key.hash(), self.broken_of(entry));
        }
    }

    /// Records that a loader has read a key, in any cache.
    pub(super) fn record_read(&self, function: Option<&Arc<Counters>>, key: &str) {
        self.profile(function).record_read(key.split(':').next().unwrap_or_default());
    }

    /// Counts a lasting reason why a value is not stored or not shared. Its first case in a function, or in a
    /// namespace of direct calls, is logged and shown on the live page.
    #[cold]
    pub(crate) fn report_obstacle(
        &self,
        function: Option<&Arc<Counters>>,
        namespace: &str,
        obstacle: Obstacle,
        why: &dyn Display,
    ) {
        let (_, effect, fix) = obstacle.facts();
        if let Some(count) = Count::of_obstacle(obstacle) {
            self.count(function, count);
        }
        if self.profile(function).obstacles.add(obstacle, namespace, why) {
            tracing::warn!(
                function = namespace.replace("%3A", ":"),
                cache = self.config.name,
                "{effect}: {why}. {fix}. Further cases are counted, but not logged"
            );
        }
    }

    /// The reason of a miss. For an expired value also the start of its load.
    fn why_missed(&self, recorder: &Recorder, key: KeyRef<'_>, now: Tick) -> (MissReason, Option<Tick>) {
        let absence = recorder.absences.get(key.hash());
        if let Some(outcome) = absence.filter(|absence| absence.reason.is_outcome_of_a_load()) {
            return (outcome.reason, None);
        }
        match (self.memory.store().peek(key), absence) {
            (Some(entry), _) => match self.why_unusable(&entry, now) {
                Some(MissReason::Expired) => (MissReason::Expired, Some(entry.created)),
                Some(reason @ MissReason::Invalidated) => {
                    let found = || Removed { key: key.to_owned(), at: now, reason, entry: entry.facts() };
                    recorder.invalidated.push(found);
                    (reason, None)
                }
                Some(reason) => (reason, None),
                // The caller does not accept the value: it has another type, for example.
                None => (MissReason::Bypassed, None),
            },
            (None, Some(Absence { reason: MissReason::Expired, at })) => (MissReason::Expired, Some(at)),
            (None, Some(absence)) => (absence.reason, None),
            (None, None) => (MissReason::First, None),
        }
    }

    /// Why a normal read does not return the entry. `None` if it does.
    pub(crate) fn why_unusable(&self, entry: &Entry, now: Tick) -> Option<MissReason> {
        if !self.validity.is_valid(entry) || entry.provisional_until() <= now {
            Some(MissReason::Invalidated)
        } else if !entry.is_fresh(|| now) {
            Some(MissReason::Expired)
        } else {
            entry.stored.is_failure().then_some(MissReason::Error)
        }
    }

    /// Records that an entry left the cache. Without a `reason` it was removed because it was of no use any
    /// more, or evicted.
    pub(super) fn record_removal(&self, key: KeyRef<'_>, entry: &Entry, reason: Option<MissReason>) {
        let Some(recorder) = self.recorder() else { return };
        let now = self.now();
        let reason = reason.or_else(|| self.why_unusable(entry, now)).unwrap_or(MissReason::Evicted);
        let at = if reason == MissReason::Expired { entry.created } else { now };
        recorder.absences.record(key.hash(), Absence { reason, at });
        recorder.broken.record(key.hash(), self.broken_of(entry));
        recorder.lagged.record(key.hash(), self.is_past_lag(entry).then_some(()));
        let removed = || Removed { key: key.to_owned(), at: now, reason, entry: entry.facts() };
        recorder.removed.push(removed);
        if reason == MissReason::Invalidated {
            recorder.invalidated.push(removed);
        }
    }

    /// Records that an entry is about to be stored.
    #[inline]
    pub(super) fn record_storing(&self, key: &StoreKey, entry: &Arc<Entry>) {
        if let Some(recorder) = self.recorder() {
            recorder.absences.clear(key.as_ref().hash());
            recorder.reloads.add(key, entry);
        }
    }

    /// Records that a load stored nothing.
    pub(super) fn record_outcome(&self, key: KeyRef<'_>, outcome: Option<MissReason>) {
        if let (Some(recorder), Some(reason)) = (self.recorder(), outcome) {
            recorder.absences.record(key.hash(), Absence { reason, at: self.now() });
        }
    }

    /// Records how long a load took, successful or not. `is_awaited`: a caller waited for it.
    #[inline]
    pub(crate) fn record_load(&self, function: Option<&Arc<Counters>>, nanos: u64, is_awaited: bool) {
        if self.recorder().is_some() {
            let profile = self.profile(function);
            profile.loads.add(nanos);
            if is_awaited {
                profile.add_waiting(nanos);
            }
        }
    }

    /// Records how long a caller waited for the load of another caller.
    pub(crate) fn record_waiting(&self, function: Option<&Arc<Counters>>, nanos: u64) {
        if self.recorder().is_some() {
            self.profile(function).add_waiting(nanos);
        }
    }

    /// Records the error of a failed load. `error` is called only if the cache is observed.
    pub(crate) fn record_failure(
        &self,
        function: Option<&Arc<Counters>>,
        key: &StoreKey,
        error: impl FnOnce() -> Option<String>,
    ) {
        if self.recorder().is_none() {
            return;
        }
        let error = error().map(|error| error.chars().take(MAX_ERROR_CHARS).collect::<String>());
        self.profile(function).record_failure(LoadFailure { at: SystemTime::now(), error: error.clone() });
        journal::add(self.id, self.now(), Happened::LoadFailed { key: key.as_str().into(), error });
    }

    /// Records an invalidation. Those that the cache does on its own are left out.
    pub(super) fn record_invalidation(
        &self,
        scope: Scope,
        target: &str,
        entries: Option<u64>,
        by: Initiator<'_>,
    ) {
        self.excuse_suspects(scope, target, by);
        if self.recorder().is_none() {
            return;
        }
        let by = match by {
            Initiator::At(place) => Author::Code(place),
            Initiator::Person(name) => Author::Person(name.into()),
            Initiator::Node(name) => Author::Node(name.into()),
            Initiator::Bus => Author::Bus,
            Initiator::Caller | Initiator::Refresh | Initiator::Sweep => return,
        };
        journal::add(
            self.id,
            self.now(),
            Happened::Invalidated { scope, target: SmolStr::new(target), entries, by },
        );
    }
}
