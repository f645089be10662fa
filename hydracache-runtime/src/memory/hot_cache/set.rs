//! A set: which keys have the four slots of one position, and which one gives way to another key.
//!
//! A *way* is the number of a slot in its set. A *print* is a short hash of a key.
//!
//! The sets are kept apart from the slots, and are small enough for the fastest cache of a core. So a key
//! without a slot costs no read of main memory.

use std::sync::atomic::{AtomicU8, AtomicU64, Ordering::Relaxed};

pub(super) const WAYS: usize = 4;

/// One in this many keys without a slot is considered for one. Others cost a set only a count.
const ROUND: u8 = 16;

/// The lowest bit of each of the four prints. Multiplying a print by it repeats the print four times.
const LOW: u64 = 0x0001_0001_0001_0001;

/// The scores and refusals are estimates, so threads that share a table may lose updates of them.
#[derive(Default)]
pub(super) struct Set {
    /// Sixteen bits of the hash of each key; 0 for a slot that was never used. A key keeps its slot while its
    /// value is loaded again.
    prints: AtomicU64,
    /// The recent hits of each slot.
    scores: [AtomicU8; WAYS],
    /// How often a key has found the set full. The count wraps around.
    refusals: AtomicU8,
}

impl Set {
    /// The first slot with this print.
    #[inline]
    pub(super) fn way_of(&self, print: u16) -> Option<usize> {
        let differences = self.prints.load(Relaxed) ^ (u64::from(print) * LOW);
        // All four prints are compared at once. The 16 bits of an equal print are now 0, and subtracting 1
        // from them sets their highest bit. The borrow may also set that bit in later parts, so only the
        // first match can be trusted.
        let equal = differences.wrapping_sub(LOW) & !differences & (LOW << 15);
        if equal == 0 { None } else { Some(equal.trailing_zeros() as usize / 16) }
    }

    /// All slots with this print. Threads that share a table may have given it to two.
    pub(super) fn ways_of(&self, print: u16) -> impl Iterator<Item = usize> {
        let prints = self.prints.load(Relaxed);
        (0..WAYS).filter(move |way| (prints >> (16 * way)) & 0xFFFF == u64::from(print))
    }

    /// Raises the score of a slot, up to 255. A lost update does no harm, so no locked instruction is needed.
    #[inline]
    pub(super) fn record_hit(&self, way: usize) {
        if let Some(score) = self.scores[way].load(Relaxed).checked_add(1) {
            self.scores[way].store(score, Relaxed);
        }
    }

    /// The slot for a key that was read in the store: its own, a free one, or one without recent hits.
    #[inline]
    pub(super) fn way_for(&self, print: u16) -> Option<usize> {
        if let Some(own) = self.way_of(print) {
            return Some(own);
        }
        if let Some(free) = self.way_of(0) {
            return Some(free);
        }
        let refusals = self.refusals.load(Relaxed).wrapping_add(1);
        self.refusals.store(refusals, Relaxed);
        if refusals.is_multiple_of(ROUND) { self.end_round() } else { None }
    }

    /// Returns a slot without recent hits. Also halves all scores, so that a key which is no longer read
    /// loses its slot after some rounds.
    fn end_round(&self) -> Option<usize> {
        let unused = self.scores.iter().position(|score| score.load(Relaxed) == 0);
        for score in &self.scores {
            score.store(score.load(Relaxed) / 2, Relaxed);
        }
        unused
    }

    /// Sets the print of a slot. Call it under the lock of that slot.
    pub(super) fn assign(&self, way: usize, print: u16) {
        let before = (self.prints.load(Relaxed) >> (16 * way)) & 0xFFFF;
        let change = before ^ u64::from(print);
        if change != 0 {
            // Another thread may assign another slot of this set meanwhile. A plain store would undo that.
            self.prints.fetch_xor(change << (16 * way), Relaxed);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn full() -> Set {
        let set = Set::default();
        for print in [1, 0x8001, 0xFFFF, 0x0101] {
            set.assign(set.way_for(print).unwrap(), print);
        }
        set
    }

    #[test]
    fn a_print_finds_its_own_slot_and_no_other() {
        let set = full();
        for print in 0..=u16::MAX {
            let expected = [1, 0x8001, 0xFFFF, 0x0101].iter().position(|&known| known == print);
            assert_eq!((set.way_of(print), set.ways_of(print).next()), (expected, expected), "{print}");
        }
    }

    #[test]
    fn a_new_key_replaces_only_one_without_recent_hits() {
        let set = full();
        let round = |hit: &[usize]| {
            for &way in hit {
                set.record_hit(way);
            }
            (0..ROUND).filter_map(|_| set.way_for(7)).collect::<Vec<_>>()
        };
        assert_eq!(round(&[0, 1, 2, 3]), []);
        assert_eq!(round(&[0, 1, 3]), [2]);
    }
}
