//! The log of a cluster brings each invalidation back to the node that has made it. Other nodes had the stale
//! value until then, and this node may have fetched it from them. So it invalidates once more.
//!
//! The rule: **the invalidation of a key spares a value that this node has written itself.** Such a value is
//! from no other node, and an invalidation after it has removed it already.

use super::Writer;
use super::checked;
use crate::base::error::CacheResult;
use crate::dependency::Written;
use crate::engine::Initiator;
use crate::entry::StoredBy;
use crate::invalidation::CacheInvalidation;
use crate::key::type_arguments::with_own_types;

impl Writer<'_> {
    /// Applies an invalidation of this cache that has come back.
    pub(crate) fn apply_returned(self, what: &CacheInvalidation, publisher: &str) -> CacheResult<()> {
        if let CacheInvalidation::Key(key) = what
            && with_own_types(key).is_empty()
            && self.spare_written(&checked(key)?, Initiator::Node(publisher))
        {
            return Ok(());
        }
        self.apply_received(what, publisher)
    }

    /// If the key has a written value, invalidates all else: running loads, dependents, and other forms of
    /// the key. Returns `false` if it has none.
    fn spare_written(self, key: &str, by: Initiator<'_>) -> bool {
        let key = self.engine.key(key);
        let _writing = self.engine.tracker().writing(Written::Key(key.as_key()));
        let entry = self.engine.locked(key, |shard, _| {
            shard.record_write(key, self.engine.validity.next_seq());
            self.engine.memory.peek(key)
        });
        let is_written = entry.is_some_and(|entry| entry.stored_by() == StoredBy::Put);
        if is_written {
            self.remove_other_versions(key.as_key(), by);
            self.engine.variants().remove_other_zones(key.as_key(), by);
        }
        is_written
    }
}
