//! The memory behind a reference, and where a piece of it lies.

use std::any::type_name;
use std::hash::Hasher;
use std::ptr;

/// An argument in `context(..)`. The compiler chooses its method, not the macro, so aliases work too.
#[derive(Debug)]
pub struct Reference<'a, T: ?Sized>(pub &'a T);

impl<T> Reference<'_, [T]> {
    #[inline]
    pub fn borrowed(self) -> Borrowed {
        // The addresses imply the length, unless the items have no size. A piece has another length, so that
        // must not count otherwise.
        let metadata = if size_of::<T>() == 0 { self.0.len() } else { 0 };
        Borrowed::new(self.0, metadata, size_of::<T>())
    }
}

impl Reference<'_, str> {
    #[inline]
    pub fn borrowed(self) -> Borrowed {
        Borrowed::new(self.0, 0, 1)
    }
}

/// The method of [`Reference`] for all types without pieces. The compiler prefers an inherent method to this
/// one.
pub trait OtherReference {
    fn borrowed(self) -> Borrowed;
}

impl<T: ?Sized> OtherReference for Reference<'_, T> {
    #[inline]
    fn borrowed(self) -> Borrowed {
        Borrowed::new(self.0, metadata_of(self.0), size_of_val(self.0))
    }
}

/// A range of memory, and what else determines the value in it.
#[derive(Debug, Clone, Copy)]
pub struct Borrowed {
    start: usize,
    end: usize,
    /// The second half of a wide pointer. Two `&dyn Trait` can differ in nothing else.
    metadata: usize,
    /// Not a `TypeId`, which a type with a lifetime lacks.
    type_name: &'static str,
    /// The size of an item of a slice, or else of the value. Two types can have one name, as closures do, but
    /// one that is in a lock inside the other is smaller.
    item_size: usize,
}

impl Borrowed {
    /// Keeps a context from being empty after `#[cfg]` has removed its arguments.
    pub const NOTHING: Self = Self { start: 0, end: 0, metadata: 0, type_name: "", item_size: 0 };

    #[inline]
    fn new<T: ?Sized>(value: &T, metadata: usize, item_size: usize) -> Self {
        let start = ptr::from_ref(value).addr();
        Self { start, end: start + size_of_val(value), metadata, type_name: type_name::<T>(), item_size }
    }

    /// `None` unless `piece` lies inside. The caller makes sure that both have the same type.
    #[inline]
    pub(super) fn position_of(&self, piece: &Self) -> Option<Position> {
        if self.metadata != piece.metadata {
            return None;
        }
        if (self.start, self.end) == (piece.start, piece.end) {
            return Some(Position::WHOLE);
        }
        // A piece that is over 4 GB away from an end counts as another context, which only costs speed.
        let before = u32::try_from(piece.start.checked_sub(self.start)?).ok()?;
        let after = u32::try_from(self.end.checked_sub(piece.end)?).ok()?;
        Some(Position((u64::from(before) << 32) | u64::from(after)))
    }

    /// A value of another type in the same memory can change, if it is in a `RefCell` or a `Mutex`.
    #[inline]
    pub(super) fn has_type_of(&self, other: &Self) -> bool {
        let has_same_name = ptr::eq(self.type_name, other.type_name) || self.type_name == other.type_name;
        has_same_name && self.item_size == other.item_size
    }
}

/// The bytes before and after a piece. They are one number, because that is hashed faster.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Position(u64);

impl Position {
    pub(super) const WHOLE: Self = Self(0);
}

/// The vtable or the length in a wide pointer, or 0. Stable Rust shows it only to a hasher, together with the
/// address.
#[inline]
fn metadata_of<T: ?Sized>(value: &T) -> usize {
    let mut words = SumOfWords(0);
    ptr::hash(value, &mut words);
    words.0.wrapping_sub(ptr::from_ref(value).addr())
}

struct SumOfWords(usize);

impl Hasher for SumOfWords {
    #[inline]
    fn write(&mut self, word: &[u8]) {
        let word = word.try_into().expect("a pointer is hashed word by word");
        self.0 = self.0.wrapping_add(usize::from_ne_bytes(word));
    }

    fn finish(&self) -> u64 {
        self.0 as u64
    }
}
