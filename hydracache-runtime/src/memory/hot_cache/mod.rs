//! The thread-local cache: a small table of the entries that a thread reads most.
//!
//! A hit in the store builds a string key, hashes it, takes a lock and changes a reference count.
//! All cores write to the lock and the count of a hot key, which limits how fast they can read it together. A
//! thread-local hit does none of this: it compares the arguments of the call with those of an earlier call of
//! this thread, and reads memory that no other thread writes to. Manual calls compare their string key
//! instead.
//!
//! # Why it returns nothing stale
//!
//! - **Tags, namespaces, flush, time to live.** A hit checks the entry as every other read does
//!   ([`Validity::is_valid`]).
//! - **Single keys.** Threads are not notified of writes. Instead, a write bumps the version of its key,
//!   before and after it changes the store. A slot is used only while the version is the one from before its
//!   entry was read. See `key_versions.rs`.
//! - **Evictions** need nothing: an evicted value is as correct as before. They still bump the version of a
//!   key that the manual API has read, so that `get` agrees with `contains_key`.
//!
//! # What it may retain
//!
//! Its entries stay in memory, even if the cache has removed them. So there are limits, see `room.rs`.
//!
//! # What does not use it
//!
//! Calls inside loaders, calls while hits are observed, entries with a time to idle,
//! `cache = expression`, `fetch`, `peek` and `refresh`. Caches with a lease of a cluster, because the lease
//! must be checked for each read before anything is looked up: their functions are [`KeySpace::NONE`].
//!
//! # User code
//!
//! A value is cloned while its call has the table, and dropped after the table was changed. Both may call
//! cached functions. A call in `Clone` finds no table, so it asks the store.

mod key_versions;
mod pace;
mod room;
mod slot;
mod table;

use super::Memory;
use crate::entry::Entry;
use crate::entry::validity::Validity;
use crate::fault_injection::{PlantedBug, planted};
use crate::key::{CompactKey, KeyParts};
use crate::sync::{Arc, Ordering, StaticU64};

pub(super) use key_versions::{Changing, KeyVersions};
pub(crate) use pace::is_offer_due;
pub(super) use room::Room;
use slot::Slot;
pub(crate) use table::{HiddenHotCache, HotCache, ThisThread, clear_hot_caches};

/// A valid entry in a thread-local cache.
#[derive(Debug)]
pub(crate) struct FoundInHotCache<'f> {
    pub(crate) entry: &'f Entry,
    slot: &'f Slot,
}

impl FoundInHotCache<'_> {
    /// Call it if the call returns the value.
    #[inline]
    pub(crate) fn record_hit(&self) {
        self.slot.record_hit();
    }
}

/// Which limit applies to a thread-local entry.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Quota {
    Usual,
    /// For small values without heap memory, read by the manual API.
    Small,
}

impl Quota {
    /// The quota of values read by the manual API.
    #[inline]
    pub(crate) const fn of<T>() -> Self {
        if std::mem::needs_drop::<T>() || size_of::<T>() > 256 { Self::Usual } else { Self::Small }
    }
}

/// The keys of one annotated function in one runtime, or the string keys of one cache. Equal keys of two
/// spaces differ.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct KeySpace(u32);

/// The version of a key, read before the store lookup.
#[derive(Debug, Clone, Copy)]
pub(crate) struct VersionSnapshot {
    index: u16,
    version: u64,
}

impl KeySpace {
    /// Skips the thread-local cache.
    pub(crate) const NONE: Self = Self(0);

    /// A new number. After four billion, new functions skip the thread-local cache.
    pub(crate) fn new() -> Self {
        static NEXT: StaticU64 = StaticU64::new(1);
        if planted(PlantedBug::HotCacheIgnoresRuntime) {
            return Self(1);
        }
        Self(u32::try_from(NEXT.fetch_add(1, Ordering::Relaxed)).unwrap_or(0))
    }

    /// A number for the hashes of its keys, so that equal keys of different functions have different slots.
    #[inline]
    fn hash(self) -> u64 {
        u64::from(self.0).wrapping_mul(0xD1B5_4A32_D192_ED03)
    }
}

impl Memory {
    /// Finds the entry of a call in the thread-local cache. `None` if the call must ask the store. The
    /// caller decides whether the entry is fresh.
    #[allow(clippy::inline_always, reason = "each hit calls it")]
    #[inline(always)]
    pub(crate) fn find_in_hot_cache<'f>(
        &self,
        hot_cache: &'f HotCache,
        (space, quota): (KeySpace, Quota),
        key: KeyParts<'_>,
        validity: &Validity,
    ) -> Option<FoundInHotCache<'f>> {
        let room = &self.rooms[quota as usize];
        let slot = hot_cache.find(room, space, key)?;
        if let Some(entry) = slot.entry(|index| self.versions.load(index))
            && validity.is_valid(entry)
            && hot_cache.may_use(slot, room)
        {
            return Some(FoundInHotCache { entry, slot });
        }
        pace::make_offer_due();
        None
    }

    /// Puts the entry of a hit into the thread-local cache, if it is read often enough. Call it without a
    /// lock.
    pub(crate) fn offer_to_hot_cache(
        &self,
        (space, quota): (KeySpace, Quota),
        key: &CompactKey,
        snapshot: VersionSnapshot,
        entry: &Arc<Entry>,
    ) {
        let room = &self.rooms[quota as usize];
        if key.is_complete() && snapshot.is_settled() && room.admits(entry) {
            table::offer(room, space, key, snapshot, entry);
        }
    }
}
