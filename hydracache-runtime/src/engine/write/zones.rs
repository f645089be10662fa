//! A write of a key invalidates its entries in all time zones, of all types and of all queries, see
//! `key/zones.rs`.

use std::collections::BTreeSet;

use xxhash_rust::xxh3::xxh3_64;

use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::{AtomicBool, AtomicU64, Ordering, PlainMutex};
use crate::dependency::name_prefix;
use crate::engine::{Engine, Initiator};
use crate::entry::Entry;
use crate::invalidation::CacheInvalidation;
use crate::key::tag::{EntryTags, Reserved};
use crate::key::zones::{may_have_marks, without_zones};
use crate::key::{Key, without_version};

/// Whether a cache has keys with time zones.
///
/// A write invalidates the other zones of its key through a tag, and invalidating a tag makes all entries
/// check their tags again. A cache that has only seen UTC is spared that.
#[derive(Debug, Default)]
pub(in crate::engine) struct Zones {
    are_in_use: AtomicBool,
    /// Writes with a higher sequence number have seen `are_in_use`. 0 while zones are not in use.
    since: AtomicU64,
    /// The first segments of the keys that have marks although [`may_have_marks`] does not show it, as those
    /// of queries. Each new one moves `since`.
    namespaces: PlainMutex<BTreeSet<String>>,
}

impl Zones {
    /// Whether an entry with a zone was read before zones came into use, as the value of a fill can be. A
    /// write in between has not invalidated its tag, so the entry must not be stored.
    #[inline]
    pub(in crate::engine) fn may_have_missed(&self, entry: &Entry) -> bool {
        !planted(PlantedBug::ZonedFillMissesWrite)
            && entry.stamp < self.since.load(Ordering::Acquire)
            && entry.tags.names().any(|tag| Reserved::Zones.matches(tag))
    }
}

/// The entries that one key has in several zones, types or cases.
#[derive(Clone, Copy)]
pub(crate) struct Variants<'a> {
    pub(in crate::engine) engine: &'a Engine,
}

impl Variants<'_> {
    /// Gives the entry of a key with time zones the tag of its instants. A load calls it before it takes its
    /// read stamp.
    #[inline]
    pub(crate) fn add_zone_tag(self, key: Key<'_>, tags: &mut EntryTags) {
        if let Some(in_utc) = key.without_marks() {
            self.use_zones();
            if !may_have_marks(&in_utc) {
                self.use_marks_in(name_prefix(&in_utc));
            }
            // This cannot fail: the limit on tags leaves room for this one.
            let _ = tags.add(&[tag_of_instants(key.as_str()).into()]);
        }
    }

    /// Makes all later writes of keys invalidate the tags of their instants.
    fn use_zones(self) {
        let Zones { are_in_use, since, .. } = &self.engine.zones;
        if since.load(Ordering::Acquire) == 0 {
            are_in_use.store(true, Ordering::Relaxed);
            // This thread sets the flag and then takes a number. A write takes a number and then reads the
            // flag. So a write either has a lower number, or sees the flag.
            let before = self.engine.validity.next_seq() - 1;
            let _ = since.compare_exchange(0, before, Ordering::AcqRel, Ordering::Acquire);
        }
    }

    /// Makes all later writes of keys in this namespace invalidate the tags of their instants.
    #[cold]
    fn use_marks_in(self, namespace: &str) {
        let mut namespaces = self.engine.zones.namespaces.lock();
        if !namespaces.contains(namespace) {
            namespaces.insert(namespace.to_owned());
            // A write takes a number and then the lock. So it either has a lower number, or finds the name.
            self.engine.zones.since.fetch_max(self.engine.validity.next_seq(), Ordering::AcqRel);
        }
    }

    /// Whether this cache may have entries of this key with marks. Call it after `uses_zones`.
    fn may_have_variants(self, in_utc: &str) -> bool {
        may_have_marks(in_utc) || self.engine.zones.namespaces.lock().contains(name_prefix(in_utc))
    }

    fn uses_zones(self) -> bool {
        // The number is not needed. Taking it orders this write with `use_zones`, so the flag can be
        // `Relaxed`.
        self.engine.validity.next_seq();
        self.engine.zones.are_in_use.load(Ordering::Relaxed)
    }

    /// Removes the entry of a key in UTC if the key has time zones, and invalidates its entries in all other
    /// zones. That includes its own.
    pub(crate) fn remove_other_zones(self, key: Key<'_>, by: Initiator<'_>) {
        let in_utc = key.without_marks();
        if let Some(in_utc) = &in_utc {
            self.engine.writer().remove_one(self.engine.key(in_utc), by);
            self.engine.writer().remove_other_versions(in_utc.into(), by);
        }
        if self.uses_zones() && self.may_have_variants(in_utc.as_deref().unwrap_or_else(|| key.as_str())) {
            self.engine
                .writer()
                .record_ended_tag(self.engine.validity.invalidate_tag_of_key(&tag_of_instants(key.as_str())));
        }
    }

    /// Invalidates a key in its other zones and types. Call it before a `refresh`, whose load replaces the
    /// entry of only one of them.
    #[cold]
    pub(crate) fn end_other_variants(self, key: &str) {
        let has_marks = without_zones(key).len() < key.len();
        if has_marks {
            // The invalidation is published, or the stale values would return from a second tier.
            self.engine
                .writer()
                .invalidate_and_publish(&CacheInvalidation::Key(key.to_owned()), Initiator::Caller)
                .fire();
        } else {
            self.remove_other_zones(key.into(), Initiator::Caller);
        }
    }

    /// As [`end_other_variants`](Self::end_other_variants), for a key with `IgnoreCase`, whose case variants
    /// share this tag.
    #[cold]
    pub(crate) fn end_case_variants(self, tag: Option<&str>) {
        if let Some(tag) = tag {
            self.engine
                .writer()
                .invalidate_and_publish(&CacheInvalidation::Tag(tag.to_owned()), Initiator::Caller)
                .fire();
        }
    }
}

/// The tag that the stored form of a key shares with its other zones, in all versions.
fn tag_of_instants(key: &str) -> String {
    format!("{}{:016x}", Reserved::Zones.text(), xxh3_64(without_version(key).as_bytes()))
}
