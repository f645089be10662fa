//! A write of a key reaches its entries in all time zones and of all types, see `key/zones.rs`.

use xxhash_rust::xxh3::xxh3_64;

use super::{Engine, Initiator};
use crate::base::sync::PlainMutex;
use crate::invalidation::CacheInvalidation;
use crate::key::tag::TagVersions;
use crate::key::without_version;
use crate::key::zones::{TAG, may_have_marks, without_zones};

/// Bumping a tag makes all entries check their tags again. A cache that has only seen UTC is spared that.
#[derive(Debug, Default)]
pub(super) struct Zones(PlainMutex<State>);

#[derive(Debug, Default)]
struct State {
    are_in_use: bool,
    /// The number of the last write that bumped no tag. A fill may have read its source before.
    last_spared: u64,
}

impl Engine {
    /// Gives the entry of a key with time zones the tag of its instants. Call it before the read stamp is
    /// taken.
    #[inline]
    pub(crate) fn take_zone_version(&self, key: &str, tag_versions: &mut TagVersions) {
        if without_zones(key).len() < key.len() {
            let tag = tag_of_instants(key);
            let (version, mut state) = (self.validity.tag_version(&tag), self.zones.0.lock());
            state.are_in_use = true;
            version.bump(state.last_spared);
            tag_versions.add(&tag, || version);
        }
    }

    /// Removes the entry of a key in UTC if the key has time zones, and invalidates its entries in all other
    /// zones. That includes its own.
    pub(crate) fn remove_other_zones(&self, key: &str, by: Initiator<'_>) {
        let in_utc = without_zones(key);
        if in_utc.len() < key.len() {
            self.remove_one(self.key(&in_utc), by);
            self.remove_other_versions(&in_utc, by);
        }
        if may_have_marks(&in_utc) && self.needs_zone_tags() {
            self.validity.invalidate_tag(&tag_of_instants(key));
            self.sweep.record_dead();
        }
    }

    /// Call it before a `refresh`, whose load replaces the entry of only one zone or type.
    #[cold]
    pub(crate) fn end_other_variants(&self, key: &str) {
        if without_zones(key).len() < key.len() {
            // Also in a second tier, from which the old values would return.
            self.request(CacheInvalidation::Key(key.to_owned()), Initiator::Caller).fire();
        } else {
            self.remove_other_zones(key, Initiator::Caller);
        }
    }

    fn needs_zone_tags(&self) -> bool {
        let mut state = self.zones.0.lock();
        if !state.are_in_use {
            state.last_spared = self.validity.next_seq();
        }
        state.are_in_use
    }
}

/// The tag that the stored form of a key shares with its other zones, in all versions.
fn tag_of_instants(key: &str) -> String {
    format!("{TAG}{:016x}", xxh3_64(without_version(key).as_bytes()))
}
