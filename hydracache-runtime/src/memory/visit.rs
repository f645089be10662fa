//! A visit of all entries in a [`Memory`], at once or in steps.

use super::Memory;
use super::store::{AnyStore, Visitor};
use crate::base::sync::Arc;

/// How far a visit has come.
#[derive(Debug, Default)]
pub(crate) struct Cursor {
    place: Place,
    /// The shard and the slot there.
    at: (usize, usize),
}

#[derive(Debug, Default, Clone, Copy)]
enum Place {
    #[default]
    Common,
    /// The partition in this bucket, at this position.
    Partition(usize, usize),
    /// Last, so that an entry is not missed if it is evicted during the visit.
    Pinned,
}

impl Memory {
    /// See [`Store::visit`](super::store::Store::visit).
    pub(crate) fn visit(&self, each: Visitor<'_>) {
        let mut cursor = Cursor::default();
        while self.visit_step(&mut cursor, each) {}
    }

    /// Visits some entries, and returns whether there may be more. Only the default store can resume a visit,
    /// so another one takes a single step.
    pub(crate) fn visit_step(&self, cursor: &mut Cursor, each: Visitor<'_>) -> bool {
        let has_more_here = match (cursor.place, &self.store) {
            (Place::Common, AnyStore::Clock(store)) => store.visit_step(&mut cursor.at, each),
            (Place::Common, AnyStore::Other(store)) => {
                store.visit(each);
                false
            }
            (Place::Partition(bucket, position), _) => match self.partitions.at(bucket, position) {
                Some(partition) => partition.store.visit_step(&mut cursor.at, each),
                None => false,
            },
            (Place::Pinned, _) => return self.visit_evicted_pins(&mut cursor.at.0, each),
        };
        if !has_more_here {
            *cursor = Cursor { place: self.place_after(cursor.place), at: (0, 0) };
        }
        true
    }

    /// Where a visit goes on: in the next partition, or else in the pinned entries.
    fn place_after(&self, place: Place) -> Place {
        let (bucket, position) = match place {
            Place::Common => (0, 0),
            Place::Partition(bucket, position) => (bucket, position + 1),
            Place::Pinned => return Place::Pinned,
        };
        match self.partitions.first_from(bucket, position) {
            Some((bucket, position)) => Place::Partition(bucket, position),
            None => Place::Pinned,
        }
    }

    /// Visits one shard of the pinned entries. Skips those that a store still holds, because they were
    /// visited there. Returns `false` after the last shard.
    fn visit_evicted_pins(&self, shard: &mut usize, each: Visitor<'_>) -> bool {
        let Some(pinned) = self.pinned() else { return false };
        pinned.visit_step(shard, &mut |key, entry| {
            let is_stored = self.peek_in_stores(key).is_some_and(|stored| Arc::ptr_eq(&stored, entry));
            if !is_stored {
                each(key, entry);
            }
        })
    }
}
