//! Counts the entries and the tags of a cache.

use std::hash::BuildHasher;

use crate::entry::Entry;

/// Whether a stored entry can still be returned.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum EntryState {
    /// Every read returns it.
    Live,
    /// Only calls that accept stale values return it.
    Stale,
    /// No call returns it. The sweeper removes it soon.
    Dead,
}

/// How many entries a cache has, and how many different tags they have.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Counts {
    pub(crate) live: u64,
    pub(crate) stale: u64,
    pub(crate) dead: u64,
    pub(crate) tags: u64,
}

/// Collects the [`Counts`] during a visit.
#[derive(Default)]
pub(crate) struct Census {
    counts: Counts,
    /// The hashes of the tags.
    tags: foldhash::HashSet<u64>,
}

impl Census {
    pub(crate) fn add(&mut self, entry: &Entry, state: EntryState) {
        match state {
            EntryState::Live => self.counts.live += 1,
            EntryState::Stale => self.counts.stale += 1,
            EntryState::Dead => self.counts.dead += 1,
        }
        for tag in entry.tags.given_names() {
            self.tags.insert(self.tags.hasher().hash_one(tag));
        }
    }

    pub(crate) fn counts(&self) -> Counts {
        Counts { tags: self.tags.len() as u64, ..self.counts }
    }
}
