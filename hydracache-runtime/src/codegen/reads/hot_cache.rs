//! Annotated functions and the thread-local cache (`engine/hot_hit.rs`): a hit without the text of its key.
//!
//! A number that the thread-local cache lacks is looked up in the store here too, with the same checks.

#![allow(clippy::inline_always, reason = "a call that is not inlined copies the value of a hit once more")]
#![allow(clippy::question_mark, reason = "`?` would compile more code for each function")]

use std::time::Duration;

use super::locate::Located;
use super::request::Request;
use crate::base::sync::Arc;
use crate::cache::HydraCache;
use crate::cache::key_ops::KeyOps;
use crate::codegen::function::Values;
use crate::codegen::{CachedFn, Entries, OutputOf, Returned};
use crate::engine::Engine;
use crate::entry::Entry;
use crate::entry::cached::{Origin, Source};
use crate::entry::value::Format;
use crate::event::Count;
use crate::functions::descriptors::call_site::CallSite;
use crate::functions::runtime::CurrentFunction;
use crate::functions::runtime::function_state::FunctionState;
use crate::key::{CallKey, CompactKey, Key, KeyBuf, KeyHead, KeyParts, KeyRef};
use crate::memory::{HotEntry, HotSlot, KeySpace};

impl<F: CachedFn> Entries<'_, F> {
    /// The return value of a call, if it is a usual hit. Otherwise the call must ask the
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

    /// The stack of WebAssembly cannot grow, so the buffer of the key must not stay there during a recursion.
    #[cfg_attr(target_family = "wasm", inline(never))]
    #[cfg_attr(not(target_family = "wasm"), inline(always))]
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
        let Some(mut candidate) = Candidate::find(&function, (site, format), self.cache, &key) else {
            return None;
        };
        let Some(mut hit) = candidate.hit(site, WINDOWS) else { return None };
        // Only types with the same name could fail here, because `suits` has checked it.
        let Some(value) = hit.entry.stored.value_in_entry::<F::Value>(format) else { return None };
        let origin = hit.count(self.cache.is_some(), F::Returned::SHOWS_ORIGIN);
        Some(F::Returned::join(Ok(value.clone()), origin))
    }
}

/// The entry of a call, which it may or may not return.
struct Candidate<'a> {
    held: Held<'a>,
    state: &'a FunctionState,
    engine: &'a Arc<Engine>,
}

enum Held<'a> {
    InSlot(HotSlot<'a>),
    InStore(Arc<Entry>),
}

/// An entry that a call may return.
struct Hit<'a> {
    entry: &'a Entry,
    in_slot: Option<HotEntry<'a>>,
    state: &'a FunctionState,
    engine: &'a Arc<Engine>,
}

// A debug build would compile an inlined method again for each function.
impl<'a> Candidate<'a> {
    #[cfg_attr(debug_assertions, inline)]
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn find(
        function: &'a CurrentFunction,
        (site, format): (&'static CallSite, &Format),
        cache: Option<&'a HydraCache>,
        key: &KeyBuf,
    ) -> Option<Self> {
        let state = function.state().filter(|state| !state.is_bypassed())?;
        let engine = &cache.or(state.cache.as_ref())?.engine;
        let slot = match key.compact().short() {
            Some(key) => engine.memory.hot_caches.find(state.space, KeyHead::parts_of(key)),
            None => find_long(engine, state.space, key.compact()),
        };
        let held = match slot {
            Some(slot) => Held::InSlot(slot),
            None => Held::InStore(find_in_store(engine, state.space, site, format, key.only_number()?)?),
        };
        Some(Self { held, state, engine })
    }

    #[cfg_attr(debug_assertions, inline)]
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn hit(&mut self, site: &'static CallSite, in_windows: bool) -> Option<Hit<'_>> {
        let (state, engine) = (self.state, self.engine);
        let (entry, in_slot) = match &mut self.held {
            Held::InSlot(slot) => slot.entry().map(|found| (found.entry, Some(found)))?,
            Held::InStore(entry) => (&**entry, None),
        };
        let least_hash = || in_slot.as_ref().map_or(u64::MAX, HotEntry::least_hash);
        let is_hit =
            engine
                .is_hot_hit(entry, least_hash, in_windows.then(|| state.load_policy(site)), || site.prefix());
        is_hit.then_some(Hit { entry, in_slot, state, engine })
    }
}

impl Hit<'_> {
    #[cfg_attr(debug_assertions, inline)]
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn count(&mut self, is_in_other_cache: bool, needs_age: bool) -> Origin {
        self.entry.record_use();
        match &mut self.in_slot {
            Some(found) => found.record_hit(),
            None => self.entry.record_hits(1),
        }
        if is_in_other_cache {
            self.engine.count(Some(self.state.counters()), Count::Hit);
        } else {
            // The cache of a function includes its counters.
            self.state.counters().increment(Count::Hit);
        }
        let age = if needs_age { KeyOps::raw(self.engine).age(self.entry) } else { Duration::ZERO };
        Origin { source: Source::Hit, age }
    }
}

/// The entry of a number that the thread-local cache lacks. It is offered to that cache.
#[inline(never)]
fn find_in_store(
    engine: &Engine,
    space: KeySpace,
    site: &'static CallSite,
    format: &Format,
    number: u64,
) -> Option<Arc<Entry>> {
    let key = site.stem.with(number)?;
    let key = engine.key(Key::Number(&key));
    let entry = engine
        .memory
        .peek_marking(key)
        .filter(|entry| suits(entry, format) && !engine.is_watched(key.hash()))?;
    engine.memory.hot_caches.offer(space, KeyParts::of_number(number), key.hash(), &entry);
    Some(entry)
}

/// Not inlined, so that the code of the function stays short.
#[inline(never)]
fn find_long<'e>(engine: &'e Engine, space: KeySpace, key: &CompactKey) -> Option<HotSlot<'e>> {
    engine.memory.hot_caches.find(space, key.parts())
}

/// Offers the entry of a hit to the thread-local cache.
#[inline]
pub(in crate::codegen) fn offer(
    located: &Located<'_>,
    key: KeyRef<'_>,
    written: &CallKey<'_>,
    entry: &Arc<Entry>,
    values: &Values,
) {
    if suits(entry, values.format) {
        located.engine.memory.hot_caches.offer(
            located.state.space,
            written.compact().parts(),
            key.hash(),
            entry,
        );
    }
}

/// The hits of this file do not ask whether an entry without a namespace was cleared, and decode nothing.
#[inline]
fn suits(entry: &Entry, format: &Format) -> bool {
    entry.tags.have_namespace() && entry.stored.has_in_entry(format)
}
