//! The loads of nested calls: what their loaders read, and what the loader around them learns of that.

use super::reading::note;
use crate::engine::claim::Claim;
use crate::engine::own_write;
use crate::engine::scope::{is_tracked, polled};
use crate::entry::Entry;
use crate::fault_injection::{PlantedBug, planted};
use crate::nested::{Dependencies, Reads, Recursions, family};
use crate::sync::Arc;
use crate::tier::Near;

impl Claim {
    /// Where the calls of the loader are noted.
    #[inline]
    pub(in crate::engine) fn reads(&self) -> &Arc<Reads> {
        let home = self.engine.ledger();
        self.reads.get_or_init(|| Reads::new(home, self.key.hash_value()))
    }

    /// Whether the loader has called a cache.
    pub(crate) fn has_read(&self) -> bool {
        self.reads.get().is_some()
    }

    /// For the keys of a bulk load: each depends on all that the loader has read.
    pub(crate) fn share_reads(&self, first: &Self) {
        if let Some(reads) = first.reads.get() {
            self.reads.get_or_init(|| Arc::clone(reads));
        }
    }

    /// What the loader has read. Call it after the loader has ended.
    #[inline]
    pub(crate) fn dependencies(&self) -> Option<Arc<Dependencies>> {
        let all = self.reads.get()?.seal();
        for other in all.others() {
            other.add_dependent(self.engine.id(), || Arc::downgrade(&self.engine) as _);
        }
        Some(all)
    }

    /// Rule 5: whether what this ended load has read is recent enough for the call with the claim `waiter`.
    pub(crate) fn suits(&self, waiter: &Self) -> bool {
        let is_later = self.id() > waiter.id() || planted(PlantedBug::WaiterIgnoresDependencies);
        self.dependencies().is_none_or(|all| (is_later && !all.has_reused) || all.hold_under_leases())
    }

    /// Notes a call that missed, for the loader around it.
    #[inline]
    pub(crate) fn note_miss(&self) {
        if is_tracked() {
            self.note_nested_miss();
        }
    }

    fn note_nested_miss(&self) {
        // Otherwise the look-up has noted it.
        if let (None, Some(stamp)) = (self.absent_since, self.engine.begin_read()) {
            self.engine.note_key(stamp, self.key.as_str(), None);
        }
        self.engine.note_cells(self.read_stamp.stamp, self.key.as_str(), &self.cells);
        if let Some(outer) = polled() {
            self.recursions_in(Some(outer.recursions_in(None)));
        }
    }

    fn recursions_in(&self, outer: Option<&Recursions<Arc<Entry>>>) -> &Recursions<Arc<Entry>> {
        self.recursions
            .get_or_init(|| Box::new(Recursions::new(outer, self.engine.id(), family(self.key.as_str()))))
    }

    /// Notes a load that has ended without a value, for the loader around the call.
    pub(crate) fn note_no_value(&self, near: impl FnOnce() -> Option<Arc<Near>>) {
        if !is_tracked() {
            return;
        }
        self.engine.note_cells(self.read_stamp.stamp, self.key.as_str(), &self.cells);
        if let Some(inner) = self.dependencies() {
            note(|all| all.add_all(&inner));
        }
        match near() {
            Some(near) => note(|all| all.of_cache(self.engine.ledger()).add_copy(&near)),
            None => self.engine.note_unreported(),
        }
    }

    /// For an entry that was not stored.
    pub(crate) fn keep_for_recursion(&self, entry: &Arc<Entry>) {
        if let Some(recursions) = self.recursions.get()
            && (entry.dependencies().is_some_and(|all| !all.hold())
                || own_write::outdates_entry(self.key.as_str(), entry))
        {
            recursions.keep(&self.key, entry);
        }
    }

    /// An outdated entry that the recursion around the call has loaded.
    #[inline]
    pub(crate) fn kept_by_recursion(&self) -> Option<Arc<Entry>> {
        self.recursions.get()?.kept(&self.key).inspect(|_| note(|all| all.has_reused = true))
    }
}
