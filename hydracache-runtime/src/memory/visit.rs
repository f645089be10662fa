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
        let at = &mut cursor.at;
        let (has_more, (bucket, position)) = match (cursor.place, &self.store) {
            (Place::Common, AnyStore::Clock(store)) => (store.visit_step(at, each), (0, 0)),
            (Place::Common, AnyStore::Other(store)) => {
                store.visit(each);
                (false, (0, 0))
            }
            (Place::Partition(bucket, position), _) => {
                let partition = self.partitions.at(bucket, position);
                (partition.is_some_and(|it| it.store.visit_step(at, each)), (bucket, position + 1))
            }
            (Place::Pinned, _) => return self.visit_evicted_pins(&mut at.0, each),
        };
        if !has_more {
            let next = self.partitions.first_from(bucket, position);
            let place = next.map_or(Place::Pinned, |(bucket, position)| Place::Partition(bucket, position));
            *cursor = Cursor { place, at: (0, 0) };
        }
        true
    }

    fn visit_evicted_pins(&self, shard: &mut usize, each: Visitor<'_>) -> bool {
        self.pinned().is_some_and(|pinned| {
            pinned.visit_step(shard, &mut |key, entry| {
                if !self.peek_in_stores(key).is_some_and(|stored| Arc::ptr_eq(&stored, entry)) {
                    each(key, entry);
                }
            })
        })
    }
}
