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
    /// The hits that the entry has not counted yet.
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
    /// Locks the slot if it has this key. Returns `None` also if another call has the lock.
    #[inline(always)]
    pub(super) fn lock_if(&self, space: KeySpace, key: KeyParts<'_>) -> Option<HotSlot<'_>> {
        let locked = self.0.try_lock()?;
        let has_key = locked.as_ref().is_some_and(|held| held.space == space && held.key.is(key));
        if has_key { Some(HotSlot(locked)) } else { None }
    }

    /// Puts an entry into the slot, unless another call is using the slot.
    ///
    /// `register` tells the entry of this table, and returns whether the slot may hold it. If not, the slot
    /// becomes empty. `register` runs under the lock. Otherwise a removal right after it could find the slot
    /// still empty, and the removed entry would then stay here.
    #[inline(never)]
    pub(super) fn fill(
        &self,
        space: KeySpace,
        key: KeyParts<'_>,
        hash: u64,
        entry: &Arc<Entry>,
        register: impl FnOnce() -> bool,
    ) {
        let Some(mut locked) = self.0.try_lock() else { return };
        if locked.as_ref().is_some_and(|held| Arc::ptr_eq(&held.entry, entry)) {
            return;
        }
        let hash = (hash >> 48) as u16;
        let mut new = None;
        if let Some(key) = key.kept() {
            let may_hold = register();
            if may_hold {
                new = Some(Held { key, entry: Arc::clone(entry), space, hits: 0, hash });
            }
        }
        let before = std::mem::replace(&mut *locked, new);
        // Dropping a value is user code, which may want this slot.
        drop(locked);
        drop(before.map(Held::into_entry));
    }

    /// Empties the slot if it holds this entry.
    pub(super) fn release(&self, entry: &Entry) -> Result<(), InUse> {
        let mut locked = self.0.try_lock().ok_or(InUse)?;
        if let Some(held) = locked.take_if(|held| std::ptr::addr_eq(&raw const *held.entry, entry)) {
            // The caller still has the entry, so no value is dropped under the lock.
            drop(held.into_entry());
        }
        Ok(())
    }

    /// Takes the entry out of the slot if the store has removed it.
    pub(super) fn take_removed(&self) -> Result<Option<Arc<Entry>>, InUse> {
        let mut locked = self.0.try_lock().ok_or(InUse)?;
        let removed = locked.take_if(|held| held.entry.holders.is_removed());
        Ok(removed.map(Held::into_entry))
    }
}

impl Held {
    /// Gives up the slot, and reports the hits that the entry has not counted yet.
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
    /// Counts a hit in the slot, and now and then adds these hits to the entry. Call it if the call returns
    /// the value.
    #[inline(always)]
    pub(crate) fn record_hit(&mut self) {
        #[cold]
        fn report(entry: &Entry, hits: &mut u16) {
            // The upper limit keeps the 16 bits of `hits` from overflowing.
            let threshold = (entry.hits() / PART).min(1 << 15);
            if u32::from(*hits) >= threshold {
                entry.record_hits(std::mem::take(hits).into());
            }
        }
        *self.hits += 1;
        if self.hits.is_multiple_of(BATCH) {
            report(self.entry, self.hits);
        }
    }

    /// A lower bound of the hash of the string key, of which a slot keeps only 16 bits. Keys with low hashes
    /// are sampled, so the bound is enough to prove that a key is not.
    #[inline]
    pub(crate) fn least_hash(&self) -> u64 {
        u64::from(*self.hash) << 48
    }
}
