//! Caches on one tier that have the same `name`, and differ only by their names in a runtime.
//!
//! Each has its own values. Their markers stay common, because a writer need not know the siblings.

use xxhash_rust::xxh3::xxh3_64;

use crate::key::definitions::Declared;

/// What a cache is in its runtime.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Role {
    /// A hash of its name there. 0 for the default cache, and if its own `name` tells it apart.
    pub(super) label: u64,
    has_siblings: bool,
}

impl Role {
    /// `name` is the name of the cache in its runtime, if the cache needs a label.
    pub(super) fn new(name: Option<&str>, has_siblings: bool) -> Self {
        Self { label: name.map_or(0, |name| xxh3_64(name.as_bytes())), has_siblings }
    }

    /// What the name of a value includes of the label. Siblings need their own names, or they would replace
    /// each other's values.
    pub(super) fn label_in_name(self, key: &str) -> u64 {
        if self.has_siblings && !has_one_cache(key) { self.label } else { 0 }
    }

    /// Whether this cache may use a value of the tier. `writer` is the label of the cache that has stored it,
    /// or `None` in the record of an earlier release.
    pub(super) fn may_read(self, key: &str, writer: Option<u64>) -> bool {
        let is_own = match writer {
            // A sibling may also be in another process, so a label must match even without `has_siblings`.
            Some(label) => label == self.label,
            // With siblings, nothing tells which of them has stored the value.
            None => !self.has_siblings,
        };
        is_own || has_one_cache(key)
    }
}

/// Whether the key is of a function that always uses the same cache of a runtime. No sibling can have another
/// value for such a key.
fn has_one_cache(key: &str) -> bool {
    Declared::of(key).is_some_and(|function| function.cache.is_some())
}
