//! The manual API and the thread-local cache (`memory/hot_cache`): a hit without the store's hash or a lock.

#![allow(clippy::inline_always, reason = "a call that is not inlined copies the value of a hit once more")]

use super::KeyOps;
use crate::entry::Entry;
use crate::entry::load_policy::{Decision, LoadPolicy};
use crate::entry::value::ValueFormat;
use crate::event::Count;
use crate::fault_injection::{PlantedBug, planted};
use crate::key::{CompactKey, KeyHead, KeyParts, KeyRef};
use crate::load::Lookup;
use crate::memory::{FoundInHotCache, HotCache, Quota, ThisThread};

impl KeyOps<'_> {
    /// The fresh value of a key in the thread-local cache. Counts a hit, but no miss.
    #[inline(always)]
    pub(crate) fn in_hot_cache<'t, T: 'static>(
        &self,
        thread: &'t ThisThread,
        text: &str,
        format: &ValueFormat<T>,
    ) -> Option<&'t T> {
        self.in_hot_cache_if(thread, text, format, None, |_| true).map(|(_, value)| value)
    }

    /// As [`in_hot_cache`](Self::in_hot_cache), for a value that the caller accepts and its policy does not
    /// refresh.
    #[inline(always)]
    pub(super) fn in_hot_cache_if<'t, T: 'static>(
        &self,
        thread: &'t ThisThread,
        text: &str,
        format: &ValueFormat<T>,
        policy: Option<&LoadPolicy>,
        accepts: impl FnOnce(&T) -> bool,
    ) -> Option<(&'t Entry, &'t T)> {
        let (hot_cache, quota, now) = (thread.hot_cache()?, Quota::of::<T>(), || self.engine.coarse_now());
        let found = match KeyHead::parts_of_text(text) {
            Some(key) => self.find(hot_cache, quota, key),
            None => self.find_any_text(hot_cache, quota, text),
        }?;
        let (entry, value) = (found.entry, found.entry.stored.decoded(format)?);
        let is_fresh =
            policy.map_or_else(|| entry.is_fresh(now), |policy| entry.decide(policy, now) == Decision::Hit);
        if !is_fresh
            || (self.is_cleared(entry) && !planted(PlantedBug::HotCacheIgnoresView))
            || !accepts(value)
        {
            return None;
        }
        self.count(Count::Hit);
        found.record_hit();
        Some((entry, value))
    }

    #[inline(always)]
    fn find<'t>(
        &self,
        hot_cache: &'t HotCache,
        quota: Quota,
        key: KeyParts<'_>,
    ) -> Option<FoundInHotCache<'t>> {
        let memory = &self.engine.memory;
        memory.find_in_hot_cache(hot_cache, (memory.texts, quota), key, &self.engine.validity)
    }

    #[inline(never)]
    fn find_any_text<'t>(
        &self,
        hot_cache: &'t HotCache,
        quota: Quota,
        text: &str,
    ) -> Option<FoundInHotCache<'t>> {
        let mut key = CompactKey::default();
        key.push_text(text);
        self.find(hot_cache, quota, key.parts())
    }

    /// Offers the entry of a hit in the store to the thread-local cache.
    #[inline]
    pub(super) fn offer<T>(&self, key: KeyRef<'_>, lookup: &Lookup, format: &ValueFormat<T>) {
        let memory = &self.engine.memory;
        if let Some(entry) = lookup.for_hot_cache(memory.texts, key, format) {
            let mut compact = CompactKey::default();
            compact.push_text(key.as_str());
            entry.record_in_hot_cache_by_text();
            memory.offer_to_hot_cache((memory.texts, Quota::of::<T>()), &compact, lookup.snapshot, entry);
        }
    }
}
