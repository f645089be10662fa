//! The table of one thread: finds, places and releases entries.

#![allow(clippy::inline_always, reason = "the compiler then keeps the key of a hit in registers")]

use std::cell::Cell;
use std::mem::ManuallyDrop;

use arrayvec::ArrayVec;

use super::pace::record_offer;
use super::room::{MAX_SLOTS, Place, Room};
use super::slot::{HITS, Slot};
use super::{KeySpace, VersionSnapshot};
use crate::entry::Entry;
use crate::entry::validity::sources_read;
use crate::key::{CompactKey, KeyParts, KeyRest};
use crate::sync::{Arc, Ordering, StaticU64, thread_local};

/// Bumped to clear all thread-local caches.
static CLEARINGS: StaticU64 = StaticU64::new(0);

/// How many entries are dropped at once while a table is cleared.
const BATCH: usize = 64;

thread_local! {
    /// `None` while a call uses it, and until the thread has an entry to keep.
    ///
    /// `ManuallyDrop`, because a thread-local with a destructor is slower: each access asks whether the
    /// destructor has run.
    static HOT_CACHE: Cell<ManuallyDrop<Option<Box<HotCache>>>> = const { Cell::new(ManuallyDrop::new(None)) };

    /// Whether the thread has a thread-local cache.
    static EXISTS: Cell<bool> = const { Cell::new(false) };

    static AT_END: ReleaseHotCache = const { ReleaseHotCache };
}

/// Releases the table when its thread exits.
struct ReleaseHotCache;

impl Drop for ReleaseHotCache {
    fn drop(&mut self) {
        // Taken out, because dropping `ThisThread` gives it back.
        drop(ThisThread::take().0.take());
    }
}

/// The thread-local cache, while a call uses it. Calls inside that call find none, for example those
/// in the `Clone` of a value.
#[derive(Debug)]
pub struct ThisThread(Option<Box<HotCache>>);

impl ThisThread {
    #[inline(always)]
    pub(crate) fn take() -> Self {
        let hot_cache = HOT_CACHE.try_with(|place| place.replace(ManuallyDrop::new(None)));
        Self(hot_cache.ok().and_then(ManuallyDrop::into_inner))
    }

    #[inline(always)]
    pub(crate) fn hot_cache(&self) -> Option<&HotCache> {
        self.0.as_deref()
    }
}

impl Drop for ThisThread {
    #[inline(always)]
    fn drop(&mut self) {
        if let Some(hot_cache) = self.0.take() {
            // Its place is empty: while the table exists, nobody creates another one.
            let _ = HOT_CACHE.try_with(|place| place.set(ManuallyDrop::new(Some(hot_cache))));
        }
    }
}

/// While it exists, the thread finds no thread-local cache and creates none.
#[derive(Debug)]
pub(crate) struct HiddenHotCache {
    _hot_cache: ThisThread,
    existed: bool,
}

impl HiddenHotCache {
    #[inline]
    pub(crate) fn new() -> Self {
        Self {
            _hot_cache: ThisThread::take(),
            existed: EXISTS.try_with(|exists| exists.replace(true)).unwrap_or(true),
        }
    }
}

impl Drop for HiddenHotCache {
    #[inline]
    fn drop(&mut self) {
        let _ = EXISTS.try_with(|exists| exists.set(self.existed));
    }
}

/// The entries that one thread reads most.
#[derive(Debug)]
pub(crate) struct HotCache {
    /// Their number is 0 or a power of two.
    slots: Vec<Slot>,
    /// The rest of long keys, for the slots with the same numbers. Empty until the thread uses a long key.
    rests: Vec<CacheLine<KeyRest>>,
    /// The caches that this thread may keep entries of.
    places: Vec<Place>,
    /// The last value of [`CLEARINGS`] that was obeyed.
    cleared: u64,
    /// How many sources had been read when a call last asked the store for the sake of the eviction policy.
    sources_read: Cell<u64>,
}

/// Keeps a value within one cache line.
#[derive(Debug, Clone, Copy, Default)]
#[repr(align(64))]
struct CacheLine<T>(T);

/// The key did not get a slot.
struct Refused;

/// Makes each thread clear its thread-local cache soon.
pub(crate) fn clear_hot_caches() {
    CLEARINGS.fetch_add(1, Ordering::Relaxed);
}

/// Puts an entry into the thread-local cache, if its key is wanted often enough and the cache still has
/// room.
pub(super) fn offer(
    room: &Room,
    space: KeySpace,
    key: &CompactKey,
    snapshot: VersionSnapshot,
    entry: &Arc<Entry>,
) {
    let clearings = CLEARINGS.load(Ordering::Relaxed);
    if change(|hot_cache| hot_cache.cleared != clearings) == Some(true) {
        clear(clearings);
    }
    // Dropped after the change, because dropping a value is user code.
    let before = change(|hot_cache| {
        let smaller = (hot_cache.slots.len() < room.slots()).then(|| hot_cache.grow(room.slots()));
        let placed = hot_cache.place(room, space, key, snapshot, entry);
        record_offer(placed.is_ok());
        (smaller, placed)
    });
    drop(before);
}

/// Changes the thread-local cache. `None` if a call uses it, or if the thread is exiting: then the next call
/// asks the store again.
///
/// `work` must not call user code.
fn change<R>(work: impl FnOnce(&mut HotCache) -> R) -> Option<R> {
    AT_END.try_with(|_| ()).ok()?;
    let mut thread = ThisThread::take();
    if thread.0.is_none() && !EXISTS.with(|exists| exists.replace(true)) {
        thread.0 = Some(Box::new(HotCache::new()));
    }
    thread.0.as_deref_mut().map(work)
}

/// Removes all entries.
fn clear(clearings: u64) {
    // Given back at the end. Until then, calls in destructors of values take new places.
    let mut places = Vec::new();
    let mut next = 0;
    loop {
        let removed = change(|hot_cache| {
            let mut removed = ArrayVec::<_, BATCH>::new();
            hot_cache.cleared = clearings;
            places.append(&mut hot_cache.places);
            while let Some(slot) = hot_cache.slots.get_mut(next).filter(|_| !removed.is_full()) {
                removed.extend(slot.take());
                next += 1;
            }
            removed
        });
        if removed.is_none_or(|removed| removed.is_empty()) {
            return;
        }
    }
}

impl HotCache {
    fn new() -> Self {
        Self {
            slots: Vec::new(),
            rests: Vec::new(),
            places: Vec::new(),
            cleared: 0,
            sources_read: Cell::new(0),
        }
    }

    /// Replaces the table by an empty one with more slots. Returns what was kept so far.
    fn grow(&mut self, slots: usize) -> (Vec<Slot>, Vec<Place>) {
        let larger = std::iter::repeat_with(Slot::empty).take(slots).collect();
        self.rests = Vec::new();
        (std::mem::replace(&mut self.slots, larger), std::mem::take(&mut self.places))
    }

    /// The slot with this key.
    #[inline(always)]
    pub(super) fn find(&self, room: &Room, space: KeySpace, key: KeyParts<'_>) -> Option<&Slot> {
        let (first, second) = self.positions(room, space, key.hash);
        let mut at = first;
        let mut slot = self.slots.get(first)?;
        if !slot.begins_with(space, key.head) {
            at = second;
            slot = self.slots.get(second).filter(|slot| slot.begins_with(space, key.head))?;
        }
        match key.rest {
            Some(rest) if !self.has_rest(at, rest) => None,
            _ => Some(slot),
        }
    }

    /// Compares word by word, for the reason given at [`KeyHead::is`](crate::key::KeyHead::is).
    #[inline]
    fn has_rest(&self, at: usize, rest: &KeyRest) -> bool {
        self.rests.get(at).is_some_and(|known| known.0.iter().zip(rest).all(|(one, other)| one == other))
    }

    /// Whether a hit may use the slot. From time to time it must not, so that the eviction policy learns of
    /// the hits.
    #[inline(always)]
    pub(super) fn may_use(&self, slot: &Slot, room: &Room) -> bool {
        slot.has_hits_left() || self.renew(slot, room)
    }

    /// Allows more hits if no source was read since a call last asked the store: then nothing was evicted
    /// either.
    #[cold]
    #[inline(never)]
    fn renew(&self, slot: &Slot, room: &Room) -> bool {
        let sources_read = sources_read();
        let is_quiet = !room.is_audit_due(HITS)
            && self.sources_read.replace(sources_read) == sources_read
            && self.cleared == CLEARINGS.load(Ordering::Relaxed);
        if is_quiet {
            slot.next_round();
        }
        is_quiet
    }

    /// The two slots in which a key may be. All keys of a cache together use as many as its room allows.
    #[inline(always)]
    fn positions(&self, room: &Room, space: KeySpace, hash: u64) -> (usize, usize) {
        #[allow(clippy::cast_possible_truncation, reason = "the highest bits of a hash are a small number")]
        let hash = (hash.wrapping_add(space.hash()) >> (u64::BITS - MAX_SLOTS.ilog2())) as usize;
        let first = (hash & room.mask() ^ room.base()) & self.slots.len().wrapping_sub(1);
        (first, first ^ (room.mask() & 1))
    }

    /// Puts an entry into a slot, if the key deserves one. Returns the entry that was there.
    fn place(
        &mut self,
        room: &Room,
        space: KeySpace,
        key: &CompactKey,
        snapshot: VersionSnapshot,
        entry: &Arc<Entry>,
    ) -> Result<Option<Arc<Entry>>, Refused> {
        let (first, second) = self.positions(room, space, key.hash());
        #[allow(clippy::cast_possible_truncation, reason = "a part of the hash is enough")]
        let contender = (key.hash() >> 32) as u8;
        let find = |suits: &dyn Fn(usize, &Slot) -> bool| {
            [first, second].into_iter().find(|&at| self.slots.get(at).is_some_and(|slot| suits(at, slot)))
        };
        let has_key = |at: usize, slot: &Slot| {
            slot.begins_with(space, key.head()) && key.rest().is_none_or(|rest| self.has_rest(at, rest))
        };
        let at = find(&has_key)
            .or_else(|| find(&|_, slot| slot.is_empty()))
            .or_else(|| find(&|_, slot| slot.gives_way_to(contender)));
        let Some(at) = at.filter(|_| self.has_place(room)) else {
            for at in [first, second] {
                if let Some(slot) = self.slots.get_mut(at) {
                    slot.record_contender(contender);
                }
            }
            return Err(Refused);
        };
        if let Some(rest) = key.rest() {
            self.rests.resize(self.slots.len(), CacheLine::default());
            self.rests[at] = CacheLine(*rest);
        }
        Ok(self.slots[at].fill(space, key.head(), snapshot, entry))
    }

    /// Whether this thread may keep entries of the cache. Takes a place if necessary.
    fn has_place(&mut self, room: &Room) -> bool {
        let has_one = self.places.iter().any(|place| place.room == room.id());
        if !has_one {
            self.places.extend(room.take_place());
        }
        has_one || self.places.last().is_some_and(|place| place.room == room.id())
    }
}
