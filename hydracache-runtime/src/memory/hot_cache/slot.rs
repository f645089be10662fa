//! A thread-local slot: an entry, and the arguments of the calls that return it.

#![allow(clippy::inline_always, reason = "the compiler then keeps the key of a hit in registers")]

use spin::mutex::{SpinMutex, SpinMutexGuard};

use super::KeySpace;
use crate::base::sync::Arc;
use crate::entry::Entry;
use crate::key::{KeptKey, KeyParts};

/// The fewest hits that a slot reports to its entry at once.
const BATCH: u16 = 32;

/// A slot reports its hits once they exceed a 64th of those that the entry has counted. So threads that share
/// an entry rarely write to its counter.
const PART: u32 = 64;

#[derive(Default)]
#[repr(align(64))]
pub(super) struct Slot(SpinMutex<Option<Held>>);

const _: () = assert!(size_of::<Slot>() == 64, "a slot takes one cache line");

struct Held {
    key: KeptKey,
    entry: Arc<Entry>,
    space: KeySpace,
    /// Those that the entry has not counted yet.
    hits: u16,
    /// The highest bits of the hash of the string key.
    hash: u16,
}

/// Another call has the lock of a slot.
pub(super) struct InUse;

/// The locked slot of a key.
pub(crate) struct HotSlot<'t>(SpinMutexGuard<'t, Option<Held>>);

/// The entry in a locked slot. The store may have removed it.
pub(crate) struct HotEntry<'s> {
    pub(crate) entry: &'s Entry,
    hits: &'s mut u16,
    hash: &'s u16,
}

impl Slot {
    /// Locks the slot if it has this key.
    #[inline(always)]
    pub(super) fn lock_if(&self, space: KeySpace, key: KeyParts<'_>) -> Option<HotSlot<'_>> {
        let locked = self.0.try_lock()?;
        locked.as_ref().is_some_and(|held| held.space == space && held.key.is(key)).then(|| HotSlot(locked))
    }

    /// Replaces the entry. `register` runs under the lock, and says whether the slot may hold the new one.
    #[inline(never)]
    pub(super) fn fill(
        &self,
        (space, key): (KeySpace, KeyParts<'_>),
        hash: u64,
        entry: &Arc<Entry>,
        register: impl FnOnce() -> bool,
    ) {
        let Some(mut locked) = self.0.try_lock() else { return };
        if locked.as_ref().is_some_and(|held| Arc::ptr_eq(&held.entry, entry)) {
            return;
        }
        let hash = (hash >> 48) as u16;
        let new = key.kept().filter(|_| register()).map(|key| Held {
            key,
            entry: Arc::clone(entry),
            space,
            hits: 0,
            hash,
        });
        let before = std::mem::replace(&mut *locked, new);
        // Dropping a value is user code, which may want this slot.
        drop(locked);
        drop(before.map(Held::into_entry));
    }

    /// Empties the slot if it holds this entry. Returns `false` if it is in use.
    pub(super) fn release(&self, entry: &Entry) -> bool {
        let Some(mut locked) = self.0.try_lock() else { return false };
        drop(locked.take_if(|held| std::ptr::addr_eq(&raw const *held.entry, entry)).map(Held::into_entry));
        true
    }

    pub(super) fn take_removed(&self) -> Result<Option<Arc<Entry>>, InUse> {
        Ok(self
            .0
            .try_lock()
            .ok_or(InUse)?
            .take_if(|held| held.entry.holders.is_removed())
            .map(Held::into_entry))
    }
}

impl Held {
    fn into_entry(self) -> Arc<Entry> {
        self.entry.record_hits(self.hits.into());
        self.entry
    }
}

impl HotSlot<'_> {
    #[inline(always)]
    pub(crate) fn entry(&mut self) -> Option<HotEntry<'_>> {
        self.0.as_mut().map(|Held { entry, hits, hash, .. }| HotEntry { entry, hits, hash })
    }
}

impl HotEntry<'_> {
    /// Call it if the call returns the value.
    #[inline(always)]
    pub(crate) fn record_hit(&mut self) {
        #[cold]
        fn report(entry: &Entry, hits: &mut u16) {
            if u32::from(*hits) >= (entry.hits() / PART).min(1 << 15) {
                entry.record_hits(std::mem::take(hits).into());
            }
        }
        *self.hits += 1;
        if self.hits.is_multiple_of(BATCH) {
            report(self.entry, self.hits);
        }
    }

    /// The hash of the string key is this or higher.
    #[inline]
    pub(crate) fn least_hash(&self) -> u64 {
        u64::from(*self.hash) << 48
    }
}
