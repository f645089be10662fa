//! What the core tells those who watch it: event subscribers, the profiles of functions, and an [`Observer`].

use std::any::Any;

use crate::base::sync::Arc;
use crate::engine::{Engine, Initiator};
use crate::entry::Entry;
use crate::event::{
    CacheEventKind, CacheEventOrigin, CacheEvents, Counters, EventListener, Filter, ListenerHandle,
    MissReason, Profile, Watched,
};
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

impl Engine {
    /// The id of the cache, unique in this process.
    pub(crate) fn id(&self) -> u64 {
        self.id
    }

    /// The observer of the cache. Only the first call creates one, which is never replaced.
    pub(crate) fn observe_with(&self, observer: impl FnOnce() -> Box<dyn Observer>) -> &dyn Observer {
        &**self.observer.get_or_init(observer)
    }

    #[inline]
    pub(crate) fn observer(&self) -> Option<&dyn Observer> {
        self.observer.get().map(|observer| &**observer)
    }

    #[inline]
    pub(crate) fn tell(&self, fact: &Fact<'_>) {
        if let Fact::Miss { key, is_forced, .. } = *fact
            && Self::may_trace()
        {
            self.trace_miss(key, is_forced);
        }
        if let Some(observer) = self.observer() {
            observer.record(self, fact);
        }
    }

    /// The profile of a function, or that of this cache for keys without a function.
    pub(crate) fn profile<'a>(&'a self, function: Option<&'a Arc<Counters>>) -> &'a Profile {
        let counters: &Counters = match function {
            Some(function) => function,
            None => &self.tally.direct,
        };
        counters.recorded_profile()
    }

    /// Calls `listener` for the events that pass `filter`.
    pub(crate) fn listen(&self, filter: Filter, listener: impl EventListener) -> ListenerHandle {
        // In standby the threads of the cache do not run, so no change of another process would be heard.
        self.config.standby.end();
        self.events.listen(filter, listener)
    }

    /// Subscribes to the events that pass `filter`.
    pub(crate) fn subscribe(&self, filter: Filter) -> CacheEvents {
        // In standby the threads of the cache do not run, so no change of another process would be heard.
        self.config.standby.end();
        self.events.subscribe(filter)
    }

    /// Reports a read to those who watch: event subscribers, the log, and the sample of accesses. Do not call
    /// it under a lock.
    ///
    /// If nobody watches, this costs a single atomic load.
    #[inline]
    pub(crate) fn report_read(&self, kind: CacheEventKind, key: KeyRef<'_>, entry: Option<&Entry>) {
        let watched = self.events.watched();
        if !watched.is_nothing() && (watched.samples(key.hash()) || watched.wants_read(kind)) {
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
        // The sample is about the capacity of the common store, so functions with their own size stay out.
        if watched.samples(key.hash()) && self.memory.partitions.of(key.as_key()).is_none() {
            self.tell(&Fact::Access { key, entry });
        }
        if watched.is_logged() {
            self.trace_hit(kind, key);
        }
        self.emit(kind, CacheEventOrigin::Local, key.as_key(), entry);
    }

    /// Records accesses to all keys whose hash has an upper half below `threshold`. 0 turns this off.
    pub(crate) fn sample_below(&self, threshold: u32) {
        self.events.sample_below(threshold);
    }

    /// Records that the loader of `function` has read a key, in any cache. Only the first segment is kept,
    /// which names the function of that key.
    pub(in crate::engine) fn record_read(&self, function: Option<&Arc<Counters>>, key: &str) {
        self.profile(function).record_read(key.split(':').next().unwrap_or_default());
    }

    /// Records how long a load took, successful or not. `is_awaited`: a caller waited for it.
    #[inline]
    pub(crate) fn record_load(&self, function: Option<&Arc<Counters>>, nanos: u64, is_awaited: bool) {
        if self.observer().is_some() {
            let profile = self.profile(function);
            profile.loads.add(nanos);
            if is_awaited {
                profile.add_waiting(nanos);
            }
        }
    }

    /// Records how long a caller waited for the load of another caller.
    pub(crate) fn record_waiting(&self, function: Option<&Arc<Counters>>, nanos: u64) {
        if self.observer().is_some() {
            self.profile(function).add_waiting(nanos);
        }
    }

    /// Tells the audits and the observer of an invalidation. Call it after the cache was changed.
    pub(in crate::engine) fn record_invalidation(
        &self,
        scope: Scope,
        target: Key<'_>,
        entries: Option<u64>,
        by: Initiator<'_>,
    ) {
        if Self::may_trace() {
            self.trace_invalidation(scope, target, by);
        }
        self.tell_checkers(scope, target, by);
        self.tell(&Fact::Invalidation { scope, target, entries, by });
    }
}
