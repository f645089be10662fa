//! The table of tag versions, and a bounded memory of invalidated tags that no entry carries.
//!
//! There is no index from a tag to its keys: invalidating a tag updates one number. The difficult case is a
//! tag that is not in the table. A running load may still add it, when the loaded value determines the tags.
//! So each shard remembers the last 64 invalidations of absent tags by hash. Older ones raise the floor: the
//! lowest version at which a new tag starts. Because of the floor a fresh value may not be stored; a stale
//! one never is.

use std::collections::VecDeque;
use std::hash::BuildHasher;

use foldhash::fast::RandomState;
use hashbrown::HashTable;

use super::TagCell;
use crate::fault_injection::{PlantedBug, planted};
use crate::sync::{Arc, Mutex, shards};

const SHARDS: usize = shards(32);

/// How many invalidations of absent tags a shard remembers. Few in a model, so that the floor is reached.
const RING: usize = if cfg!(hydracache_shuttle) { 2 } else { 64 };

/// A shard with fewer tags does not look for unused ones.
const FEW_CELLS: usize = if cfg!(hydracache_shuttle) { 1 } else { 16 };

/// Maps a tag or namespace to its shared version.
#[derive(Debug)]
pub(crate) struct TagTable {
    hasher: RandomState,
    shards: Box<[Mutex<Shard>]>,
}

#[derive(Debug, Default)]
struct Shard {
    /// With their hashes, so that the table grows without reading the tags.
    cells: HashTable<(u64, Arc<TagCell>)>,
    /// The number of tags after the last search for unused ones.
    in_use: usize,
    /// Hashes of absent tags with the number of their latest invalidation, the oldest first.
    ring: VecDeque<(u64, u64)>,
    /// The version at which a new tag starts, unless the ring has a higher one.
    floor: u64,
}

impl TagTable {
    pub(crate) fn new() -> Self {
        Self { hasher: RandomState::default(), shards: (0..SHARDS).map(|_| Mutex::default()).collect() }
    }

    /// The version of `text`. Creates it if no entry or load uses it.
    pub(crate) fn take(&self, text: &str) -> Arc<TagCell> {
        let hash = self.hasher.hash_one(text);
        let mut shard = self.shard(hash).lock();
        shard.find(hash, text).cloned().unwrap_or_else(|| shard.insert(hash, text))
    }

    /// Invalidates everything that carries `text` and has a stamp below the result of `number`, see
    /// [`TagCell::invalidate`]. Returns `false` if nothing carries it.
    pub(crate) fn invalidate(&self, text: &str, number: impl FnOnce() -> u64) -> bool {
        let hash = self.hasher.hash_one(text);
        let mut shard = self.shard(hash).lock();
        let Some(cell) = shard.find(hash, text) else {
            shard.remember(hash, number());
            return false;
        };
        cell.invalidate(number);
        true
    }

    /// As [`invalidate`](Self::invalidate), for a change that has already happened.
    pub(crate) fn raise(&self, text: &str, number: impl FnOnce() -> u64) -> bool {
        let hash = self.hasher.hash_one(text);
        let mut shard = self.shard(hash).lock();
        let seq = number();
        shard.find(hash, text).map(|cell| cell.raise(seq)).ok_or_else(|| shard.remember(hash, seq)).is_ok()
    }

    /// Bumps the versions of covered tags, and of all tags created later. O(tags).
    pub(crate) fn raise_all(&self, covers: impl Fn(&str) -> bool, number: impl Fn() -> u64) {
        for mut shard in self.shards.iter().map(Mutex::lock) {
            shard.floor = number();
            shard
                .cells
                .iter()
                .filter(|(_, cell)| covers(cell.text()))
                .for_each(|(_, cell)| cell.raise(shard.floor));
        }
    }

    /// Drops a reference to a version, and removes the version if only the table has another one.
    #[inline]
    pub(crate) fn give_back(&self, cell: Arc<TagCell>) {
        if Arc::strong_count(&cell) > 2 {
            return;
        }
        let mut shard = self.shard(cell.hash()).lock();
        if Arc::strong_count(&cell) == 2
            && let Ok(found) = shard.cells.find_entry(cell.hash(), |(_, known)| Arc::ptr_eq(known, &cell))
        {
            found.remove();
            shard.remember(cell.hash(), cell.last_invalidated());
        }
    }

    /// Removes all tags that no entry or load uses.
    pub(crate) fn prune(&self) {
        self.shards.iter().for_each(|shard| shard.lock().remove_unused());
    }

    /// Forgets all tags. Nothing may be invalidated afterwards.
    pub(crate) fn clear(&self) {
        self.shards.iter().for_each(|shard| *shard.lock() = Shard::default());
    }

    /// The number of tags.
    pub(crate) fn len(&self) -> usize {
        self.shards.iter().map(|shard| shard.lock().cells.len()).sum()
    }

    fn shard(&self, hash: u64) -> &Mutex<Shard> {
        // The hash table inside the shard uses the lowest and the highest bits of the hash.
        &self.shards[(hash >> 32) as usize % SHARDS]
    }
}

impl Shard {
    #[inline]
    fn find(&self, hash: u64, text: &str) -> Option<&Arc<TagCell>> {
        self.cells.find(hash, |(known, cell)| *known == hash && cell.text() == text).map(|(_, cell)| cell)
    }

    fn insert(&mut self, hash: u64, text: &str) -> Arc<TagCell> {
        // Evicted entries release their tags, so a full cache rarely gets here.
        if self.cells.len() >= (2 * self.in_use).max(FEW_CELLS) {
            self.remove_unused();
        }
        let cell = Arc::new(TagCell::new(text, hash, self.known_invalidation(hash)));
        self.cells.insert_unique(hash, (hash, Arc::clone(&cell)), |(hash, _)| *hash);
        cell
    }

    /// The version at which a new tag starts: it was not invalidated after it.
    fn known_invalidation(&self, hash: u64) -> u64 {
        if planted(PlantedBug::NoFloor) {
            return 0;
        }
        let remembered = self.ring.iter().find(|(known, _)| *known == hash).map_or(0, |&(_, seq)| seq);
        self.floor.max(remembered)
    }

    /// Remembers an invalidation of an absent tag. Tags with the same hash share one record, which can
    /// only invalidate too much.
    fn remember(&mut self, hash: u64, seq: u64) {
        if seq <= self.floor {
            return;
        }
        // Moves to the young end: a tag that is invalidated often must not raise the floor.
        let known =
            self.ring.iter().position(|(known, _)| *known == hash).and_then(|at| self.ring.remove(at));
        if self.ring.len() == RING
            && let Some((_, oldest)) = self.ring.pop_front()
        {
            self.floor = self.floor.max(oldest);
        }
        self.ring.push_back((hash, known.map_or(seq, |(_, known)| known.max(seq))));
    }

    /// Removes the versions that only the table holds.
    ///
    /// A reference count of 1 is reliable: new references are created under this shard's lock, or from
    /// another reference.
    #[cold]
    fn remove_unused(&mut self) {
        let mut cells = std::mem::take(&mut self.cells);
        for (hash, cell) in cells.extract_if(|(_, cell)| Arc::strong_count(cell) == 1) {
            self.remember(hash, cell.last_invalidated());
        }
        cells.shrink_to(4 * cells.len() + FEW_CELLS, |(hash, _)| *hash);
        (self.in_use, self.cells) = (cells.len(), cells);
    }
}

#[cfg(all(test, hydracache_shuttle, feature = "test-util", feature = "planted-bugs"))]
mod models;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_invalidation_of_a_removed_cell_is_remembered() {
        let table = TagTable::new();
        let cell = table.take("users");
        table.invalidate("users", || 7);
        assert_eq!(cell.last_invalidated(), 7);
        drop(cell);
        table.prune();
        assert_eq!(table.len(), 0);
        assert_eq!(table.take("users").last_invalidated(), 7);
    }

    #[test]
    fn a_cell_leaves_with_its_last_user() {
        let table = TagTable::new();
        let [first, second] = [table.take("users"), table.take("users")];
        table.invalidate("users", || 7);
        table.give_back(first);
        assert_eq!(table.len(), 1);
        table.give_back(second);
        assert_eq!(table.len(), 0);
        assert_eq!(table.take("users").last_invalidated(), 7);
    }

    #[test]
    fn an_invalidation_of_an_absent_tag_applies_to_its_later_cell() {
        let table = TagTable::new();
        table.invalidate("late", || 3);
        assert_eq!(table.take("late").last_invalidated(), 3);
        assert_eq!(table.take("other").last_invalidated(), 0);
    }

    #[test]
    fn an_invalidation_that_leaves_the_ring_raises_the_floor() {
        let table = TagTable::new();
        let many = SHARDS as u64 * RING as u64 * 4;
        for seq in 1..=many {
            table.invalidate(&format!("absent-{seq}"), || seq);
        }
        assert!(table.take("absent-1").last_invalidated() >= 1, "the floor covers the oldest");
        assert_eq!(table.take(&format!("absent-{many}")).last_invalidated(), many);
    }

    #[test]
    fn a_tag_that_is_invalidated_often_does_not_raise_the_floor() {
        let mut shard = Shard::default();
        shard.remember(0, 1);
        for hash in 1..RING as u64 {
            shard.remember(hash, hash + 1);
        }
        shard.remember(0, 1_000);
        shard.remember(RING as u64, 1_001);
        assert_eq!(shard.floor, 2, "the oldest of the other tags left the ring");
        assert_eq!(shard.known_invalidation(0), 1_000);
    }

    #[test]
    fn unused_cells_are_removed_as_new_ones_are_added() {
        let table = TagTable::new();
        let mut live = VecDeque::new();
        for n in 0..100_000 {
            live.push_back(table.take(&format!("tag-{n}")));
            if live.len() > 1_000 {
                live.pop_front();
            }
        }
        assert!(table.len() < 3_000, "{} cells for 1,000 live tags", table.len());
        for cell in &live {
            assert!(Arc::ptr_eq(cell, &table.take(cell.text())), "{} was lost", cell.text());
        }
    }
}
