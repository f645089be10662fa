//! The manual API and the thread-local cache (`engine/hot_hit.rs`): a hit without the hash or a lock of the
//! store.

#![allow(clippy::inline_always, reason = "a call that is not inlined copies the value of a hit once more")]

use super::{KeyOps, Namespace};
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::Arc;
use crate::entry::Entry;
use crate::entry::load_policy::LoadPolicy;
use crate::entry::value::ValueFormat;
use crate::event::Count;
use crate::key::{CompactKey, KeyHead, KeyRef};
use crate::memory::{HotSlot, KeySpace};

impl KeyOps<'_> {
    /// The fresh value of a key in the thread-local cache. Counts a hit, but no miss.
    #[inline(always)]
    pub(crate) fn in_hot_cache<T: Clone + 'static>(&self, text: &str, format: &ValueFormat<T>) -> Option<T> {
        self.read_hot_entry(text, format, None, |_, value| Some(value.clone()))
    }

    /// As [`in_hot_cache`](Self::in_hot_cache), for a value that the policy does not refresh. It is no hit if
    /// `take` returns nothing.
    #[inline(always)]
    pub(super) fn read_hot_entry<T: 'static, R>(
        &self,
        text: &str,
        format: &ValueFormat<T>,
        policy: Option<&LoadPolicy>,
        take: impl FnOnce(&Entry, &T) -> Option<R>,
    ) -> Option<R> {
        let mut slot = match KeyHead::parts_of_text(text) {
            Some(key) => self.engine.memory.hot_caches.find(KeySpace::TEXTS, key),
            None => self.find_any_text(text),
        }?;
        let mut found = slot.entry()?;
        // An entry that was stored under its raw key does not know whether this view was cleared.
        let knows_view = matches!(self.namespace, Namespace::None)
            || found.entry.tags.have_namespace()
            || planted(PlantedBug::HotCacheIgnoresView);
        if !knows_view || !self.engine.is_hot_hit(found.entry, || found.least_hash(), policy, || text) {
            return None;
        }
        // A value of another type is no hit here. The read in the store reports it.
        let taken = take(found.entry, found.entry.stored.value_with_type(format.erased)?)?;
        self.count(Count::Hit);
        found.entry.record_use();
        found.record_hit();
        Some(taken)
    }

    /// Finds a key for which `KeyHead::parts_of_text` has no parts. Not inlined, so that the usual hit stays
    /// small.
    #[inline(never)]
    fn find_any_text(&self, text: &str) -> Option<HotSlot<'_>> {
        self.engine.memory.hot_caches.find(KeySpace::TEXTS, CompactKey::of_text(text).parts())
    }

    /// Offers the entry of a hit in the store to the thread-local cache.
    #[inline]
    pub(super) fn offer(&self, key: KeyRef<'_>, entry: &Arc<Entry>) {
        let compact = CompactKey::of_text(key.as_str());
        self.engine.memory.hot_caches.offer(KeySpace::TEXTS, compact.parts(), key.hash(), entry);
    }
}
