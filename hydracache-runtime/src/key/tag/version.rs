//! Tag versions, which tell whether the entries with a tag are still valid.

use std::collections::HashSet;

use smallvec::SmallVec;
use smol_str::SmolStr;

use super::forms;
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::{Arc, AtomicU64, Ordering};
use crate::key::zones;

/// A tag or namespace that is in use, with the sequence number of its latest invalidation.
///
/// All entries with the tag share it. An entry is valid while none of its tag versions exceeds its stamp.
#[derive(Debug)]
pub(crate) struct TagVersion {
    text: SmolStr,
    hash: u64,
    last_invalidated: AtomicU64,
}

impl TagVersion {
    pub(crate) fn new(text: &str, hash: u64, last_invalidated: u64) -> Self {
        Self { text: SmolStr::new(text), hash, last_invalidated: AtomicU64::new(last_invalidated) }
    }

    #[inline]
    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    pub(super) fn hash(&self) -> u64 {
        self.hash
    }

    /// The sequence number of the latest invalidation. `Acquire` pairs with the `Release` in
    /// [`invalidate`](Self::invalidate).
    #[inline]
    pub(crate) fn last_invalidated(&self) -> u64 {
        self.last_invalidated.load(Ordering::Acquire)
    }

    pub(crate) fn bump(&self, seq: u64) {
        self.last_invalidated.fetch_max(seq, Ordering::Release);
    }

    /// Records an invalidation. Call it under a lock that all invalidations of the tag take.
    ///
    /// All entries with the tag are invalid while `number` runs. Otherwise a load with the new number could
    /// read one of them, and its own entry would count as newer than the invalidation.
    pub(crate) fn invalidate(&self, number: impl FnOnce() -> u64) {
        let before = self.last_invalidated();
        if !planted(PlantedBug::NumberBeforeVersion) {
            self.last_invalidated.store(before.max(u64::MAX - 1), Ordering::Release);
        }
        self.last_invalidated.store(before.max(number()), Ordering::Release);
    }
}

/// The versions of an entry or a load: its tags and, if it has one, its namespace.
#[derive(Debug, Default)]
pub(crate) struct TagVersions {
    tags: SmallVec<[Arc<TagVersion>; 2]>,
    namespace: Option<Arc<TagVersion>>,
}

impl Clone for TagVersions {
    /// Each miss calls it, and `SmallVec::clone` takes several times as long for few tags.
    #[inline]
    fn clone(&self) -> Self {
        let mut tags = SmallVec::new();
        self.tags.iter().for_each(|version| tags.push(Arc::clone(version)));
        Self { tags, namespace: self.namespace.clone() }
    }
}

impl TagVersions {
    pub(crate) fn new(namespace: Option<Arc<TagVersion>>) -> Self {
        Self { tags: SmallVec::new(), namespace }
    }

    #[inline]
    pub(crate) fn have_namespace(&self) -> bool {
        self.namespace.is_some()
    }

    /// Adds a tag, without duplicates. `version` finds the version of a new one.
    #[inline]
    pub(crate) fn add(&mut self, tag: &str, version: impl FnOnce() -> Arc<TagVersion>) {
        if !self.tag_names().any(|known| known == tag) {
            self.tags.push(version());
        }
    }

    /// Adds tag versions, without duplicates, in linear time.
    pub(crate) fn add_many(&mut self, tag_versions: impl Iterator<Item = Arc<TagVersion>>) {
        // A tag has one shared version as long as something holds it.
        let mut known: HashSet<_> = self.tags.iter().map(Arc::as_ptr).collect();
        self.tags.extend(tag_versions.filter(|version| known.insert(Arc::as_ptr(version))));
    }

    pub(crate) fn namespace(&self) -> Option<&Arc<TagVersion>> {
        self.namespace.as_ref()
    }

    pub(crate) fn tags(&self) -> &[Arc<TagVersion>] {
        &self.tags
    }

    /// Removes one tag.
    #[inline]
    pub(crate) fn pop(&mut self) -> Option<Arc<TagVersion>> {
        self.tags.pop()
    }

    /// Whether none of the tags, nor the namespace, was invalidated after `stamp`.
    #[inline]
    pub(crate) fn hold_since(&self, stamp: u64) -> bool {
        if planted(PlantedBug::NoStampCheck) {
            return true;
        }
        self.namespace.as_ref().is_none_or(|version| version.last_invalidated() <= stamp)
            && self.tags.iter().all(|version| version.last_invalidated() <= stamp)
    }

    /// Whether a tag was invalidated in this range of numbers. Only for [`PlantedBug::JoinerChecksArrival`].
    pub(crate) fn last_bumped_within(&self, after: u64, until: u64) -> bool {
        self.tags.iter().any(|version| (after + 1..=until).contains(&version.last_invalidated()))
    }

    /// The name of the namespace; empty without one.
    #[inline]
    pub(crate) fn namespace_name(&self) -> &str {
        self.namespace.as_ref().map_or("", |version| version.text())
    }

    pub(crate) fn tag_names(&self) -> impl Iterator<Item = &str> {
        self.tags.iter().map(|version| version.text())
    }

    /// The tags for people: without the plain form that follows a tag with escapes, and without that of time
    /// zones.
    pub(crate) fn given_tag_names(&self) -> impl Iterator<Item = &str> {
        let mut before = None;
        self.tag_names().filter(move |tag| {
            before.replace(*tag).is_none_or(|before| forms::plain(before) != *tag)
                && !tag.starts_with(zones::TAG)
        })
    }

    pub(crate) fn tag_count(&self) -> usize {
        self.tags.len()
    }
}
