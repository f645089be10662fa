//! The variant of an enum and the identity of a type, in generic code that has no trait to ask them.

use std::hash::{Hash, Hasher};
use std::mem::discriminant;

/// The number of the variant, which counts from 0 unless the enum states its own. Other types have one
/// number for all values.
#[inline]
pub(crate) fn variant_of<T>(value: &T) -> u64 {
    // A `Discriminant` shows its number only to a hasher.
    let mut number = Number(0);
    discriminant(value).hash(&mut number);
    number.finish()
}

/// A number that tells a type from all others of this build, including those with the same name. Lifetimes do
/// not count.
#[inline]
pub(crate) fn id_of_type<T: ?Sized>() -> u64 {
    let mut number = Number(0);
    typeid::of::<T>().hash(&mut number);
    number.finish()
}

/// Keeps the one integer that a discriminant or a `TypeId` writes.
struct Number(u64);

impl Hasher for Number {
    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        // The integer arrives in the byte order of the machine, and its most significant byte is appended
        // first.
        let append = |number: u64, byte: &u8| number << 8 | u64::from(*byte);
        self.0 = if cfg!(target_endian = "big") {
            bytes.iter().fold(0, append)
        } else {
            bytes.iter().rev().fold(0, append)
        };
    }

    fn finish(&self) -> u64 {
        self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn variants_count_from_zero_whatever_their_layout() {
        #[derive(Clone, Copy)]
        enum Wide {
            Late = 600,
        }
        assert_eq!([variant_of(&None::<&u8>), variant_of(&Some(&7)), variant_of(&Wide::Late)], [0, 1, 600]);
    }
}
