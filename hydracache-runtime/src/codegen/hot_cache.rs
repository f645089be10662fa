//! Annotated functions and the thread-local cache (`engine/hot_hit.rs`): a hit without a string key.

#![allow(clippy::inline_always, reason = "a call that is not inlined copies the value of a hit once more")]
#![allow(clippy::question_mark, reason = "`?` would compile more code for each function")]

use std::time::Duration;

use super::function::Values;
use super::locate::Located;
use super::request::Request;
use super::{CachedFn, Entries, OutputOf, Returned};
use crate::base::sync::Arc;
use crate::cache::HydraCache;
use crate::cache::key_ops::KeyOps;
use crate::engine::Engine;
use crate::entry::Entry;
use crate::entry::cached::{Origin, Source};
use crate::event::Count;
use crate::functions::call_site::CallSite;
use crate::functions::function_state::FunctionState;
use crate::functions::runtime::CurrentFunction;
use crate::key::{CallKey, CompactKey, KeyBuf, KeyHead, KeyRef};
use crate::memory::{HotEntry, HotSlot, KeySpace};

impl<F: CachedFn> Entries<'_, F> {
    /// The return value of a call, from the thread-local cache. If it is not there, the call must ask the
    /// store, which also counts it.
    ///
    /// `write_key` is a closure that nothing else calls, so the compiler always inlines it.
    #[inline(always)]
    pub fn look_in_hot_cache(&self, write_key: impl FnOnce(&mut KeyBuf)) -> Option<OutputOf<F>> {
        self.find_in_hot_cache::<false>(write_key)
    }

    /// Like [`look_in_hot_cache`](Self::look_in_hot_cache), for functions with refresh windows: their load
    /// policy decides whether a value is a hit.
    #[inline(always)]
    pub fn look_in_hot_cache_and_windows(&self, write_key: impl FnOnce(&mut KeyBuf)) -> Option<OutputOf<F>> {
        self.find_in_hot_cache::<true>(write_key)
    }

    #[inline(always)]
    fn find_in_hot_cache<const WINDOWS: bool>(
        &self,
        write_key: impl FnOnce(&mut KeyBuf),
    ) -> Option<OutputOf<F>> {
        let Values { site, format, .. } = self.function.describe().values;
        if self.declined || Request::is_pending() {
            return None;
        }
        let mut key = KeyBuf::only_compact();
        write_key(&mut key);
        let function = CurrentFunction::of(site);
        let Some(mut slot) = Slot::find(&function, self.cache, &key) else { return None };
        let Some(mut hit) = slot.hit(site, WINDOWS) else { return None };
        // Only types with the same name could fail here, because `offer` has checked it.
        let Some(value) = hit.found.entry.stored.value_in_entry::<F::Value>(format) else { return None };
        let origin = hit.count(self.cache.is_some(), F::Returned::SHOWS_ORIGIN);
        Some(F::Returned::join(Ok(value.clone()), origin))
    }
}

/// The locked slot of a call.
struct Slot<'a> {
    locked: HotSlot<'a>,
    state: &'a FunctionState,
    engine: &'a Arc<Engine>,
}

/// An entry that a call may return.
struct Hit<'a> {
    found: HotEntry<'a>,
    state: &'a FunctionState,
    engine: &'a Arc<Engine>,
}

// A debug build would compile an inlined method again for each function.
impl<'a> Slot<'a> {
    #[cfg_attr(debug_assertions, inline)]
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn find(function: &'a CurrentFunction, cache: Option<&'a HydraCache>, key: &KeyBuf) -> Option<Self> {
        let state = function.state().filter(|state| !state.is_bypassed())?;
        let engine = &cache.or(state.cache.as_ref())?.engine;
        let locked = match key.compact().short() {
            Some(key) => engine.memory.hot_caches.find(state.space, KeyHead::parts_of(key)),
            None => find_long(engine, state.space, key.compact()),
        }?;
        Some(Self { locked, state, engine })
    }

    #[cfg_attr(debug_assertions, inline)]
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn hit(&mut self, site: &'static CallSite, in_windows: bool) -> Option<Hit<'_>> {
        let (found, state, engine) = (self.locked.entry()?, self.state, self.engine);
        let is_hit = engine.is_hot_hit(&found, in_windows.then(|| state.load_policy(site)), || site.prefix());
        is_hit.then_some(Hit { found, state, engine })
    }
}

impl Hit<'_> {
    #[cfg_attr(debug_assertions, inline)]
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn count(&mut self, is_in_other_cache: bool, needs_age: bool) -> Origin {
        self.found.record_hit();
        if is_in_other_cache {
            self.engine.count(Some(self.state.counters()), Count::Hit);
        } else {
            // The cache of a function includes its counters.
            self.state.counters().increment(Count::Hit);
        }
        let age = if needs_age { KeyOps::raw(self.engine).age(self.found.entry) } else { Duration::ZERO };
        Origin { source: Source::Hit, age }
    }
}

/// Not inlined, so that the code of the function stays short.
#[inline(never)]
fn find_long<'e>(engine: &'e Engine, space: KeySpace, key: &CompactKey) -> Option<HotSlot<'e>> {
    engine.memory.hot_caches.find(space, key.parts())
}

/// Offers the entry of a hit to the thread-local cache. Hits there do not ask whether an entry without a
/// namespace was cleared.
#[inline]
pub(super) fn offer(
    located: &Located<'_>,
    key: KeyRef<'_>,
    written: &CallKey<'_>,
    entry: &Arc<Entry>,
    values: &Values,
) {
    if entry.tags.have_namespace() && entry.stored.has_in_entry(values.format) {
        located.engine.memory.hot_caches.offer(located.state.space, written.compact(), key, entry);
    }
}
