//! A finished compact key, as a thread-local cache looks for it and keeps it.
//!
//! These types lack `Debug`, because their words may be fingerprints.

use std::num::NonZeroU64;

use super::{FACTORS, HEAD, Kind, ONLY_NUMBER, TOO_LONG, WORDS};

/// The kinds of all values, and the first words.
#[derive(Clone, Copy)]
pub(crate) struct KeyHead {
    pub(super) kinds: u64,
    pub(super) words: [u64; HEAD],
}

/// A key for a thread-local lookup.
#[derive(Clone, Copy)]
pub(crate) struct KeyParts<'k> {
    pub(crate) hash: u64,
    pub(super) head: KeyHead,
    /// `None` if the key is short.
    pub(super) rest: Option<&'k KeyRest>,
}

/// The words of a long key that are not in its head. Those that are not used are 0.
pub(super) type KeyRest = [u64; WORDS - HEAD];

/// A complete key in a thread-local slot. A short one needs no allocation.
pub(crate) struct KeptKey(Kept);

enum Kept {
    /// The kinds are inverted. Those of a complete key are then never 0, so the enum needs no tag.
    Short(NonZeroU64, [u64; HEAD]),
    Long(Box<(KeyHead, KeyRest)>),
}

impl KeyParts<'_> {
    /// The key whose only value is this number.
    #[inline]
    pub(crate) fn of_number(number: u64) -> Self {
        KeyHead::parts_of([ONLY_NUMBER, number, 0, 0])
    }

    /// The key for a slot. `None` if it is not complete.
    pub(crate) fn kept(self) -> Option<KeptKey> {
        // Only the kinds `TOO_LONG` are 0 when they are inverted.
        let inverted_kinds = NonZeroU64::new(!self.head.kinds)?;
        let kept = match self.rest {
            Some(rest) => Kept::Long(Box::new((self.head, *rest))),
            None => Kept::Short(inverted_kinds, self.head.words),
        };
        Some(KeptKey(kept))
    }

    /// Whether all values are in the key. If not, it must not be compared.
    #[inline]
    pub(crate) fn is_complete(self) -> bool {
        self.head.kinds != TOO_LONG
    }
}

impl KeptKey {
    /// Whether this is the key that a lookup asks for. A short key never equals a long one.
    #[inline(always)]
    pub(crate) fn is(&self, key: KeyParts<'_>) -> bool {
        match (&self.0, key.rest) {
            (&Kept::Short(kinds, words), None) => key.head.is(&KeyHead { kinds: !kinds.get(), words }),
            (Kept::Long(long), Some(rest)) => {
                key.head.is(&long.0) && long.1.iter().zip(rest).all(|(one, other)| one == other)
            }
            _ => false,
        }
    }
}

impl KeyHead {
    /// The hash of the first part, see [`CompactKey::hash`](super::CompactKey::hash).
    #[inline(always)]
    pub(super) fn hash(&self) -> u64 {
        let product = |at: usize| self.words[at].wrapping_mul(FACTORS[at]);
        product(0).wrapping_add(product(1)).wrapping_add(product(2)).wrapping_add(self.kinds << 48)
    }

    /// The key of a string of 8 to 24 bytes, as [`push_text`](super::CompactKey::push_text) writes it. It
    /// stays in registers.
    #[inline(always)]
    pub(crate) fn parts_of_text(text: &str) -> Option<KeyParts<'static>> {
        let bytes = text.as_bytes();
        // The last word has the last eight bytes, and may overlap the one before.
        let [second, third] = match bytes.len() {
            8 => [0, 0],
            length @ 9..=16 => [word_at(bytes, length - 8)?, 0],
            length @ 17..=24 => [word_at(bytes, 8)?, word_at(bytes, length - 8)?],
            _ => return None,
        };
        let kinds = u64::from(Kind::TEXT) + bytes.len() as u64;
        Some(Self::parts_of([kinds, word_at(bytes, 0)?, second, third]))
    }

    /// The key whose [`short`](super::CompactKey::short) form this is.
    #[inline(always)]
    pub(crate) fn parts_of(short: [u64; HEAD + 1]) -> KeyParts<'static> {
        let [kinds, words @ ..] = short;
        let head = Self { kinds, words };
        KeyParts { hash: head.hash(), head, rest: None }
    }

    /// Whether both are equal. Compares word by word: the CPU would have to wait for a vector of words that
    /// were just written.
    #[inline(always)]
    pub(crate) fn is(&self, other: &Self) -> bool {
        let [first, second, third] = self.words;
        let [other_first, other_second, other_third] = other.words;
        let differences = (self.kinds ^ other.kinds)
            | (first ^ other_first)
            | (second ^ other_second)
            | (third ^ other_third);
        differences == 0
    }
}

/// The eight bytes from this position on.
#[inline]
fn word_at(bytes: &[u8], at: usize) -> Option<u64> {
    let word = bytes.get(at..)?.first_chunk()?;
    Some(u64::from_le_bytes(*word))
}
