//! The tables of one function.
//!
//! A `static` cannot be generic, so the instances of a generic function share one list, and each finds its
//! table there by type. The list only grows, so reading it takes no lock.

use std::any::Any;
use std::iter::successors;
use std::marker::PhantomData;
use std::sync::OnceLock;

use super::table::{AnyTable, Shrinking, Table};
use super::{Garbage, RecursionId};
use crate::downcast::has_vtable_of;
use crate::key::StoredKey;
use crate::output::Value;
use crate::stats::MemoizeStats;

pub(crate) struct Tables {
    first: OnceLock<Link>,
}

/// Two views of one table.
struct Link {
    instance: &'static (dyn Any + Sync),
    table: &'static dyn AnyTable,
    next: Box<OnceLock<Link>>,
}

/// `I` tells instances apart that have the same keys and values, such as those of `fn size<T>() -> usize`.
struct Instance<I, K, V> {
    table: Table<K, V>,
    marker: PhantomData<fn(I)>,
}

impl Link {
    #[inline]
    fn new<I: 'static, K: StoredKey, V: Value>(capacity: usize) -> Self {
        let instance = Instance::<I, K, V> { table: Table::new(capacity), marker: PhantomData };
        let instance = &*Box::leak(Box::new(instance));
        Self { instance, table: &instance.table, next: Box::default() }
    }

    /// Not generic, so that a program contains it only once.
    #[cold]
    fn append(end: &OnceLock<Self>, new: fn(usize) -> Self, capacity: usize) -> &Self {
        end.get_or_init(|| new(capacity))
    }
}

impl Tables {
    pub(crate) const fn new() -> Self {
        Self { first: OnceLock::new() }
    }

    /// The table of the instance `I`. `capacity` is called only if it has none yet.
    #[inline(always)]
    pub(crate) fn of_instance<I: 'static, K: StoredKey, V: Value>(
        &self,
        capacity: impl Fn() -> usize,
    ) -> &'static Table<K, V> {
        let mut place = &self.first;
        while let Some(link) = place.get() {
            if has_vtable_of::<Instance<I, K, V>>(link.instance) {
                let Some(instance) = <dyn Any>::downcast_ref::<Instance<I, K, V>>(link.instance) else {
                    break;
                };
                return &instance.table;
            }
            place = &link.next;
        }
        self.search::<I, K, V>(capacity)
    }

    /// This and [`Link::new`] are `#[inline]` only to have the vtable of their caller.
    #[cold]
    #[inline]
    fn search<I: 'static, K: StoredKey, V: Value>(
        &self,
        capacity: impl Fn() -> usize,
    ) -> &'static Table<K, V> {
        let mut place = &self.first;
        loop {
            let link = match place.get() {
                Some(link) => link,
                // Another instance may win the race for this place, so the type is checked here too.
                None => Link::append(place, Link::new::<I, K, V>, capacity()),
            };
            match <dyn Any>::downcast_ref::<Instance<I, K, V>>(link.instance) {
                Some(instance) => return &instance.table,
                None => place = &link.next,
            }
        }
    }

    fn iter(&self) -> impl Iterator<Item = &'static dyn AnyTable> {
        successors(self.first.get(), |link| link.next.get()).map(|link| link.table)
    }

    pub(crate) fn have_small_entries(&self) -> bool {
        self.iter().all(AnyTable::has_small_entries)
    }

    pub(crate) fn contain(&self, hash: u64) -> bool {
        self.iter().any(|table| table.contains(hash))
    }

    pub(crate) fn stats(&self) -> MemoizeStats {
        let mut stats = MemoizeStats::default();
        for table in self.iter() {
            for index in 0..table.shards_in_use() {
                table.add_to(index, &mut stats);
            }
        }
        stats
    }

    pub(crate) fn take_all(&self) -> Garbage {
        let mut garbage = Garbage::new();
        for table in self.iter() {
            for index in 0..table.shards_in_use() {
                garbage.push(table.take_all(index));
            }
        }
        garbage
    }

    /// Keeps up to `keep` recently used entries in all, and the states of the `running` recursions.
    pub(crate) fn shrink(&self, keep: usize, running: &[RecursionId]) -> Shrinking {
        let keep_of_each = keep / self.iter().count().max(1);
        let mut done = Shrinking::default();
        for table in self.iter() {
            for index in 0..table.shards_in_use() {
                table.shrink(index, keep_of_each / table.shards_in_use(), running, &mut done);
            }
        }
        done
    }
}
