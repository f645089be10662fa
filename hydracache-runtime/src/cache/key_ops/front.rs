//! The manual API and the thread-local cache (`memory/front`): a hit without the store's hash or a lock.

#![allow(clippy::inline_always, reason = "a call that is not inlined copies the value of a hit once more")]

use super::KeyOps;
use crate::entry::Entry;
use crate::entry::load_policy::{Decision, LoadPolicy};
use crate::entry::value::ValueFormat;
use crate::event::Count;
use crate::fault_injection::{PlantedBug, planted};
use crate::key::{CompactKey, KeyHead, KeyParts, KeyRef};
use crate::load::Looked;
use crate::memory::{FoundInFront, Front, Quota, ThisThread};

impl KeyOps<'_> {
    /// The fresh value of a key in the thread-local cache. Counts a hit, but no miss.
    #[inline(always)]
    pub(crate) fn in_front<'t, T: 'static>(
        &self,
        thread: &'t ThisThread,
        text: &str,
        format: &ValueFormat<T>,
    ) -> Option<&'t T> {
        self.in_front_if(thread, text, format, None, |_| true).map(|(_, value)| value)
    }

    /// As [`in_front`](Self::in_front), for a value that the caller accepts and its policy does not refresh.
    #[inline(always)]
    pub(super) fn in_front_if<'t, T: 'static>(
        &self,
        thread: &'t ThisThread,
        text: &str,
        format: &ValueFormat<T>,
        policy: Option<&LoadPolicy>,
        accepts: impl FnOnce(&T) -> bool,
    ) -> Option<(&'t Entry, &'t T)> {
        let (front, quota, now) = (thread.front()?, Quota::of::<T>(), || self.engine.coarse_now());
        let found = match KeyHead::parts_of_text(text) {
            Some(key) => self.find(front, quota, key),
            None => self.find_any_text(front, quota, text),
        }?;
        let (entry, value) = (found.entry, found.entry.stored.decoded(format)?);
        let is_fresh =
            policy.map_or_else(|| entry.is_fresh(now), |policy| entry.decide(policy, now) == Decision::Hit);
        if !is_fresh || (self.is_cleared(entry) && !planted(PlantedBug::FrontIgnoresView)) || !accepts(value)
        {
            return None;
        }
        self.count(Count::Hit);
        found.note_hit();
        Some((entry, value))
    }

    #[inline(always)]
    fn find<'t>(&self, front: &'t Front, quota: Quota, key: KeyParts<'_>) -> Option<FoundInFront<'t>> {
        let memory = &self.engine.memory;
        memory.find_in_front(front, (memory.texts, quota), key, &self.engine.validity)
    }

    #[inline(never)]
    fn find_any_text<'t>(&self, front: &'t Front, quota: Quota, text: &str) -> Option<FoundInFront<'t>> {
        let mut key = CompactKey::default();
        key.push_text(text);
        self.find(front, quota, key.parts())
    }

    /// Offers the entry of a hit in the store to the thread-local cache.
    #[inline]
    pub(super) fn offer<T>(&self, key: KeyRef<'_>, looked: &Looked, format: &ValueFormat<T>) {
        let memory = &self.engine.memory;
        if let Some(entry) = looked.for_front(memory.texts, key, format) {
            let mut compact = CompactKey::default();
            compact.push_text(key.as_str());
            entry.note_in_front_by_text();
            memory.offer_to_front((memory.texts, Quota::of::<T>()), &compact, looked.noted, entry);
        }
    }
}
