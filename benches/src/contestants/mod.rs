//! The compared caches, one file each. All use the same keys and return the same values.
//!
//! Calls without an attribute write the key to the stack, and use it as `&str` where the cache allows it.

mod cached;
pub(crate) mod checked;
mod foyer;
mod moka;
pub(crate) mod ours;
pub(crate) mod prepared;
mod quick_cache;

use crate::contestant::ContestantSpec;

/// Hits of a 64-byte value.
pub(crate) fn hits() -> Vec<ContestantSpec> {
    [ours::HITS, quick_cache::HITS, cached::HITS, foyer::HITS, moka::HITS].concat()
}

/// Misses with a trivial loader, in full caches.
pub(crate) fn misses() -> Vec<ContestantSpec> {
    [ours::MISSES, quick_cache::MISSES, cached::MISSES, foyer::MISSES, moka::MISSES].concat()
}

pub(crate) use self::quick_cache::{HIT as QUICK_CACHE_HIT, MISS as QUICK_CACHE_MISS};

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use super::*;

    #[test]
    fn every_contestant_hits_stored_entries() {
        for spec in hits().iter().chain(checked::ALL) {
            // `run` panics if a call loads, and `get` calls panic if the entry is missing.
            spec.make(500).run(1_000);
        }
    }

    #[test]
    fn every_contestant_loads_once_per_new_key() {
        for spec in misses() {
            spec.make(0).run(15_000);
        }
    }

    #[test]
    fn names_are_unique() {
        let names: Vec<_> = hits().iter().chain(&misses()).map(|spec| spec.name).collect();
        assert_eq!(names.iter().collect::<HashSet<_>>().len(), names.len());
    }
}
