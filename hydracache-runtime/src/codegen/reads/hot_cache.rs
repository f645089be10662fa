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
use crate::entry::database::Database;
use crate::entry::value::Format;
use crate::event::Count;
use crate::functions::descriptors::call_site::CallSite;
use crate::functions::descriptors::function_state::FunctionState;
use crate::functions::runtime::CurrentFunction;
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

    /// The whole of a thread-local hit. With `WINDOWS`, the load policy decides what a hit is.
    ///
    /// WebAssembly does not inline this function. Its stack cannot grow, so the buffer of the key must not
    /// stay there during a recursion.
    #[cfg_attr(target_family = "wasm", inline(never))]
    #[cfg_attr(not(target_family = "wasm"), inline(always))]
    fn find_in_hot_cache<const WINDOWS: bool>(
        &self,
        write_key: impl FnOnce(&mut KeyBuf),
    ) -> Option<OutputOf<F>> {
        let Values { site, format, .. } = self.function.describe().values;
        // Only the look-up in the store counts a bypass, and takes the request of `fetch` or `refresh`.
        if self.declined || Request::is_pending() {
            return None;
        }
        let mut key = KeyBuf::only_compact();
        write_key(&mut key);
        let function = CurrentFunction::of(site);
        let Some(mut candidate) = Candidate::find(&function, site, format, self.cache, &key) else {
            return None;
        };
        let Some(mut hit) = candidate.hit(site, WINDOWS, self.function.database()) else { return None };
        // Only types with the same name could fail here, because `suits` has checked it.
        let Some(value) = hit.entry.stored.value_in_entry::<F::Value>(format) else { return None };
        let origin = hit.count(self.cache.is_some(), F::Returned::SHOWS_ORIGIN);
        Some(F::Returned::join(Ok(value.clone()), origin))
    }
}

/// The entry that was found for a call. [`hit`](Self::hit) decides whether the call may return it.
struct Candidate<'a> {
    held: Held<'a>,
    state: &'a FunctionState,
    engine: &'a Arc<Engine>,
}

/// Where a candidate was found.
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
    /// Looks in the thread-local cache, and for a key that is one number also in the store. `cache` is that
    /// of `cache = expression`.
    #[cfg_attr(debug_assertions, inline)]
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn find(
        function: &'a CurrentFunction,
        site: &'static CallSite,
        format: &Format,
        cache: Option<&'a HydraCache>,
        key: &KeyBuf,
    ) -> Option<Self> {
        let state = function.state()?;
        if state.is_bypassed() {
            return None;
        }
        let engine = &cache.or(state.cache.as_ref())?.engine;
        let slot = match key.compact().short() {
            Some(key) => engine.memory.hot_caches.find(state.space, KeyHead::parts_of(key)),
            None => find_long(engine, state.space, key.compact()),
        };
        let held = match slot {
            Some(slot) => Held::InSlot(slot),
            None => {
                // The store needs the text of any other key, and that is not written here.
                let number = key.only_number()?;
                Held::InStore(find_in_store(engine, state.space, site, format, number)?)
            }
        };
        Some(Self { held, state, engine })
    }

    /// The entry, if the engine allows a hit without a look-up in the store.
    #[cfg_attr(debug_assertions, inline)]
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn hit(
        &mut self,
        site: &'static CallSite,
        in_windows: bool,
        database: Option<Database>,
    ) -> Option<Hit<'_>> {
        let state = self.state;
        let engine = self.engine;
        let (entry, in_slot) = match &mut self.held {
            Held::InSlot(slot) => {
                let found = slot.entry()?;
                (found.entry, Some(found))
            }
            Held::InStore(entry) => (&**entry, None),
        };
        if !entry.is_for(database) {
            return None;
        }
        // The hash tells the engine whether the key is watched. `find_in_store` has asked that already.
        let least_hash = || in_slot.as_ref().map_or(u64::MAX, HotEntry::least_hash);
        let policy = if in_windows { Some(state.load_policy(site)) } else { None };
        let is_hit = engine.is_hot_hit(entry, least_hash, policy, || site.prefix());
        is_hit.then_some(Hit { entry, in_slot, state, engine })
    }
}

impl Hit<'_> {
    /// Counts the hit for the entry, the function and the cache. The age in the result is zero unless the
    /// caller `needs_age`, which spares other hits the clock.
    #[cfg_attr(debug_assertions, inline)]
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn count(&mut self, is_in_other_cache: bool, needs_age: bool) -> Origin {
        self.entry.record_use();
        match &mut self.in_slot {
            Some(found) => found.record_hit(),
            None => self.entry.record_hits(1),
        }
        if is_in_other_cache {
            self.engine.tally.count(Some(self.state.counters()), Count::Hit);
        } else {
            // The cache of a function includes its counters.
            self.state.counters().increment(Count::Hit);
        }
        let age = if needs_age { KeyOps::raw(self.engine).age(self.entry) } else { Duration::ZERO };
        Origin { source: Source::Hit, age }
    }
}

/// Finds the entry of a number that the thread-local cache lacks, and offers the entry to that cache.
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
    let entry = engine.memory.peek_marking(key)?;
    // The hit of a watched key must be announced, which only the usual look-up does.
    if !suits(&entry, format) || engine.is_watched(key.hash()) {
        return None;
    }
    engine.memory.hot_caches.offer(space, KeyParts::of_number(number), key.hash(), &entry);
    Some(entry)
}

/// Finds the slot of a long key. Not inlined, so that the code of each cached function stays short.
#[inline(never)]
fn find_long<'e>(engine: &'e Engine, space: KeySpace, key: &CompactKey) -> Option<HotSlot<'e>> {
    engine.memory.hot_caches.find(space, key.parts())
}

/// Offers the entry of a hit to the thread-local cache.
#[inline]
pub(in crate::codegen) fn offer(
    located: &Located<'_>,
    key: KeyRef<'_>,
    call_key: &CallKey<'_>,
    entry: &Arc<Entry>,
    values: &Values,
) {
    if suits(entry, values.format) {
        located.engine.memory.hot_caches.offer(
            located.state.space,
            call_key.compact().parts(),
            key.hash(),
            entry,
        );
    }
}

/// Whether the hits of this file can return the entry. They do not ask whether an entry without a namespace
/// was cleared, and they decode nothing.
#[inline]
fn suits(entry: &Entry, format: &Format) -> bool {
    entry.tags.have_namespace() && entry.stored.has_in_entry(format)
}
