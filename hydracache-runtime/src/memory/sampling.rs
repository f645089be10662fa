//! [`Sampler`]: finds invalidated entries in a full store, before valid ones are evicted.
//!
//! There is no index from tags to keys, and a pass of the sweeper comes too late for a burst. So the writer
//! that fills the store checks a sample, and goes on while that pays.

// They only steer the effort, so racing writers may lose updates, and the models ignore them.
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
    position: AtomicU64,
    /// The checkpoint of the last search that did not pay. The next one needs another invalidation.
    clean_at: AtomicU64,
    pause: AtomicU64,
}

impl Sampler {
    /// `remove_if_dead` returns whether it has removed the entry.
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
        if let Some(left) = self.pause.load(Relaxed).checked_sub(1) {
            self.pause.store(left, Relaxed);
        } else if !self.search(store, remove_if_dead) {
            self.clean_at.store(checkpoint, Relaxed);
            // Each write of the pause may evict a valid entry.
            self.pause.store(MAX_PAUSE.min(store.len() as u64 / 128), Relaxed);
        }
    }

    /// Returns whether it has paid.
    #[cold]
    fn search(&self, store: &ClockStore, remove_if_dead: &dyn Fn(&Keyed) -> bool) -> bool {
        let most = MAX_SLOTS.min(2 * store.len() as u64);
        let (mut seen, mut removed, mut end) = (0, 0, PATIENCE);
        while seen < end.min(most) {
            seen += 1;
            if store.sample(self.position.fetch_add(1, Relaxed)).as_ref().is_some_and(remove_if_dead) {
                (removed, end) = (removed + 1, seen + PATIENCE);
            }
        }
        removed * WORTHWHILE >= seen
    }
}
