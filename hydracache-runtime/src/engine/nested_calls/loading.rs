//! The loads of nested calls: what their loaders read, and what the loader around them learns of that.

use std::sync::atomic::Ordering::Relaxed;

use crate::base::sync::Arc;
use crate::base::time::clock::Tick;
use crate::dependency::{Dependencies, name_prefix};
use crate::engine::claims::claim::Claim;
use crate::engine::claims::recursion::{KeptState, Recursions};
use crate::engine::context::frame::keep_private;
use crate::entry::Entry;
use crate::key::version_of;

/// From this many queries of one function in one loader, the live page warns.
const MANY_QUERIES: u32 = 10;

impl Claim {
    /// Makes the dependencies of a bulk load coarser, the more keys it has. Each key is charged for all of
    /// them, and takes them to the second tier.
    pub(crate) fn divide_dependency_limit(&self, keys: usize) {
        if let Some(reads) = self.reads.get() {
            reads.track(|all| all.divide_limit(keys));
        }
    }

    /// What the loader has read. Call it after the loader has returned.
    #[inline]
    pub(crate) fn dependencies(&self) -> Option<Arc<Dependencies>> {
        let all = self.share_dependencies(self.reads.get()?.seal());
        // A hit remembers that the dependencies hold. So the other caches must tell this one of their
        // changes.
        for other in all.others() {
            other.add_dependent(self.engine.id(), || Arc::downgrade(&self.engine) as _);
        }
        self.check_dropped_caches(&all);
        Some(all)
    }

    /// Tracks the key and the tags of a call that missed, for the loader around it. Also makes the call a
    /// part of the recursions of `parent`.
    #[inline]
    pub(crate) fn track_miss(&self, parent: Option<&Arc<Self>>) {
        if let Some(stamp) = self.engine.begin_read() {
            self.engine.track_key(stamp, self.key.as_str(), None);
            self.engine.track_versions(self.read_stamp.stamp, self.key.as_str(), &self.tags);
        }
        // A write reads its own result back, so it takes nothing from a recursion around it.
        if let Some(parent) = parent
            && parent.write == self.write
        {
            // A parent without recursions of its own is an outermost load.
            let outer = parent.recursions_in(None);
            self.recursions_in(Some(outer));
        }
        self.count_if_hidden();
    }

    /// Counts a query for the loader around it. Many of one function are the pattern "N+1".
    #[inline]
    pub(crate) fn count_query(&self) {
        if self.is_in_its_task && self.engine.observer().is_some() {
            self.count_inner_query();
        }
    }

    #[cold]
    fn count_inner_query(&self) {
        let Some(outer) = self.parent() else { return };
        let Some(counters) = &self.counters else { return };
        // A function is identified by the address of its counters.
        let function = Arc::as_ptr(counters).addr();
        let mut all = outer.rare_or_new().inner_queries.lock();
        let at = match all.iter().position(|(known, _)| *known == function) {
            Some(at) => at,
            None => {
                all.push((function, 0));
                all.len() - 1
            }
        };
        let (_, count) = &mut all[at];
        *count = count.saturating_add(1);
        if *count >= MANY_QUERIES {
            counters.recorded_profile().record_many_queries(outer.tags.namespace_name(), *count);
        }
    }

    /// The recursions of this load. The first call creates them, inside `outer`. Later calls ignore `outer`.
    fn recursions_in(&self, outer: Option<&Recursions>) -> &Recursions {
        self.recursions.get_or_init(|| {
            Box::new(Recursions::new(outer, self.engine.id(), name_prefix(self.key.as_str())))
        })
    }

    /// `None` unless enough loads of its function are around this one to count as a recursion.
    #[inline]
    pub(super) fn recursion(&self) -> Option<&Recursions> {
        let recursions = self.recursions.get()?;
        // Only an annotated function has a version in its keys. Inside a write, whose loads may store
        // nothing, a single repetition of such a function counts.
        let is_sure = self.write != 0 && version_of(self.key.as_str()).is_some();
        if recursions.is_deep(is_sure) { Some(recursions) } else { None }
    }

    pub(crate) fn is_in_recursion(&self) -> bool {
        self.recursion().is_some()
    }

    /// Whether `load` belongs to the recursion around this call. Then its outcome is recent enough for that
    /// recursion, whatever was invalidated since.
    pub(crate) fn shares_recursion_with(&self, load: &Self) -> bool {
        match (self.recursion(), load.recursions.get()) {
            (Some(own), Some(other)) => own.is_same(other),
            _ => false,
        }
    }

    #[inline]
    pub(crate) fn has_kept_value(&self) -> bool {
        self.recursion().is_some_and(|recursion| recursion.kept(&self.key).is_some())
            || self.hidden_state().is_some()
    }

    /// A value that the recursion around the call has loaded, but that no look-up finds.
    #[inline]
    pub(crate) fn kept_by_recursion(&self) -> Option<Arc<Entry>> {
        self.take_kept_state().or_else(|| self.take_hidden_state())
    }

    /// A state that was not stored, or has expired.
    #[inline]
    fn take_kept_state(&self) -> Option<Arc<Entry>> {
        let recursion = self.recursion()?;
        let KeptState { entry, expired } = recursion.kept(&self.key)?;
        match expired {
            // The value is recent enough only for this recursion, and so is whatever is made of it.
            None => keep_private(),
            Some(expired) if self.may_reuse_expired(recursion, &entry, expired.arrived) => {}
            Some(_) => return None,
        }
        recursion.outermost_states().reuse.record_hit();
        Some(entry)
    }

    fn may_reuse_expired(&self, recursion: &Recursions, entry: &Arc<Entry>, arrived: Tick) -> bool {
        // This is long enough to rule out exponential time. Without any limit, a poll would never end.
        let until = arrived.plus(recursion.outermost_states().longest_load.load(Relaxed));
        // An entry that is still stored has missed no invalidation.
        let stored = self.engine.peek_valid(self.key.as_ref());
        self.engine.now() <= until
            && stored.is_some_and(|stored| Arc::ptr_eq(&stored, entry))
            && !self.has_later_reader_with_own_ttl(entry)
    }

    /// Whether a load around this call began after that of `entry`, and may not inherit its expiry. The
    /// value of such a load would count as newer than its data.
    fn has_later_reader_with_own_ttl(&self, entry: &Entry) -> bool {
        std::iter::successors(self.parent(), |load| load.parent())
            .take_while(|load| load.id() > entry.reading)
            .any(|load| !load.settings.surely_inherits())
    }
}
