//! A thread-local slot: an entry, the arguments of the calls that return it, and the version of its key.

use std::cell::Cell;

use super::{KeySpace, VersionSnapshot};
use crate::entry::Entry;
use crate::key::KeyHead;
use crate::sync::Arc;

/// After this many hits, a call asks the store, so that the eviction policy knows that the entry is popular.
pub(super) const HITS: u8 = 32;

/// The bits of `index` that name a version. The others count the rounds of [`HITS`] hits that are not
/// reported to the entry yet.
pub(super) const INDEX_BITS: u32 = 10;

/// The most rounds that are not reported.
const MAX_ROUNDS: u16 = u16::MAX >> INDEX_BITS;

/// A slot reports its hits once they exceed a 64th of those that the entry has counted. So threads that share
/// an entry rarely write to its counter.
const PART: u32 = 64;

/// A bit in `left`: the slot was hit since another key wanted it.
const RECENT: u8 = 0x80;

/// It takes one cache line.
#[derive(Debug)]
#[repr(align(64))]
pub(super) struct Slot {
    space: KeySpace,
    /// Which version belongs to the key. See also [`INDEX_BITS`].
    index: Cell<u16>,
    /// How many hits remain until a call asks the store. Also contains [`RECENT`].
    left: Cell<u8>,
    /// A part of the hash of the last other key that wanted the slot.
    contender: u8,
    head: KeyHead,
    version: u64,
    entry: Option<Arc<Entry>>,
}

const _: () = assert!(size_of::<Slot>() == 64, "a slot takes one cache line");

impl Slot {
    pub(super) fn empty() -> Self {
        Self {
            space: KeySpace::NONE,
            index: Cell::new(0),
            left: Cell::new(0),
            contender: 0,
            head: KeyHead::EMPTY,
            version: 0,
            entry: None,
        }
    }

    /// Whether the slot has a key of this space that begins with `head`.
    #[inline]
    pub(super) fn begins_with(&self, space: KeySpace, head: KeyHead) -> bool {
        self.space == space && self.head.is(&head)
    }

    /// The entry, if its key was not written since. `version` returns the current version at an index, and
    /// ignores the bits after [`INDEX_BITS`].
    #[inline]
    pub(super) fn entry(&self, version: impl FnOnce(u16) -> u64) -> Option<&Arc<Entry>> {
        self.entry.as_ref().filter(|_| self.version == version(self.index.get()))
    }

    /// Whether a hit may use the slot without asking the store.
    #[inline]
    pub(super) fn has_hits_left(&self) -> bool {
        self.left.get() & !RECENT != 0
    }

    /// Counts a hit. Call it only if there are [hits left](Self::has_hits_left).
    #[inline]
    pub(super) fn record_hit(&self) {
        self.left.set(self.left.get().wrapping_sub(1) | RECENT);
    }

    /// Starts the next round of hits.
    pub(super) fn next_round(&self) {
        let unreported = u32::from(HITS) * (u32::from(self.rounds()) + 1);
        if self.rounds() < MAX_ROUNDS
            && self.entry.as_ref().is_some_and(|entry| unreported < entry.hits() / PART)
        {
            self.index.set(self.index.get() + (1 << INDEX_BITS));
            self.left.set(HITS | RECENT);
        } else {
            self.restart();
        }
    }

    /// Reports the hits to the entry, and starts to count them anew.
    pub(super) fn restart(&self) {
        if let Some(entry) = &self.entry {
            let of_this_round = HITS - (self.left.get() & !RECENT);
            entry.record_hits(u32::from(HITS) * u32::from(self.rounds()) + u32::from(of_this_round));
        }
        self.index.set(self.index.get() % (1 << INDEX_BITS));
        self.left.set(HITS | RECENT);
    }

    fn rounds(&self) -> u16 {
        self.index.get() >> INDEX_BITS
    }

    pub(super) fn is_empty(&self) -> bool {
        self.entry.is_none()
    }

    /// Fills the slot. Returns the entry that was in it.
    pub(super) fn fill(
        &mut self,
        space: KeySpace,
        head: KeyHead,
        snapshot: VersionSnapshot,
        entry: &Arc<Entry>,
    ) -> Option<Arc<Entry>> {
        self.restart();
        (self.space, self.head) = (space, head);
        self.index.set(snapshot.index);
        self.version = snapshot.version;
        // The reference count is shared by all threads, so it is changed only if necessary.
        let is_same = self.entry.as_ref().is_some_and(|known| Arc::ptr_eq(known, entry));
        if is_same { None } else { self.entry.replace(Arc::clone(entry)) }
    }

    /// Empties the slot.
    pub(super) fn take(&mut self) -> Option<Arc<Entry>> {
        self.restart();
        self.space = KeySpace::NONE;
        self.entry.take()
    }

    /// Whether another key may take the slot: if it wants it for the second time, and there was no hit in
    /// between.
    pub(super) fn gives_way_to(&self, contender: u8) -> bool {
        self.contender == contender && self.left.get() & RECENT == 0
    }

    /// Records that another key wants the slot.
    pub(super) fn record_contender(&mut self, contender: u8) {
        self.contender = contender;
        self.left.set(self.left.get() & !RECENT);
    }
}
