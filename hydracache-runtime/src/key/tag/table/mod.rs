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

use super::TagVersion;
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::{Arc, Mutex, shards};

const SHARDS: usize = shards(32);

/// How many invalidations of absent tags a shard remembers. Few in a model, so that the floor is reached.
const RING: usize = if cfg!(hydracache_shuttle) { 2 } else { 64 };

/// A shard with fewer tags does not look for unused ones.
const FEW_TAGS: usize = if cfg!(hydracache_shuttle) { 1 } else { 16 };

/// Maps a tag or namespace to its shared version.
#[derive(Debug)]
pub(crate) struct TagTable {
    hasher: RandomState,
    shards: Box<[Mutex<Shard>]>,
}

#[derive(Debug, Default)]
struct Shard {
    /// With their hashes, so that the table grows without reading the tags.
    tag_versions: HashTable<(u64, Arc<TagVersion>)>,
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
    pub(crate) fn take(&self, text: &str) -> Arc<TagVersion> {
        let hash = self.hasher.hash_one(text);
        let mut shard = self.shard(hash).lock();
        shard.find(hash, text).cloned().unwrap_or_else(|| shard.insert(hash, text))
    }

    /// Invalidates everything that carries `text` and has a stamp below the result of `number`, see
    /// [`TagVersion::invalidate`]. Returns `false` if nothing carries it.
    pub(crate) fn invalidate(&self, text: &str, number: impl FnOnce() -> u64) -> bool {
        let hash = self.hasher.hash_one(text);
        let mut shard = self.shard(hash).lock();
        let Some(version) = shard.find(hash, text) else {
            shard.remember(hash, number());
            return false;
        };
        version.invalidate(number);
        true
    }

    /// As [`invalidate`](Self::invalidate), for a change that has already happened.
    pub(crate) fn bump(&self, text: &str, number: impl FnOnce() -> u64) -> bool {
        let hash = self.hasher.hash_one(text);
        let mut shard = self.shard(hash).lock();
        let seq = number();
        shard
            .find(hash, text)
            .map(|version| version.bump(seq))
            .ok_or_else(|| shard.remember(hash, seq))
            .is_ok()
    }

    /// Bumps the versions of covered tags, and of all tags created later. O(tags).
    pub(crate) fn bump_all(&self, covers: impl Fn(&str) -> bool, number: impl Fn() -> u64) {
        for mut shard in self.shards.iter().map(Mutex::lock) {
            shard.floor = number();
            shard
                .tag_versions
                .iter()
                .filter(|(_, version)| covers(version.text()))
                .for_each(|(_, version)| version.bump(shard.floor));
        }
    }

    /// Drops a reference to a version, and removes the version if only the table has another one.
    #[inline]
    pub(crate) fn give_back(&self, version: Arc<TagVersion>) {
        if Arc::strong_count(&version) > 2 {
            return;
        }
        let mut shard = self.shard(version.hash()).lock();
        if Arc::strong_count(&version) == 2
            && let Ok(found) =
                shard.tag_versions.find_entry(version.hash(), |(_, known)| Arc::ptr_eq(known, &version))
        {
            found.remove();
            shard.remember(version.hash(), version.last_invalidated());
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
        self.shards.iter().map(|shard| shard.lock().tag_versions.len()).sum()
    }

    fn shard(&self, hash: u64) -> &Mutex<Shard> {
        // The hash table inside the shard uses the lowest and the highest bits of the hash.
        &self.shards[(hash >> 32) as usize % SHARDS]
    }
}

impl Shard {
    #[inline]
    fn find(&self, hash: u64, text: &str) -> Option<&Arc<TagVersion>> {
        self.tag_versions
            .find(hash, |(known, version)| *known == hash && version.text() == text)
            .map(|(_, version)| version)
    }

    fn insert(&mut self, hash: u64, text: &str) -> Arc<TagVersion> {
        // Evicted entries release their tags, so a full cache rarely gets here.
        if self.tag_versions.len() >= (2 * self.in_use).max(FEW_TAGS) {
            self.remove_unused();
        }
        let version = Arc::new(TagVersion::new(text, hash, self.known_invalidation(hash)));
        self.tag_versions.insert_unique(hash, (hash, Arc::clone(&version)), |(hash, _)| *hash);
        version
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
        let mut tag_versions = std::mem::take(&mut self.tag_versions);
        for (hash, version) in tag_versions.extract_if(|(_, version)| Arc::strong_count(version) == 1) {
            self.remember(hash, version.last_invalidated());
        }
        tag_versions.shrink_to(4 * tag_versions.len() + FEW_TAGS, |(hash, _)| *hash);
        (self.in_use, self.tag_versions) = (tag_versions.len(), tag_versions);
    }
}

#[cfg(all(test, hydracache_shuttle, feature = "test-util", feature = "planted-bugs"))]
mod models;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_invalidation_of_a_removed_version_is_remembered() {
        let table = TagTable::new();
        let version = table.take("users");
        table.invalidate("users", || 7);
        assert_eq!(version.last_invalidated(), 7);
        drop(version);
        table.prune();
        assert_eq!(table.len(), 0);
        assert_eq!(table.take("users").last_invalidated(), 7);
    }

    #[test]
    fn a_version_leaves_with_its_last_user() {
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
    fn an_invalidation_of_an_absent_tag_applies_to_its_later_version() {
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
    fn unused_versions_are_removed_as_new_ones_are_added() {
        let table = TagTable::new();
        let mut live = VecDeque::new();
        for n in 0..100_000 {
            live.push_back(table.take(&format!("tag-{n}")));
            if live.len() > 1_000 {
                live.pop_front();
            }
        }
        assert!(table.len() < 3_000, "{} cells for 1,000 live tags", table.len());
        for version in &live {
            assert!(Arc::ptr_eq(version, &table.take(version.text())), "{} was lost", version.text());
        }
    }
}
