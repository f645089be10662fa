//! [`Holders`]: whether the store has removed an entry, and which thread-local caches hold it.
//!
//! Both are in one number. So no table can be added after the removal, and the remover knows them all.

// These are not the atomics of the model checker, because the mark is set under the lock of a store.
use std::sync::atomic::{AtomicU64, Ordering};

/// Where a key is in a thread-local cache.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Position {
    pub(crate) set: u16,
    pub(crate) print: u16,
}

const REMOVED: u64 = 1 << 63;

/// A bit for each table. Tables with higher numbers share them.
const TABLES: u64 = u32::MAX as u64;

/// From the highest bit: the mark, the set, the print, the tables.
#[derive(Debug, Default)]
pub(crate) struct Holders(AtomicU64);

impl Holders {
    /// The most sets of a table.
    pub(crate) const SETS: u64 = 1 << 15;

    pub(crate) const fn new() -> Self {
        Self(AtomicU64::new(0))
    }

    /// Marks the entry as removed from its store. Call it before any reader can see that the store has
    /// changed, or a thread-local cache could still return the entry after that.
    #[inline]
    pub(crate) fn mark_removed(&self) {
        self.0.fetch_or(REMOVED, Ordering::AcqRel);
    }

    #[inline]
    pub(crate) fn is_removed(&self) -> bool {
        self.0.load(Ordering::Acquire) & REMOVED != 0
    }

    /// Adds a table. Returns `false` if the entry is removed, or is held at another position: an annotated
    /// function and a manual call may read the same entry.
    pub(crate) fn add(&self, table: usize, Position { set, print }: Position) -> bool {
        let position = u64::from(set) << 48 | u64::from(print) << 32;
        let add = |state: u64| {
            let is_first_holder = state == 0;
            // The comparison includes the mark, so it fails for a removed entry.
            let is_at_same_position = state & !TABLES == position;
            if is_first_holder || is_at_same_position { Some(state | position | bit(table)) } else { None }
        };
        self.0.try_update(Ordering::AcqRel, Ordering::Acquire, add).is_ok()
    }

    /// Tells where to release a removed entry: returns a test of whether a table may hold it, and its
    /// position in those tables. Returns `None` if the entry is still stored, or if no table has ever held
    /// it.
    #[allow(clippy::cast_possible_truncation, reason = "each is a part of the number")]
    #[inline]
    pub(crate) fn of_removed(&self) -> Option<(impl Fn(usize) -> bool + use<>, Position)> {
        let state = self.0.load(Ordering::Acquire);
        // The mark is the highest bit, so a greater number has the mark and at least one table.
        let is_removed_and_held = state > REMOVED;
        if !is_removed_and_held {
            return None;
        }
        let position = Position { set: ((state ^ REMOVED) >> 48) as u16, print: (state >> 32) as u16 };
        Some((move |table| state & bit(table) != 0, position))
    }
}

/// The bit of a table in [`TABLES`].
fn bit(table: usize) -> u64 {
    1 << (table % 32)
}

#[cfg(test)]
mod tests {
    use super::*;

    const HERE: Position = Position { set: 0x7FFF, print: 0xFFFF };

    #[test]
    fn the_remover_knows_every_table_that_was_added() {
        let holders = Holders::default();
        assert!(holders.add(1, HERE) && holders.add(35, HERE));
        assert!(!holders.add(2, Position { set: 1, ..HERE }));
        assert!(holders.of_removed().is_none());
        holders.mark_removed();
        assert!(!holders.add(4, HERE));
        let (is_holder, position) = holders.of_removed().unwrap();
        assert_eq!(position, HERE);
        assert_eq!((0..40).filter(|&table| is_holder(table)).collect::<Vec<_>>(), [1, 3, 33, 35]);
    }
}
