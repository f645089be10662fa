//! What the core tells those who watch it: event subscribers, the profiles of functions, and an [`Observer`].

use std::any::Any;
use std::sync::OnceLock;

use crate::base::features::AUDIT;
use crate::base::sync::Arc;
use crate::engine::Change;
use crate::engine::{Engine, Initiator};
use crate::entry::Entry;
use crate::event::{
    CacheEventKind, CacheEventOrigin, CacheEvents, Counters, EventListener, Filter, ListenerHandle,
    MissReason, Watched,
};
use crate::event::{Parts, Wakes};
use crate::key::CacheKey;
use crate::key::{Key, KeyRef, StoreKey};

/// Keeps records of a cache for its operators. `observe/` implements it.
pub(crate) trait Observer: Any + Send + Sync {
    /// This may be called under the lock of a key, so it must not run code of the user or write to the cache.
    fn record(&self, engine: &Engine, fact: &Fact<'_>);

    /// Why the store has no entry of a key, if that is recorded.
    fn why_absent(&self, engine: &Engine, key: KeyRef<'_>) -> Option<MissReason>;
}

/// What has happened in a cache.
pub(crate) enum Fact<'a> {
    /// A read of a key in the sample of accesses, with the entry of a hit.
    Access {
        key: KeyRef<'a>,
        entry: Option<&'a Entry>,
    },
    /// A read found no usable value. `is_forced`: the caller asked for a new value.
    Miss {
        function: Option<&'a Arc<Counters>>,
        key: KeyRef<'a>,
        is_forced: bool,
    },
    /// An entry is about to be stored.
    Storing {
        key: &'a StoreKey,
        entry: &'a Arc<Entry>,
    },
    /// A load or a write stored nothing.
    NotStored {
        key: KeyRef<'a>,
        reason: MissReason,
    },
    /// An invalidation has overtaken the value of a load.
    Discard {
        key: KeyRef<'a>,
        entry: &'a Entry,
    },
    /// An entry left the cache. Without a `reason` it was of no use any more, or was evicted.
    Removal {
        key: KeyRef<'a>,
        entry: &'a Entry,
        reason: Option<MissReason>,
    },
    LoadFailure {
        function: Option<&'a Arc<Counters>>,
        key: &'a StoreKey,
        error: Option<&'a str>,
    },
    Invalidation {
        scope: Scope,
        target: Key<'a>,
        entries: Option<u64>,
        by: Initiator<'a>,
    },
    /// A caller has waited in `catch_up`.
    CatchUp {
        nanos: u64,
    },
}

/// What an invalidation names.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Scope {
    Key,
    Tag,
    Namespace,
    Prefix,
    Everything,
}

/// Contains the observer, if the cache is observed.
#[derive(Default)]
pub(in crate::engine) struct Observation(OnceLock<Box<dyn Observer>>);

/// Tells those who watch a cache what happens in it.
#[derive(Clone, Copy)]
pub(crate) struct Reporter<'a> {
    pub(in crate::engine) engine: &'a Engine,
}

impl<'a> Reporter<'a> {
    /// The observer of the cache. Only the first call creates one, which is never replaced.
    pub(crate) fn observe_with(self, observer: impl FnOnce() -> Box<dyn Observer>) -> &'a dyn Observer {
        &**self.engine.observation.0.get_or_init(observer)
    }

    #[inline]
    pub(crate) fn observer(self) -> Option<&'a dyn Observer> {
        if AUDIT { self.engine.observation.0.get().map(|observer| &**observer) } else { None }
    }

    #[inline]
    pub(crate) fn tell(self, fact: &Fact<'_>) {
        if let Fact::Miss { key, is_forced, .. } = *fact
            && Self::may_trace()
        {
            self.trace_miss(key, is_forced);
        }
        if let Some(observer) = self.observer() {
            observer.record(self.engine, fact);
        }
    }

    /// Calls `listener` for the events that pass `filter`.
    pub(crate) fn listen(self, filter: Filter, listener: impl EventListener) -> ListenerHandle {
        // In standby the threads of the cache do not run, so no change of another process would be heard.
        self.engine.config.standby.end();
        self.engine.events.listen(filter, listener)
    }

    /// Subscribes to the events that pass `filter`.
    pub(crate) fn subscribe(self, filter: Filter) -> CacheEvents {
        // In standby the threads of the cache do not run, so no change of another process would be heard.
        self.engine.config.standby.end();
        self.engine.events.subscribe(filter)
    }

    /// Reports a read to those who watch: event subscribers, the log, and the sample of accesses. Do not call
    /// it under a lock.
    ///
    /// If nobody watches, this costs a single atomic load.
    #[inline]
    pub(crate) fn report_read(self, kind: CacheEventKind, key: KeyRef<'_>, entry: Option<&Entry>) {
        let watched = self.engine.events.watched();
        if !watched.is_nothing() && (watched.samples(key.hash()) || watched.wants_read(kind)) {
            self.report_watched_read(watched, kind, key, entry);
        }
    }

    #[cold]
    fn report_watched_read(
        self,
        watched: Watched,
        kind: CacheEventKind,
        key: KeyRef<'_>,
        entry: Option<&Entry>,
    ) {
        // The sample is about the capacity of the common store, so functions with their own size stay out.
        if watched.samples(key.hash()) && self.engine.memory.partitions.of(key.as_key()).is_none() {
            self.tell(&Fact::Access { key, entry });
        }
        if watched.is_logged() {
            self.trace_hit(kind, key);
        }
        self.emit(kind, CacheEventOrigin::Local, key.as_key(), entry);
    }

    /// Records accesses to all keys whose hash has an upper half below `threshold`. 0 turns this off.
    pub(crate) fn sample_below(self, threshold: u32) {
        self.engine.events.sample_below(threshold);
    }

    /// Records that the loader of `function` has read a key, in any cache. Only the first segment is kept,
    /// which names the function of that key.
    pub(in crate::engine) fn record_read(self, function: Option<&Arc<Counters>>, key: &str) {
        self.engine.tally.profile(function).record_read(key.split(':').next().unwrap_or_default());
    }

    /// Records how long a load took, successful or not. `is_awaited`: a caller waited for it.
    #[inline]
    pub(crate) fn record_load(self, function: Option<&Arc<Counters>>, nanos: u64, is_awaited: bool) {
        if self.observer().is_some() {
            let profile = self.engine.tally.profile(function);
            profile.loads.add(nanos);
            if is_awaited {
                profile.add_waiting(nanos);
            }
        }
    }

    /// Records how long a caller waited for the load of another caller.
    pub(crate) fn record_waiting(self, function: Option<&Arc<Counters>>, nanos: u64) {
        if self.observer().is_some() {
            self.engine.tally.profile(function).add_waiting(nanos);
        }
    }

    /// Tells the audits and the observer of an invalidation. Call it after the cache was changed.
    pub(in crate::engine) fn record_invalidation(
        self,
        scope: Scope,
        target: Key<'_>,
        entries: Option<u64>,
        by: Initiator<'_>,
    ) {
        if Self::may_trace() {
            self.trace_invalidation(scope, target, by);
        }
        self.engine.tell_checkers(scope, target, by);
        self.tell(&Fact::Invalidation { scope, target, entries, by });
    }

    /// Publishes the event of a change. The caller must drop `wakes` after it has released its locks.
    #[inline]
    pub(in crate::engine) fn emit_event(
        self,
        change: Change<'_>,
        wakes: &mut Wakes,
        parts: impl FnOnce() -> Parts,
    ) {
        self.engine
            .events
            .publish(change.kind, change.by.origin(), wakes, || change.by.add_publisher(parts()));
    }

    /// Emits an event about a key that was not changed, such as a started load. Do not call it under a lock.
    /// For reads use [`report_read`](Self::report_read).
    #[inline]
    pub(crate) fn emit(
        self,
        kind: CacheEventKind,
        origin: CacheEventOrigin,
        key: Key<'_>,
        entry: Option<&Entry>,
    ) {
        if self.engine.events.wants(kind) {
            self.emit_wanted(kind, origin, key.as_str(), entry);
        }
    }

    #[cold]
    fn emit_wanted(self, kind: CacheEventKind, origin: CacheEventOrigin, key: &str, entry: Option<&Entry>) {
        let parts = || {
            let key = CacheKey::from_text(key);
            match entry {
                Some(entry) => Parts::entry(key, &entry.tags),
                None => Parts::key(key),
            }
        };
        self.engine.events.publish(kind, origin, &mut Wakes::default(), parts);
    }

    /// Publishes an event. Do not call it under a lock.
    pub(in crate::engine) fn emit_now(
        self,
        kind: CacheEventKind,
        by: Initiator<'_>,
        parts: impl FnOnce() -> Parts,
    ) {
        self.emit_event(Change { kind, by }, &mut Wakes::default(), parts);
    }
}
