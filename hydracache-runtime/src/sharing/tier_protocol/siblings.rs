//! Caches on one tier that have the same `name`, and differ only by their names in a runtime.
//!
//! Each has its own values. Their markers stay common, because earlier releases read and change only those.

use xxhash_rust::xxh3::xxh3_64;

use super::SecondTier;
use crate::key::definitions::Declared;
use crate::problem::{ProblemKind, Problems, finding, report};

/// The log filters of users name this.
const LOG_TARGET: &str = "hydracache_runtime::sharing::second_tier::siblings";

/// What a cache is in its runtime.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Role {
    /// A hash of its name there. 0 for the default cache, and if its own `name` tells it apart.
    pub(super) label: u64,
    has_siblings: bool,
}

impl Role {
    /// `writer` is the label in a record; `None` in one of an earlier release.
    pub(super) fn may_read(self, key: &str, writer: Option<u64>) -> bool {
        // A sibling may also be in another process, so a label must always match.
        writer.map_or(!self.has_siblings, |label| label == self.label) || has_one_cache(key)
    }
}

/// Whether the key is of a function that always uses the same cache of a runtime.
fn has_one_cache(key: &str) -> bool {
    Declared::of(key).is_some_and(|function| function.cache.is_some())
}

impl SecondTier {
    pub(super) fn role(&self) -> Role {
        self.role.get().copied().unwrap_or_default()
    }

    /// Only the first name of a cache counts. That of the default cache is empty.
    pub(in crate::sharing) fn enter_runtime<'a>(
        &self,
        name: &str,
        problems: &Problems,
        mut all: impl Iterator<Item = &'a Self>,
    ) {
        let has_siblings = all.any(|other| self.is_sibling_of(other));
        let needs_label = !name.is_empty() && (has_siblings || self.names.are_default());
        let label = if needs_label { xxh3_64(name.as_bytes()) } else { 0 };
        if self.role.set(Role { label, has_siblings }).is_ok() && needs_label && has_siblings {
            let finding = finding!(
                "the cache `{name}` has the same `name` as another one on its second tier",
                fix = "add `.name({name:?})` to its builder"
            );
            report!(target: LOG_TARGET, problems, ProblemKind::SameCacheName, name, finding = &finding);
        }
    }

    fn is_sibling_of(&self, other: &Self) -> bool {
        let places = || self.config.tier.place().zip(other.config.tier.place());
        self.cache != other.cache
            && self.names == other.names
            && places().is_none_or(|(one, other)| one == other)
    }

    /// The name of the value of a key. `None` if the value stays in this process.
    pub(super) fn name_of_value(&self, fingerprint: u64, codec: u8, key: &str) -> Option<String> {
        let Role { label, has_siblings } = self.role();
        let apart = if has_siblings && !has_one_cache(key) { label } else { 0 };
        (!self.stays_here(key)).then(|| self.names.value(fingerprint ^ apart, codec, key))
    }
}
