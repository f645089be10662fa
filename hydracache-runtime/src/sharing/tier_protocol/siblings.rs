//! Caches on one tier that have the same `name`, and differ only by their names in a runtime.
//!
//! Each has its own values. Their markers stay common, because a writer need not know the siblings.

use xxhash_rust::xxh3::xxh3_64;

use super::SecondTier;
use crate::key::definitions::Declared;
use crate::problem::{ProblemKind, Problems, finding, report};

/// What a cache is in its runtime.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Role {
    /// A hash of its name there. 0 for the default cache, and if its own `name` tells it apart.
    pub(super) label: u64,
    has_siblings: bool,
}

impl Role {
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

impl SecondTier {
    /// The role that [`enter_runtime`](Self::enter_runtime) has set. Before that, the cache counts as a
    /// default cache without siblings.
    pub(super) fn role(&self) -> Role {
        self.role.get().copied().unwrap_or_default()
    }

    /// Sets the role of this cache from its `name` in a runtime, which is empty for the default cache. `all`
    /// are the tiers of that runtime's caches.
    ///
    /// A cache may be passed to several runtimes, or under several names. Only the first call counts.
    pub(in crate::sharing) fn enter_runtime<'a>(
        &self,
        name: &str,
        problems: &Problems,
        mut all: impl Iterator<Item = &'a Self>,
    ) {
        let has_siblings = all.any(|other| self.is_sibling_of(other));
        // A cache without a `name` of its own also gets a label, because its sibling may be in another
        // process.
        let needs_label = !name.is_empty() && (has_siblings || self.names.are_default());
        let label = if needs_label { xxh3_64(name.as_bytes()) } else { 0 };
        let is_first = self.role.set(Role { label, has_siblings }).is_ok();
        if is_first && needs_label && has_siblings {
            let finding = finding!(
                "the cache `{name}` has the same `name` as another one on its second tier",
                fix = "add `.name({name:?})` to its builder"
            );
            report!(problems, ProblemKind::SameCacheName, name, finding = &finding);
        }
    }

    /// Whether `other` belongs to another cache, which uses the same names on what may be the same tier.
    fn is_sibling_of(&self, other: &Self) -> bool {
        if self.cache == other.cache || self.names != other.names {
            return false;
        }
        match (self.config.tier.place(), other.config.tier.place()) {
            (Some(own_place), Some(other_place)) => own_place == other_place,
            // A tier that does not say where it is may be the same one.
            _ => true,
        }
    }

    /// The name of a value that all builds share. `None` if the value stays in this process.
    pub(super) fn common_name(&self, fingerprint: u64, codec: u8, key: &str) -> Option<String> {
        if self.stays_here(key) {
            return None;
        }
        // Siblings need names of their own, or they would replace each other's values.
        let Role { label, has_siblings } = self.role();
        let apart = if has_siblings && !has_one_cache(key) { label } else { 0 };
        Some(self.names.value(fingerprint ^ apart, codec, key))
    }
}
