//! Annotated functions and the thread-local cache (`engine/hot_hit.rs`): a hit without a string key.

#![allow(clippy::inline_always, reason = "a call that is not inlined copies the value of a hit once more")]

use super::function::Values;
use super::locate::Located;
use super::request::Request;
use super::{CachedFn, Entries, OutputOf, Returned};
use crate::cache::key_ops::KeyOps;
use crate::engine::Engine;
use crate::entry::Entry;
use crate::entry::cached::{Origin, Source};
use crate::event::Count;
use crate::functions::runtime::CurrentFunction;
use crate::key::{CompactKey, KeyBuf, KeyHead, KeyRef};
use crate::memory::{HotSlot, KeySpace};
use crate::sync::Arc;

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
        let state = function.state().filter(|state| !state.is_bypassed())?;
        let engine = &self.cache.or(state.cache.as_ref())?.engine;
        let mut slot = match key.compact().short() {
            Some(key) => engine.memory.hot_caches.find(state.space, KeyHead::parts_of(key)),
            None => find_long(engine, state.space, key.compact()),
        }?;
        let mut found = slot.entry()?;
        if !engine.is_hot_hit(&found, WINDOWS.then(|| state.load_policy(site)), || site.prefix()) {
            return None;
        }
        // Only types with the same name could fail here, because `offer` has checked it.
        let value = found.entry.stored.value_in_entry(&format)?;
        found.record_hit();
        match self.cache {
            // The cache of a function includes its counters.
            None => state.counters().increment(Count::Hit),
            Some(_) => engine.count(Some(state.counters()), Count::Hit),
        }
        let origin = || Origin { source: Source::Hit, age: KeyOps::raw(engine).age(found.entry) };
        Some(F::Returned::join(Ok(value.clone()), origin))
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
pub(super) fn offer<V: 'static>(
    located: &Located<'_>,
    key: KeyRef<'_>,
    written: &KeyBuf,
    entry: &Arc<Entry>,
    values: &Values<V>,
) {
    if entry.tag_versions.have_namespace() && entry.stored.value_in_entry(&values.format).is_some() {
        located.engine.memory.hot_caches.offer(located.state.space, written.compact(), key, entry);
    }
}
