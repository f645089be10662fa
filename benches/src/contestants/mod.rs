//! The compared caches, one file each. All use the same keys and return the same values.
//!
//! Calls without an attribute write the key to the stack, and use it as `&str` where the cache allows it.

mod cached;
pub(crate) mod checked;
mod foyer;
mod mini_moka;
mod moka;
pub(crate) mod ours;
pub(crate) mod parts;
pub(crate) mod prepared;
mod public;
mod quick_cache;
pub(crate) mod store;
pub(crate) mod values;

use crate::contestant::ContestantSpec;

/// Hits of a 64-byte value.
pub(crate) fn hits() -> Vec<ContestantSpec> {
    [
        parts::HITS,
        store::HITS,
        ours::HITS,
        quick_cache::HITS,
        cached::HITS,
        foyer::HITS,
        moka::HITS,
        mini_moka::HITS,
        public::HITS,
    ]
    .concat()
}

/// Hits for measurements on several threads and among many entries: a selection of the most typical calls.
pub(crate) fn multi_core_hits() -> Vec<ContestantSpec> {
    let wanted = [
        parts::NO_TTL,
        // Its threads share nothing, so it shows how much the machine can grow.
        parts::ALONE[0],
        store::NAME,
        ours::ASYNC,
        ours::ASYNC_TTL,
        ours::GET,
        quick_cache::HIT,
        cached::BY_NUMBER,
        cached::BY_TEXT,
        cached::READ_LOCK,
        cached::LRU,
        cached::BY_KEY,
        foyer::HIT,
        moka::HIT,
        mini_moka::HIT,
        public::GET,
        public::ATTRIBUTE,
    ];
    hits().into_iter().filter(|spec| wanted.contains(&spec.name)).collect()
}

/// Misses with a trivial loader, in full caches.
pub(crate) fn misses() -> Vec<ContestantSpec> {
    [
        ours::MISSES,
        quick_cache::MISSES,
        cached::MISSES,
        foyer::MISSES,
        moka::MISSES,
        mini_moka::MISSES,
        public::MISSES,
    ]
    .concat()
}

/// The names of all measured forms of `cached`.
pub(crate) fn forms_of_cached() -> Vec<&'static str> {
    cached::HITS.iter().map(|spec| spec.name).collect()
}

/// The caches that evict entries when they are full.
pub(crate) const WITH_EVICTION: [&str; 5] =
    [quick_cache::HIT, cached::LRU, foyer::HIT, moka::HIT, mini_moka::HIT];

/// The names of all measured hits in other caches.
pub(crate) fn peers() -> Vec<&'static str> {
    let peers = [quick_cache::HITS, cached::HITS, foyer::HITS, moka::HITS, mini_moka::HITS, public::HITS];
    peers.concat().iter().map(|spec| spec.name).collect()
}

pub(crate) use self::foyer::MISS as FOYER_MISS;
pub(crate) use self::moka::MISS as MOKA_MISS;
pub(crate) use self::public::ATTRIBUTE as PUBLIC_ATTRIBUTE;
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
        assert_eq!(multi_core_hits().len(), 17);
    }
}
