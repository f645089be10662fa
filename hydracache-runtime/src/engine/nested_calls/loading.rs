//! The loads of nested calls: what their loaders read, and what the loader around them learns of that.

use crate::base::sync::Arc;
use crate::dependency::Dependencies;
use crate::engine::claims::Claim;

impl Claim {
    /// Makes the dependencies of a bulk load coarser, the more keys it has. Each key is charged for all of
    /// them, and takes them to the second tier.
    pub(crate) fn divide_dependency_limit(&self, keys: usize) {
        if let Some(reads) = self.loader.known_reads() {
            reads.track(|all| all.divide_limit(keys));
        }
    }

    /// What the loader has read. Call it after the loader has returned.
    #[inline]
    pub(crate) fn dependencies(&self) -> Option<Arc<Dependencies>> {
        let all = self.recursion().share_dependencies(self.loader.known_reads()?.seal());
        // A hit remembers that the dependencies hold. So the other caches must tell this one of their
        // changes.
        for other in all.others() {
            other.add_dependent(self.engine.id(), || Arc::downgrade(&self.engine) as _);
        }
        self.reporter().check_dropped_caches(&all);
        Some(all)
    }

    /// Tracks the key and the tags of a call that missed, for the loader around it. Also makes the call a
    /// part of the recursions of `parent`.
    #[inline]
    pub(crate) fn track_miss(&self, parent: Option<&Arc<Self>>) {
        if let Some(stamp) = self.engine.tracker().begin_read() {
            self.engine.tracker().track_key(stamp, self.key.as_str(), None);
            self.engine.tracker().track_versions(self.read_stamp.stamp, self.key.as_str(), &self.tags);
        }
        // A write reads its own result back, so it takes nothing from a recursion around it.
        if let Some(parent) = parent
            && parent.ancestry.write() == self.ancestry.write()
        {
            // A parent without recursions of its own is an outermost load.
            let outer = parent.recursion().join(None);
            self.recursion().join(Some(outer));
        }
        self.reporter().count_if_hidden();
    }
}
