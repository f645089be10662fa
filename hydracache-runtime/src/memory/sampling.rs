//! [`Sampler`]: finds invalidated entries in a full store, before valid ones are evicted.
//!
//! There is no index from tags to keys, and a pass of the sweeper comes too late for a burst. So the writer
//! that fills the store checks a sample, and goes on while that pays.

// These atomics only steer the effort. So racing writers may lose updates, and the models ignore them.
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use super::store::{ClockStore, Keyed, Store};

/// A search ends after this many slots in a row without a dead entry.
const PATIENCE: u64 = 32;

/// The most slots of one search, so that no write takes long.
const MAX_SLOTS: u64 = 512;

/// A search pays if one of this many slots has a dead entry.
const WORTHWHILE: u64 = 16;

/// The most writes that skip their search after one that did not pay.
const MAX_PAUSE: u64 = 128;

#[derive(Debug, Default)]
pub(super) struct Sampler {
    /// The number of the next sample.
    position: AtomicU64,
    /// The checkpoint of the last search that did not pay. The next one needs another invalidation.
    clean_at: AtomicU64,
    /// How many more writes skip their search.
    pause: AtomicU64,
}

impl Sampler {
    /// Searches the store for dead entries, unless the last search has shown that this does not pay.
    ///
    /// `checkpoint` changes with each invalidation. `remove_if_dead` returns whether it has removed the
    /// entry.
    #[inline]
    pub(super) fn reclaim(
        &self,
        store: &ClockStore,
        checkpoint: u64,
        remove_if_dead: &dyn Fn(&Keyed) -> bool,
    ) {
        if self.clean_at.load(Relaxed) == checkpoint {
            return;
        }
        let pause = self.pause.load(Relaxed);
        if pause > 0 {
            self.pause.store(pause - 1, Relaxed);
            return;
        }
        let has_paid = self.search(store, remove_if_dead);
        if !has_paid {
            self.clean_at.store(checkpoint, Relaxed);
            // Each write during the pause may evict a valid entry, so a small store pauses less.
            self.pause.store(MAX_PAUSE.min(store.len() as u64 / 128), Relaxed);
        }
    }

    /// Removes the dead entries of a sample. Returns whether there were enough to make the search pay.
    #[cold]
    fn search(&self, store: &ClockStore, remove_if_dead: &dyn Fn(&Keyed) -> bool) -> bool {
        let most = MAX_SLOTS.min(2 * store.len() as u64);
        let mut seen = 0;
        let mut removed = 0;
        let mut give_up_at = PATIENCE;
        while seen < give_up_at.min(most) {
            seen += 1;
            let number = self.position.fetch_add(1, Relaxed);
            let Some(found) = store.sample(number) else { continue };
            let was_dead = remove_if_dead(&found);
            if was_dead {
                removed += 1;
                give_up_at = seen + PATIENCE;
            }
        }
        removed * WORTHWHILE >= seen
    }
}
