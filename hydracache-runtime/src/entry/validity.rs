//! [`Validity`]: which entries of a cache were invalidated by a tag, a namespace or a flush.
//!
//! Each cache has a counter of sequence numbers. Each tag has a *version*: the number of its latest
//! invalidation. A load takes the current number (its *read stamp*) before it reads its source. An entry is
//! valid as long as none of its tag versions is higher. So invalidating a tag takes constant time,
//! without an index from tags to keys.
//!
//! Order matters: take the tag versions first, then the read stamp, then read the source.

use crate::base::error::Error;
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::{Arc, AtomicU64, Mutex, Ordering, Padded, StaticU64};
use crate::base::time::clock::Tick;
use crate::entry::Entry;
use crate::key::tag::{Tag, TagTable, TagVersion, TagVersions, check_count, check_text, forms};

/// The number of the flush that has switched a cache off.
const OFF: u64 = u64::MAX;

/// Up to this many tags, comparing each with all others finds duplicates fastest.
const FEW_TAGS: usize = 16;

/// Marks the moment before a source is read. Invalidations after it make the value invalid.
#[derive(Debug, Clone, Copy)]
pub struct ReadStamp {
    /// The sequence number at that moment.
    pub(crate) stamp: u64,
    /// A number that rises with every read of a source. It orders two reads with no invalidation between
    /// them, so that a slow load does not replace the value of a later one.
    pub(crate) reading: u64,
    /// The time to live counts from here.
    pub(crate) at: Tick,
}

/// The invalidations of one cache, apart from those of single keys.
#[derive(Debug)]
pub(crate) struct Validity {
    /// The latest sequence number.
    seq: Padded,
    /// The number of invalidations so far, plus one. See [`is_valid`](Self::is_valid).
    invalidations: Padded,
    flushed: TagVersion,
    flushing: Mutex<()>,
    tags: TagTable,
    namespaces: TagTable,
    /// The number of the latest invalidation of any tag.
    pub(crate) any_tag: Arc<TagVersion>,
}

impl Validity {
    pub(crate) fn new() -> Self {
        Self {
            seq: Padded::default(),
            invalidations: Padded(AtomicU64::new(1)),
            flushed: TagVersion::new("", 0, 0),
            flushing: Mutex::default(),
            tags: TagTable::new(),
            namespaces: TagTable::new(),
            any_tag: Arc::new(TagVersion::new("", 0, 0)),
        }
    }

    /// Whether nothing the entry depends on was invalidated since its source was read.
    ///
    /// The result is remembered in the entry, together with the number of invalidations so far. While that
    /// number stays the same, the tag versions are not reread. This is safe because an invalidation bumps its
    /// version first and the number second, and this function reads them in the opposite order.
    #[allow(clippy::inline_always, reason = "each hit calls it")]
    #[inline(always)]
    pub(crate) fn is_valid(&self, entry: &Entry) -> bool {
        let invalidations = self.invalidations.0.load(Ordering::Acquire);
        entry.is_verified_at(invalidations) || self.verify(entry, invalidations)
    }

    #[inline(never)]
    fn verify(&self, entry: &Entry, invalidations: u64) -> bool {
        let holds = self.hold_since(&entry.tag_versions, entry.stamp)
            && entry.dependencies().is_none_or(|all| all.hold());
        if holds {
            entry.record_verified(invalidations);
        }
        holds
    }

    /// Whether none of `tag_versions` was invalidated after `stamp`, and the cache was not flushed.
    #[inline]
    pub(crate) fn hold_since(&self, tag_versions: &TagVersions, stamp: u64) -> bool {
        self.flushed.last_invalidated() <= stamp && tag_versions.hold_since(stamp)
    }

    /// Whether the cache is switched off.
    #[inline]
    pub(crate) fn is_off(&self) -> bool {
        self.flushed.last_invalidated() == OFF
    }

    /// The latest sequence number. Every invalidation that returned before this call has this number or a
    /// lower one.
    #[inline]
    pub(crate) fn seq(&self) -> u64 {
        self.seq.0.load(Ordering::Acquire)
    }

    pub(crate) fn next_seq(&self) -> u64 {
        self.seq.0.fetch_add(1, Ordering::AcqRel) + 1
    }

    /// Adds the versions of `tags`. If some tags are invalid, adds the others and returns an error.
    pub(crate) fn take_versions(&self, tag_versions: &mut TagVersions, tags: &[Tag]) -> Result<(), Error> {
        if tags.len() > FEW_TAGS || !tags.iter().all(|tag| forms::is_simple(tag.as_str())) {
            return self.take_all_forms(tag_versions, tags);
        }
        for tag in tags {
            tag_versions.add(tag.as_str(), || self.tags.take(tag.as_str()));
        }
        check_count(tag_versions)
    }

    #[inline(never)]
    fn take_all_forms(&self, tag_versions: &mut TagVersions, tags: &[Tag]) -> Result<(), Error> {
        let texts = || tags.iter().map(Tag::as_str);
        let valid = texts().filter(|text| check_text(text).is_ok());
        tag_versions.add_many(valid.flat_map(forms::all).map(|form| self.tags.take(&form)));
        check_count(tag_versions)?;
        texts().try_for_each(check_text)
    }

    pub(crate) fn tag_version(&self, tag: &str) -> Arc<TagVersion> {
        self.tags.take(tag)
    }

    pub(crate) fn namespace_version(&self, namespace: &str) -> Arc<TagVersion> {
        self.namespaces.take(namespace)
    }

    /// Forgets the tags that only this entry has. It must not be used afterwards.
    pub(crate) fn give_back(&self, entry: &mut Entry) {
        while let Some(version) = entry.tag_versions.pop() {
            self.tags.give_back(version);
        }
    }

    /// Forgets all tags and namespaces that nothing has.
    pub(crate) fn prune(&self) {
        self.tags.prune();
        self.namespaces.prune();
    }

    pub(crate) fn tag_count(&self) -> usize {
        self.tags.len()
    }

    /// Returns `false` if nothing has the tag.
    pub(crate) fn invalidate_tag(&self, tag: &str) -> bool {
        if planted(PlantedBug::MarkedBeforeVersion) {
            self.check_again();
            return self.tags.invalidate(tag, || self.next_seq());
        }
        let is_carried = self.tags.invalidate(tag, || self.number());
        self.any_tag.bump(self.seq());
        self.check_again();
        is_carried
    }

    pub(crate) fn invalidate_namespace(&self, namespace: &str) {
        self.namespaces.invalidate(namespace, || self.number());
    }

    pub(crate) fn flush(&self) {
        let _alone = self.flushing.lock();
        self.flushed.invalidate(|| self.number());
    }

    /// From now on every entry counts as invalidated, so nothing is returned, stored or shared.
    pub(crate) fn switch_off(&self) {
        let _alone = self.flushing.lock();
        self.flushed.invalidate(|| OFF);
        self.check_again();
    }

    /// Makes readers recheck the tag versions of their entries. Call it after a bump.
    pub(crate) fn check_again(&self) {
        self.invalidations.0.fetch_add(1, Ordering::Release);
    }

    /// The number of an invalidation whose tag version is bumped. No load with this stamp finds an entry that
    /// it invalidated.
    fn number(&self) -> u64 {
        self.check_again();
        self.next_seq()
    }
}

static NEXT_ID: StaticU64 = StaticU64::new(0);

/// A number that is unique in this process. Later calls return higher numbers.
#[inline]
pub(crate) fn next_id() -> u64 {
    NEXT_ID.fetch_add(1, Ordering::Relaxed)
}
