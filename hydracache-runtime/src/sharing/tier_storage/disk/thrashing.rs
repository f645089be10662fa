//! Notices a folder that is too small for one run: the run evicts values of the last one, and then needs
//! them.
//!
//! A full folder alone is no problem, as long as it evicts what nobody asks for, or most reads hit.

use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// How many evicted files are remembered. The first ones stay, because a long run needs them only at its end.
const REMEMBERED: usize = 1024;

/// Fewer reloads may be chance.
const FEWEST_RELOADS: usize = 4;

/// What this process has done in a folder that is at least half full.
#[derive(Debug)]
pub(super) struct Thrashing {
    opened: SystemTime,
    /// Files of earlier runs that were evicted, and not needed since.
    evicted: HashSet<PathBuf>,
    reloads: usize,
    hits: u64,
    misses: u64,
}

impl Thrashing {
    pub(super) fn new() -> Self {
        Self { opened: SystemTime::now(), evicted: HashSet::new(), reloads: 0, hits: 0, misses: 0 }
    }

    /// Remembers an evicted file, if this run has not used it.
    pub(super) fn record_eviction(&mut self, file: &Path, last_used: SystemTime) {
        if last_used < self.opened && self.evicted.len() + self.reloads < REMEMBERED {
            self.evicted.insert(file.to_owned());
        }
    }

    pub(super) fn record_hit(&mut self) {
        self.hits += 1;
    }

    /// Returns whether this new file shows that the folder is too small.
    pub(super) fn record_new_file(&mut self, file: &Path) -> bool {
        self.misses += 1;
        let is_reload = self.evicted.remove(file);
        self.reloads += usize::from(is_reload);
        // At least half of the evicted files were needed again, and more than two thirds of the reads miss.
        let are_many_reloaded = self.reloads >= self.evicted.len().max(FEWEST_RELOADS);
        let mostly_misses = self.misses > 2 * self.hits;
        is_reload && are_many_reloaded && mostly_misses
    }
}
