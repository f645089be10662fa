//! The results of one function for one context. Only one thread uses them, and there is no capacity.

use std::any::Any;
use std::cell::RefCell;
use std::hash::{BuildHasher, Hash, Hasher};
use std::marker::PhantomData;
use std::mem;
use std::rc::Rc;

use foldhash::fast::RandomState;
use hashbrown::HashTable;

use super::borrowed::{Borrowed, Position};
use crate::key::{Key, StoredKey};
use crate::output::Value;

/// Saves a short recursion from growing its table three times.
const FIRST_CAPACITY: usize = 28;

/// The memory that cleared [`Entries`] may keep.
const MOST_SPARE_BYTES: usize = 8 << 10;

/// A small input after a huge one must not wait for a huge table.
const MOST_FIRST_CAPACITY: usize = 7_000;

/// A [`Table`] without its types.
pub(super) type AnyTable = Rc<dyn Any>;

/// `I` tells functions apart, and the instances of a generic one.
pub(super) struct Table<I, K, V, const N: usize> {
    context: [Borrowed; N],
    /// Most calls get the whole context, and their entries need no room for positions.
    of_whole: Entries<K, V, 0>,
    of_pieces: Entries<K, V, N>,
    instance: PhantomData<I>,
}

impl<I: 'static, K: StoredKey, V: Value, const N: usize> Table<I, K, V, N> {
    pub(super) fn new(context: [Borrowed; N]) -> Self {
        Self { context, of_whole: Entries::new(), of_pieces: Entries::new(), instance: PhantomData }
    }

    /// Returns `false` instead if an entry has a `Drop`, which might call a function with a context.
    pub(super) fn try_clear(table: &mut AnyTable) -> bool {
        if mem::needs_drop::<(K, V)>() {
            return false;
        }
        let Some(table) = Self::unshared(table) else { return false };
        table.of_whole.clear();
        table.of_pieces.clear();
        true
    }

    /// Whether it has no entries, and no running call will add one.
    pub(super) fn is_unused(table: &mut AnyTable) -> bool {
        let Some(Self { of_whole, of_pieces, .. }) = Self::unshared(table) else { return false };
        of_whole.table.get_mut().is_empty() && of_pieces.table.get_mut().is_empty()
    }

    /// Gives a cleared table a new context. Returns `false` instead if it is for another function.
    #[inline(always)]
    pub(super) fn reassign(cleared: &mut AnyTable, context: &[Borrowed; N]) -> bool {
        let Some(table) = Self::unshared(cleared) else { return false };
        table.context = *context;
        true
    }

    #[inline(always)]
    fn unshared(table: &mut AnyTable) -> Option<&mut Self> {
        Rc::get_mut(table)?.downcast_mut()
    }
}

/// A table, and where the context of a call lies in the context of that table.
#[expect(missing_debug_implementations, reason = "only generated code holds it")]
pub struct Place<I, K, V, const N: usize> {
    table: Rc<Table<I, K, V, N>>,
    positions: [Position; N],
}

impl<I: 'static, K: StoredKey, V: Value, const N: usize> Place<I, K, V, N> {
    /// `None` if the table is for another function or another context.
    #[inline(always)]
    pub(super) fn in_table(table: AnyTable, context: &[Borrowed; N]) -> Option<Self> {
        // A function always has the same types in its context.
        let table = table.downcast::<Table<I, K, V, N>>().ok()?;
        let mut positions = [Position::WHOLE; N];
        for index in 0..N {
            positions[index] = table.context[index].position_of(&context[index])?;
        }
        Some(Self { table, positions })
    }

    #[inline(always)]
    pub(super) fn get(&self, key: &impl Key<Stored = K>) -> Option<V> {
        if self.is_whole() {
            self.table.of_whole.get([], key)
        } else {
            self.table.of_pieces.get(self.positions, key)
        }
    }

    #[inline(always)]
    pub(super) fn insert(&self, key: K, value: V) {
        if self.is_whole() {
            self.table.of_whole.insert([], key, value);
        } else {
            self.table.of_pieces.insert(self.positions, key, value);
        }
    }

    #[inline(always)]
    fn is_whole(&self) -> bool {
        self.positions == [Position::WHOLE; N]
    }
}

/// A hash table whose keys include `N` positions.
struct Entries<K, V, const N: usize> {
    hasher: RandomState,
    /// If the `Hash`, `Eq`, `Clone` or `Drop` of an entry calls the function, this may be borrowed already.
    /// Such a call just runs the body.
    table: RefCell<HashTable<Entry<K, V, N>>>,
    first_capacity: usize,
}

struct Entry<K, V, const N: usize> {
    positions: [Position; N],
    key: K,
    value: V,
}

impl<K: StoredKey, V: Value, const N: usize> Entries<K, V, N> {
    fn new() -> Self {
        Self { hasher: RandomState::default(), table: RefCell::default(), first_capacity: FIRST_CAPACITY }
    }

    #[inline]
    fn clear(&mut self) {
        let entries = self.table.get_mut();
        if entries.allocation_size() <= MOST_SPARE_BYTES {
            entries.clear();
        } else {
            // The next input probably has a similar size.
            self.first_capacity = entries.len().min(MOST_FIRST_CAPACITY);
            *entries = HashTable::new();
        }
    }

    #[inline(always)]
    fn get(&self, positions: [Position; N], key: &impl Key<Stored = K>) -> Option<V> {
        let entries = self.table.try_borrow().ok()?;
        let hash = self.hash_of(positions, key);
        let entry = entries.find(hash, |entry| entry.positions == positions && key.matches(&entry.key))?;
        Some(entry.value.clone())
    }

    /// The later result wins, as in the shared table. Not inlined, so that its variables are not in each
    /// level of a recursion.
    #[inline(never)]
    fn insert(&self, positions: [Position; N], key: K, value: V) {
        let Ok(mut entries) = self.table.try_borrow_mut() else { return };
        if entries.capacity() == 0 {
            *entries = HashTable::with_capacity(self.first_capacity);
        }
        let slot = entries.entry(
            self.hash_of(positions, &key),
            |entry| entry.positions == positions && entry.key == key,
            |entry| self.hash_of(entry.positions, &entry.key),
        );
        slot.insert(Entry { positions, key, value });
    }

    #[inline(always)]
    fn hash_of(&self, positions: [Position; N], key: &impl Hash) -> u64 {
        let mut hasher = self.hasher.build_hasher();
        // One by one, because an array would also hash its length.
        for position in positions {
            position.hash(&mut hasher);
        }
        key.hash(&mut hasher);
        hasher.finish()
    }
}
