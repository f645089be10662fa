//! Annotated functions and the thread-local cache (`memory/hot_cache`): a hit without a string key.

#![allow(clippy::inline_always, reason = "a call that is not inlined copies the value of a hit once more")]

use super::function::Values;
use super::locate::Located;
use super::{CachedFn, Entries, OutputOf, Returned, ValueOf};
use crate::cache::key_ops::KeyOps;
use crate::entry::Entry;
use crate::entry::cached::{Origin, Source};
use crate::entry::load_policy::Decision;
use crate::event::Count;
use crate::fault_injection::{PlantedBug, planted};
use crate::functions::call_site::CallSite;
use crate::functions::function_state::FunctionState;
use crate::functions::runtime::{Runtime, installed_state, with_function};
use crate::key::{CompactKey, KeyBuf, KeyHead, KeyParts, KeyRef};
use crate::load::Lookup;
use crate::memory::{HotCache, Quota, ThisThread};

/// The thread-local cache, for one look-up. A hit borrows its value from it.
#[inline(always)]
pub fn this_thread() -> ThisThread {
    ThisThread::take()
}

/// A thread-local hit. Its value is not copied yet.
#[allow(missing_debug_implementations, reason = "the return type of a function need not implement it")]
pub struct HotHit<'t, F: CachedFn> {
    value: &'t ValueOf<F>,
    entry: &'t Entry,
    site: &'static CallSite,
}

impl<F: CachedFn> HotHit<'_, F> {
    /// The return value of the call.
    ///
    /// Generated code returns it at once. So the compiler copies the value to the place of the return value,
    /// and not to places in between.
    #[inline(always)]
    pub fn output(self) -> OutputOf<F> {
        F::Returned::join(Ok(self.value.clone()), || origin(self.site, self.entry))
    }
}

/// The source and age of a hit, for the few return types that show it.
#[inline(never)]
fn origin(site: &'static CallSite, entry: &Entry) -> Origin {
    let age = with_function(site, |state| Some(KeyOps::raw(&state?.cache.as_ref()?.engine).age(entry)));
    Origin { source: Source::Hit, age: age.unwrap_or_default() }
}

impl<F: CachedFn> Entries<'_, F> {
    /// Looks for the value of a call in the thread-local cache. If it is not there, the call must ask the
    /// store, which also counts it.
    ///
    /// `write_key` is a closure that nothing else calls, so the compiler always inlines it.
    #[inline(always)]
    pub fn look_in_hot_cache<'t>(
        &self,
        thread: &'t ThisThread,
        write_key: impl FnOnce(&mut KeyBuf),
    ) -> Option<HotHit<'t, F>> {
        self.find_in_hot_cache::<false>(thread, write_key)
    }

    /// Like [`look_in_hot_cache`](Self::look_in_hot_cache), for functions with refresh windows: their load
    /// policy decides whether a value is a hit.
    #[inline(always)]
    pub fn look_in_hot_cache_and_windows<'t>(
        &self,
        thread: &'t ThisThread,
        write_key: impl FnOnce(&mut KeyBuf),
    ) -> Option<HotHit<'t, F>> {
        self.find_in_hot_cache::<true>(thread, write_key)
    }

    #[inline(always)]
    fn find_in_hot_cache<'t, const WINDOWS: bool>(
        &self,
        thread: &'t ThisThread,
        write_key: impl FnOnce(&mut KeyBuf),
    ) -> Option<HotHit<'t, F>> {
        let Values { site, format, .. } = self.function.describe().values;
        let hot_cache = thread.hot_cache()?;
        if self.declined || self.cache.is_some() {
            return None;
        }
        let mut key = KeyBuf::only_compact();
        write_key(&mut key);
        let key = key.compact();
        let found = match key.short() {
            Some([kinds, first, second, third]) if Runtime::is_any_scoped() => {
                find_in_scope::<WINDOWS>(hot_cache, site, kinds, first, second, third)
            }
            Some(key) => find::<WINDOWS>(hot_cache, site, installed_state(site)?, KeyHead::parts_of(key)),
            None => find_long::<WINDOWS>(hot_cache, site, key),
        };
        let entry = found?;
        // Only types with the same name could fail here. `offer` has checked that the entry contains its
        // value.
        let value = entry.stored.value_in_entry(&format)?;
        Some(HotHit { value, entry, site })
    }
}

/// Finds the entry of a short key in a program whose runtime may have a scope. All arguments fit into
/// registers, so that an ordinary hit does not write them to memory.
#[inline(never)]
fn find_in_scope<'t, const WINDOWS: bool>(
    hot_cache: &'t HotCache,
    site: &'static CallSite,
    kinds: u64,
    first: u64,
    second: u64,
    third: u64,
) -> Option<&'t Entry> {
    let key = KeyHead::parts_of([kinds, first, second, third]);
    with_function(site, |state| find::<WINDOWS>(hot_cache, site, state?, key))
}

/// Finds the entry of a long key. Not inlined, so that the code of the function stays short.
#[inline(never)]
fn find_long<'t, const WINDOWS: bool>(
    hot_cache: &'t HotCache,
    site: &'static CallSite,
    key: &CompactKey,
) -> Option<&'t Entry> {
    // `with_function` would do for both, but also prepares to drop the runtime of a scope.
    if Runtime::is_any_scoped() {
        return with_function(site, |state| find::<WINDOWS>(hot_cache, site, state?, key.parts()));
    }
    find::<WINDOWS>(hot_cache, site, installed_state(site)?, key.parts())
}

/// Finds the entry of a call, and counts the hit.
#[inline(always)]
fn find<'t, const WINDOWS: bool>(
    hot_cache: &'t HotCache,
    site: &'static CallSite,
    state: &FunctionState,
    key: KeyParts<'_>,
) -> Option<&'t Entry> {
    let engine = &state.cache.as_ref()?.engine;
    let found =
        engine.memory.find_in_hot_cache(hot_cache, (state.space, Quota::Usual), key, &engine.validity)?;
    let is_hit = if WINDOWS {
        found.entry.decide(state.load_policy(site), || engine.coarse_now()) == Decision::Hit
    } else {
        found.entry.is_fresh(|| engine.coarse_now())
    };
    if !is_hit && !planted(PlantedBug::HotCacheIgnoresTime) {
        return None;
    }
    // The cache includes the counters of its functions.
    state.counters().increment(Count::Hit);
    found.record_hit();
    Some(found.entry)
}

/// Offers the entry of a hit to the thread-local cache. Hits there do not ask whether the function is
/// bypassed, nor whether an entry without a namespace was cleared.
#[inline]
pub(super) fn offer<V: 'static>(
    located: &Located<'_>,
    key: KeyRef<'_>,
    written: &KeyBuf,
    lookup: &Lookup,
    values: &Values<V>,
) {
    if let Some(entry) = lookup.for_hot_cache(located.space, key, &values.format)
        && !located.state.is_bypassed()
        && entry.tag_versions.have_namespace()
        && entry.stored.value_in_entry(&values.format).is_some()
    {
        located.engine.memory.offer_to_hot_cache(
            (located.space, Quota::Usual),
            written.compact(),
            lookup.snapshot,
            entry,
        );
    }
}
