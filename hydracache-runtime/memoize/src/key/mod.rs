//! The key of a call borrows its arguments. Only a miss copies them.
//!
//! The macro takes a type such as `Option<&[f64]>` apart, and builds the key from the same shapes: options,
//! lists and tuples, with a [`Leaf`] for each single value.

mod leaf;

use std::hash::{Hash, Hasher};

#[cfg(test)]
pub(crate) use self::leaf::StoredLeaf;
pub use self::leaf::{Leaf, OtherLeaf, Referent};

/// A key in a table.
pub trait StoredKey: Hash + Eq + Send + Sync + 'static {
    /// Whether it consists only of strings and small plain values. The optimiser turns this into a constant.
    fn is_cheap_to_compare() -> bool;
}

/// The borrowed arguments of a call, or a part of them.
pub trait Key: Hash {
    /// Must have the same hash as the borrowed key.
    type Stored: StoredKey;

    fn matches(&self, stored: &Self::Stored) -> bool;
    fn to_stored(&self) -> Self::Stored;
}

impl<K: Key> Key for Option<K> {
    type Stored = Option<K::Stored>;

    fn matches(&self, stored: &Self::Stored) -> bool {
        match (self, stored) {
            (Some(key), Some(stored)) => key.matches(stored),
            (None, None) => true,
            _ => false,
        }
    }

    fn to_stored(&self) -> Self::Stored {
        self.as_ref().map(K::to_stored)
    }
}

impl<K: StoredKey> StoredKey for Option<K> {
    #[inline(always)]
    fn is_cheap_to_compare() -> bool {
        K::is_cheap_to_compare()
    }
}

/// The keys of the items of a list that cannot be compared or stored as a whole, such as `&[&str]`.
#[derive(Debug)]
pub struct Each<I>(pub I);

impl<I: ExactSizeIterator<Item: Hash> + Clone> Hash for Each<I> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_usize(self.0.len());
        for item in self.0.clone() {
            item.hash(hasher);
        }
    }
}

impl<K: Key, I: ExactSizeIterator<Item = K> + Clone> Key for Each<I> {
    type Stored = List<K::Stored>;

    fn matches(&self, List(stored): &Self::Stored) -> bool {
        self.0.len() == stored.len() && self.0.clone().zip(stored).all(|(key, stored)| key.matches(stored))
    }

    fn to_stored(&self) -> Self::Stored {
        List(self.0.clone().map(|key| key.to_stored()).collect())
    }
}

/// A stored [`Each`]. A plain slice of numbers would have another hash, because it is hashed in one piece.
#[derive(Debug, PartialEq, Eq)]
pub struct List<T>(Box<[T]>);

impl<T: Hash> Hash for List<T> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        Each(self.0.iter()).hash(hasher);
    }
}

impl<K: StoredKey> StoredKey for List<K> {
    #[inline(always)]
    fn is_cheap_to_compare() -> bool {
        false
    }
}

impl StoredKey for () {
    #[inline(always)]
    fn is_cheap_to_compare() -> bool {
        true
    }
}

impl Key for () {
    type Stored = ();

    #[inline]
    fn matches(&self, (): &()) -> bool {
        true
    }

    #[inline]
    fn to_stored(&self) {}
}

macro_rules! tuple_key {
    ($($part:ident $index:tt),*) => {
        impl<$($part: StoredKey),*> StoredKey for ($($part,)*) {
            #[inline(always)]
            fn is_cheap_to_compare() -> bool {
                $($part::is_cheap_to_compare())&&*
            }
        }

        impl<$($part: Key),*> Key for ($($part,)*) {
            type Stored = ($($part::Stored,)*);

            #[inline]
            fn matches(&self, stored: &Self::Stored) -> bool {
                $(self.$index.matches(&stored.$index))&&*
            }

            #[inline]
            fn to_stored(&self) -> Self::Stored {
                ($(self.$index.to_stored(),)*)
            }
        }
    };
}

// The attribute nests longer tuples.
tuple_key!(A 0);
tuple_key!(A 0, B 1);
tuple_key!(A 0, B 1, C 2);
tuple_key!(A 0, B 1, C 2, D 3);
