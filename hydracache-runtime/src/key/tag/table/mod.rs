//! A table of names: the versions that somebody holds, and a record of the invalidations of all others.
//!
//! There is no index from a name to its entries: an invalidation updates one number. The difficult case is a
//! name whose version nobody holds. A running load may still ask for it. So each shard remembers such
//! invalidations by their hash. Forgetting them raises the *floor*: the version of a name without a record.
//! Because of the floor a fresh value may not be stored; a stale one never is.

use std::hash::BuildHasher;

use foldhash::fast::RandomState;
use hashbrown::HashTable;

use super::{TagVersion, starts};
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::{Arc, Mutex, shards};

pub(super) const SHARDS: usize = shards(32);

/// How many invalidations a shard always remembers. Few in a model, so that the floor is reached.
const KEPT: usize = if cfg!(hydracache_shuttle) { 1 } else { 64 };

/// A shard with fewer versions does not look for unused ones.
const FEW_TAGS: usize = if cfg!(hydracache_shuttle) { 1 } else { 16 };

/// A shard with this many starts replaces the older half by shorter ones, which cover them.
const MAX_STARTS: usize = 256;

/// Maps a name to its version.
#[derive(Debug)]
pub(crate) struct TagTable {
    hasher: RandomState,
    shards: Box<[Mutex<Shard>]>,
}

#[derive(Debug, Default)]
struct Shard {
    /// With their hashes, so that the table grows without reading the names.
    versions: HashTable<(u64, Arc<TagVersion>)>,
    /// The number of versions after the last search for unused ones.
    in_use: usize,
    /// The hashes of names without a version, with the number of their latest invalidation.
    record: HashTable<(u64, u64)>,
    /// The starts of which all names were invalidated, with the number of the latest time. The latest is
    /// last.
    starts: Vec<(Box<str>, u64)>,
    /// The version of a name that is in neither table.
    floor: u64,
    /// The record is emptied only by [`TagTable::forget_until`].
    has_no_limit: bool,
    /// Counts the calls of [`TagTable::invalidate`].
    invalidations: u64,
}

impl TagTable {
    /// A table that remembers the latest few thousand invalidations.
    pub(crate) fn new() -> Self {
        Self { hasher: RandomState::default(), shards: (0..SHARDS).map(|_| Mutex::default()).collect() }
    }

    /// A table that remembers all invalidations, until [`forget_until`](Self::forget_until).
    pub(super) fn without_limit() -> Self {
        let shard = |_| Mutex::new(Shard { has_no_limit: true, ..Shard::default() });
        Self { hasher: RandomState::default(), shards: (0..SHARDS).map(shard).collect() }
    }

    #[inline]
    pub(super) fn hash(&self, text: &str) -> u64 {
        self.hasher.hash_one(text)
    }

    /// The version of `text`. Creates it if nobody holds it.
    pub(crate) fn take(&self, text: &str) -> Arc<TagVersion> {
        let hash = self.hash(text);
        let mut shard = self.shard(hash).lock();
        match shard.find(hash, text) {
            Some(version) => Arc::clone(version),
            None => shard.insert(hash, text),
        }
    }

    /// The number after which `text` was not invalidated. An invalidation up to `since` may be left out.
    pub(super) fn last_invalidated(&self, hash: u64, text: &str, since: u64) -> u64 {
        let shard = self.shard(hash).lock();
        match shard.find(hash, text) {
            Some(version) => version.last_invalidated(),
            None => shard.remembered(hash).max(shard.by_starts(text, since)),
        }
    }

    /// Invalidates everything that carries `text` and has a stamp below the result of `number`, see
    /// [`TagVersion::invalidate`]. Returns the length of the record of its shard.
    pub(crate) fn invalidate(&self, text: &str, number: impl FnOnce() -> u64) -> usize {
        let hash = self.hash(text);
        let mut shard = self.shard(hash).lock();
        shard.invalidations += 1;
        // The number is taken under the lock. So a load that has it as its stamp finds the invalidation when
        // it asks this shard.
        match shard.find(hash, text) {
            Some(version) => version.invalidate(number),
            None => shard.remember(hash, number()),
        }
        shard.record.len()
    }

    /// In one shard, invalidates all names that `start` covers. `of_shard` takes the number for those without
    /// a version, and `number` one for each version. This visits every version of the shard.
    pub(super) fn invalidate_start(
        &self,
        shard: usize,
        start: &str,
        of_shard: impl FnOnce() -> u64,
        number: impl Fn() -> u64,
    ) {
        let mut shard = self.shards[shard].lock();
        shard.invalidations += 1;
        shard.starts.retain(|(known, _)| !known.starts_with(start));
        if shard.starts.len() >= MAX_STARTS {
            shard.merge_older_starts();
        }
        shard.starts.push((start.into(), of_shard()));
        for (_, version) in shard.versions.iter().filter(|(_, version)| starts::covers(start, version.text()))
        {
            version.invalidate(&number);
        }
    }

    /// As [`invalidate`](Self::invalidate), for a change that has already happened. Returns whether somebody
    /// holds the version.
    pub(crate) fn bump(&self, text: &str, number: impl FnOnce() -> u64) -> bool {
        let hash = self.hash(text);
        let mut shard = self.shard(hash).lock();
        let seq = number();
        match shard.find(hash, text) {
            Some(version) => {
                version.bump(seq);
                true
            }
            None => {
                shard.remember(hash, seq);
                false
            }
        }
    }

    /// Bumps the versions of covered names, and of all names without a version. This visits every version.
    pub(crate) fn bump_all(&self, covers: impl Fn(&str) -> bool, number: impl Fn() -> u64) {
        for mut shard in self.shards.iter().map(Mutex::lock) {
            // The record has only hashes, so nobody can tell which names without a version are covered.
            shard.floor = number();
            for (_, version) in &shard.versions {
                if covers(version.text()) {
                    version.bump(shard.floor);
                }
            }
        }
    }

    /// Removes all versions that nobody holds.
    pub(crate) fn prune(&self) {
        self.shards.iter().for_each(|shard| shard.lock().remove_unused());
    }

    /// In one shard, forgets unused versions, and the invalidations up to this number except for the latest.
    pub(super) fn forget_until(&self, shard: usize, number: u64) {
        let mut shard = self.shards[shard].lock();
        shard.remove_unused();
        shard.forget_until(number);
    }

    /// Forgets all names. Nothing may be invalidated afterwards.
    pub(crate) fn clear(&self) {
        self.shards.iter().for_each(|shard| *shard.lock() = Shard::default());
    }

    /// The length of the longest record of a shard.
    pub(super) fn most_remembered(&self) -> usize {
        self.shards.iter().map(|shard| shard.lock().record.len()).max().unwrap_or(0)
    }

    /// The number of versions.
    #[cfg(any(test, all(hydracache_shuttle, feature = "test-util")))]
    fn len(&self) -> usize {
        self.shards.iter().map(|shard| shard.lock().versions.len()).sum()
    }

    pub(super) fn invalidations_in(&self, shard: usize) -> u64 {
        self.shards[shard].lock().invalidations
    }

    pub(super) fn number_of_shard(hash: u64) -> usize {
        // The hash tables inside the shard use the lowest and the highest bits of the hash.
        (hash >> 32) as usize % SHARDS
    }

    fn shard(&self, hash: u64) -> &Mutex<Shard> {
        &self.shards[Self::number_of_shard(hash)]
    }
}

impl Shard {
    #[inline]
    fn find(&self, hash: u64, text: &str) -> Option<&Arc<TagVersion>> {
        self.versions
            .find(hash, |(known, version)| *known == hash && version.text() == text)
            .map(|(_, version)| version)
    }

    /// Creates the version of a name, with what the shard remembers of its invalidations.
    fn insert(&mut self, hash: u64, text: &str) -> Arc<TagVersion> {
        // A search whenever the table has doubled costs constant time for each insert.
        if self.versions.len() >= (2 * self.in_use).max(FEW_TAGS) {
            self.remove_unused();
        }
        let version = Arc::new(TagVersion::new(text, self.remembered(hash).max(self.by_starts(text, 0))));
        self.versions.insert_unique(hash, (hash, Arc::clone(&version)), |(hash, _)| *hash);
        version
    }

    /// The number after which a name without a version was not invalidated.
    fn remembered(&self, hash: u64) -> u64 {
        if planted(PlantedBug::NoFloor) {
            return 0;
        }
        let recorded = self.record.find(hash, |(known, _)| *known == hash).map_or(0, |&(_, seq)| seq);
        self.floor.max(recorded)
    }

    /// Cuts the older half of the starts to their first segments, so that many writes of `shop:{id}:*` become
    /// one of all shops. If too many segments remain, the empty start replaces them. They keep their numbers,
    /// so an entry that was checked since then stays valid.
    #[cold]
    fn merge_older_starts(&mut self) {
        let newer = self.starts.split_off(MAX_STARTS / 2);
        let mut merged: Vec<(Box<str>, u64)> = Vec::new();
        for (start, seq) in &self.starts {
            let first_segment = start.split_inclusive(':').next().unwrap_or_default();
            merged.retain(|(known, _)| **known != *first_segment);
            merged.push((first_segment.into(), *seq));
        }
        if let Some(&(_, latest)) = merged.last()
            && merged.len() > MAX_STARTS / 4
        {
            merged = vec![("".into(), latest)];
        }
        merged.extend(newer);
        self.starts = merged;
    }

    /// The number of the latest invalidation after `since` of a start that covers the name. 0 without one.
    fn by_starts(&self, text: &str, since: u64) -> u64 {
        let mut recent = self.starts.iter().rev().take_while(|(_, seq)| *seq > since);
        recent.find(|(start, _)| starts::covers(start, text)).map_or(0, |&(_, seq)| seq)
    }

    /// Records the invalidation of a name without a version. Names with the same hash share one record, which
    /// can only invalidate too much.
    fn remember(&mut self, hash: u64, seq: u64) {
        if seq <= self.floor {
            return;
        }
        let place = self.record.entry(hash, |(known, _)| *known == hash, |(known, _)| *known);
        let (_, latest) = place.or_insert((hash, 0)).into_mut();
        *latest = seq.max(*latest);
        if !self.has_no_limit && self.record.len() > 2 * KEPT {
            self.forget_until(u64::MAX);
        }
    }

    /// Forgets the invalidations up to `number`, and raises the floor to the latest of those, so that none is
    /// lost. The latest [`KEPT`] stay: a floor above the stamps of running loads would keep them from
    /// storing.
    #[cold]
    fn forget_until(&mut self, number: u64) {
        let Some(last_of_surplus) = self.record.len().checked_sub(KEPT + 1) else { return };
        let mut numbers: Vec<u64> = self.record.iter().map(|&(_, seq)| seq).collect();
        let last = number.min(*numbers.select_nth_unstable(last_of_surplus).1);
        for (_, seq) in self.record.extract_if(|(_, seq)| *seq <= last) {
            self.floor = self.floor.max(seq);
        }
        self.record.shrink_to(2 * self.record.len() + 1, |(hash, _)| *hash);
    }

    /// Removes the versions that only the table holds.
    ///
    /// A reference count of 1 is reliable: new references are created under this shard's lock, or from
    /// another reference.
    #[cold]
    fn remove_unused(&mut self) {
        let mut versions = std::mem::take(&mut self.versions);
        for (hash, version) in versions.extract_if(|(_, version)| Arc::strong_count(version) == 1) {
            // A running load may still ask for the name, and must then learn of its last invalidation.
            self.remember(hash, version.last_invalidated());
        }
        versions.shrink_to(4 * versions.len() + FEW_TAGS, |(hash, _)| *hash);
        self.in_use = versions.len();
        self.versions = versions;
    }
}

#[cfg(all(hydracache_shuttle, feature = "test-util"))]
mod models;

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;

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
    fn an_invalidation_of_an_absent_tag_applies_to_its_later_version() {
        let table = TagTable::new();
        table.invalidate("late", || 3);
        assert_eq!(table.take("late").last_invalidated(), 3);
        assert_eq!(table.take("other").last_invalidated(), 0);
    }

    #[test]
    fn an_invalidation_that_is_forgotten_raises_the_floor() {
        let table = TagTable::new();
        let many = SHARDS as u64 * KEPT as u64 * 4;
        for seq in 1..=many {
            table.invalidate(&format!("absent-{seq}"), || seq);
        }
        assert!(table.take("absent-1").last_invalidated() >= 1, "the floor covers the oldest");
        assert_eq!(table.take(&format!("absent-{many}")).last_invalidated(), many);
    }

    #[test]
    fn a_tag_that_is_invalidated_often_does_not_raise_the_floor() {
        let mut shard = Shard::default();
        (0..2 * KEPT as u64).for_each(|hash| shard.remember(hash, hash + 1));
        (1_000..2_000).for_each(|seq| shard.remember(0, seq));
        assert_eq!(shard.floor, 0);
        shard.remember(u64::MAX, 2_000);
        assert_eq!((shard.floor, shard.record.len()), (KEPT as u64 + 2, KEPT), "the oldest others have left");
        assert_eq!(shard.remembered(0), 1_999);
    }

    #[test]
    fn a_table_without_a_limit_forgets_only_what_it_is_told_to() {
        let table = TagTable::without_limit();
        for seq in 1..=20_000 {
            table.invalidate(&seq.to_string(), || seq);
        }
        let last = |text| table.last_invalidated(table.hash(text), text, 0);
        assert_eq!([last("1"), last("other")], [1, 0]);
        (0..SHARDS).for_each(|shard| table.forget_until(shard, 5_000));
        assert!((1..=5_000).contains(&last("1")) && (1..=5_000).contains(&last("other")));
        assert_eq!(last("5001"), 5_001);
        (0..SHARDS).for_each(|shard| table.forget_until(shard, u64::MAX));
        assert_eq!(table.most_remembered(), KEPT);
    }

    /// Invalidates 1,000 starts, with the numbers from 1 on. Returns the last invalidation of a name.
    fn after_many_starts(start: fn(u64) -> String) -> impl Fn(&str) -> u64 {
        let table = TagTable::without_limit();
        for seq in 1..=1_000 {
            (0..SHARDS).for_each(|shard| table.invalidate_start(shard, &start(seq), || seq, || seq));
        }
        assert!(table.shards[0].lock().starts.len() <= MAX_STARTS);
        move |text| table.last_invalidated(table.hash(text), text, 0)
    }

    #[test]
    fn only_older_starts_are_merged_and_none_is_lost() {
        let older = 1_000 - MAX_STARTS as u64 / 2;
        let last = after_many_starts(|seq| format!("shop:{seq}:"));
        assert!((1..=1_000).all(|seq| last(&format!("shop:{seq}:order")) >= seq));
        assert!(last("shop:0:order") <= older && last("user:1") == 0);

        let last = after_many_starts(|seq| format!("{seq}:"));
        assert!((1..=1_000).all(|seq| last(&format!("{seq}:order")) >= seq));
        assert!(last("user:1") <= older);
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
        assert!(table.len() < 3_000, "{} versions for 1,000 live tags", table.len());
        for version in &live {
            assert!(Arc::ptr_eq(version, &table.take(version.text())), "{} was lost", version.text());
        }
    }
}
