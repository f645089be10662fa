//! The compact form of a key: its values as numbers, which are compared without writing text.
//!
//! A thread-local hit (`memory/hot_cache`) needs no string key. It compares the values of a call with
//! those of an earlier one. Each value has a kind, and strings also have a length. So the same compact key
//! always means the same string key, whatever the types of the values are.
//!
//! A long string or list takes two words: see `fingerprint.rs`. A key that runs out of words is
//! *folded*: all that it has so far becomes one fingerprint, and further values follow that.

#![allow(clippy::inline_always, reason = "a hit computes the constant parts of its key at compile time")]

mod kind;
mod parts;
#[cfg(test)]
mod tests;

use std::fmt;

use super::fingerprint;

pub(super) use kind::Kind;
use parts::KeyRest;
pub(crate) use parts::{KeptKey, KeyHead, KeyParts};

/// The number of words in a compact key. A string needs one for every eight bytes.
const WORDS: usize = 11;

/// The number of words in the first part of a key. Keys of up to three numbers have no second part.
const HEAD: usize = 3;

/// The number of values whose kinds share a word.
const VALUES: u32 = 8;

/// A longer list takes one fingerprint, which is faster than a value for each element.
pub(super) const MAX_ELEMENTS: usize = 8;

/// The longest text in a compact key, in bytes.
const MAX_TEXT: usize = 8 * WORDS;

/// The number of words in a fingerprint.
const FINGERPRINT: usize = 2;

/// The first kinds of a folded key. No word has the place that they name.
const FOLDED: u64 = Kind::EARLIER.0 as u64 | 0xFF << 8;

/// The kinds of a manual key that is too long for a compact form. It equals no complete key.
const TOO_LONG: u64 = u64::MAX;

/// The kinds of a key whose only value is a number.
const ONLY_NUMBER: u64 = Kind::NUMBER.0 as u64 | Kind::LAST;

const _: () = assert!((WORDS - HEAD).is_multiple_of(2), "the hash takes the words after the head in pairs");

const _: () =
    assert!(MAX_TEXT + (Kind::TEXT as usize) < Kind::OTHER_LIST.0 as usize, "each length has its own kind");

/// The values of a key. Only those of the same function in the same runtime can be compared, because the
/// constant parts of a key are left out.
#[derive(Clone, Copy, Default)]
pub(crate) struct CompactKey {
    /// The kinds of the values, the first one in the lowest byte.
    kinds: u64,
    words: [u64; WORDS],
    /// How many of the words are taken.
    used: usize,
    /// The bytes of `kinds` that are taken.
    values: u32,
    role: Role,
}

/// What a [`CompactKey`] stands for.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Role {
    #[default]
    Key,
    /// One element of a long list.
    Element,
    /// An element that has a fingerprint, and so must not be a part of that of its list.
    LargeElement,
}

/// Leaves out the words, which may be fingerprints. Users can print it through a `SegmentWriter`.
impl fmt::Debug for CompactKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CompactKey").finish_non_exhaustive()
    }
}

/// How far a key is written. Each value changes it, unless a fold happens to end at the same place.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Position {
    values: u32,
    used: usize,
}

/// A factor for each word of a key: powers of 2^64 divided by the golden ratio. All are odd.
const FACTORS: [u64; WORDS] = {
    let mut factors = [0x9E37_79B9_7F4A_7C15_u64; WORDS];
    let mut at = 1;
    while at < WORDS {
        factors[at] = factors[at - 1].wrapping_mul(factors[0]);
        at += 1;
    }
    factors
};

impl CompactKey {
    /// The key of the manual API.
    #[inline]
    pub(crate) fn of_text(text: &str) -> Self {
        let mut key = Self::default();
        if text.len() <= MAX_TEXT {
            key.push_short_text(text.as_bytes());
        } else {
            key.kinds = TOO_LONG;
        }
        key
    }

    /// Adds a value.
    #[inline(always)]
    pub(super) fn push<const N: usize>(&mut self, kind: Kind, words: [u64; N]) {
        let begin = self.begin_value(kind.0, N);
        if let Some(places) = self.words.get_mut(begin..begin + N) {
            places.copy_from_slice(&words);
        }
    }

    /// Adds a long value.
    pub(super) fn push_fingerprint(&mut self, kind: Kind, fingerprint: impl FnOnce() -> [u64; 2]) {
        if !self.gives_up_as_element() {
            self.push(kind, fingerprint());
        }
    }

    /// Makes this an empty element of a long list. Only the words that an element uses are read, so the
    /// others stay.
    #[inline(always)]
    pub(super) fn begin_element(&mut self) {
        *self = Self { kinds: 0, used: 0, values: 0, role: Role::Element, ..*self };
    }

    /// Call it before a fingerprint is computed. An element needs none: its list is written again, element
    /// by element.
    #[inline]
    pub(super) fn gives_up_as_element(&mut self) -> bool {
        if self.role == Role::Key {
            return false;
        }
        self.role = Role::LargeElement;
        true
    }

    /// Adds an element to the fingerprint of its list. Returns `false` if it is too large for that.
    #[inline(always)]
    pub(super) fn add_to(&self, list: &mut fingerprint::Words) -> bool {
        // The count says where the element ends.
        list.add(self.used as u64);
        list.add(self.kinds);
        self.words[..self.used].iter().for_each(|&word| list.add(word));
        self.role == Role::Element
    }

    /// Adds a string.
    #[inline]
    pub(crate) fn push_text(&mut self, text: &str) {
        // Any text but the first must fit behind the fingerprint of a fold.
        let room = if self.values == 0 { MAX_TEXT } else { MAX_TEXT - 8 * FINGERPRINT };
        if text.len() > room {
            self.push_long_text(text);
        } else {
            self.push_short_text(text.as_bytes());
        }
    }

    #[cold]
    #[inline(never)]
    fn push_long_text(&mut self, text: &str) {
        self.push_fingerprint(Kind::LONG_TEXT, || fingerprint::of_bytes(text.as_bytes()));
    }

    /// Adds at most [`MAX_TEXT`] bytes as words. This is always inlined, because the compiler can compute
    /// most of it for a key that is still empty.
    #[inline(always)]
    fn push_short_text(&mut self, bytes: &[u8]) {
        #[allow(clippy::cast_possible_truncation, reason = "the text is short")]
        let begin = self.begin_value(Kind::TEXT + bytes.len() as u8, bytes.len().div_ceil(8));
        let (whole, rest) = bytes.as_chunks::<8>();
        let (words, after) = self.words[begin..].split_at_mut(whole.len());
        for (word, bytes) in words.iter_mut().zip(whole) {
            *word = u64::from_le_bytes(*bytes);
        }
        if !rest.is_empty()
            && let [last, ..] = after
        {
            // The last word has the last eight bytes. Some of them are in the word before as well, which is
            // faster than cutting them off.
            *last = match bytes.last_chunk() {
                Some(end) => u64::from_le_bytes(*end),
                None => short_text(bytes),
            };
        }
    }

    /// Ends a segment that began at the position `before`.
    #[inline(always)]
    pub(super) fn end_segment(&mut self, before: Position) {
        // An empty segment needs a value that can carry the bit `LAST`, or it would leave no trace in the
        // key.
        if self.position() == before {
            self.push::<0>(Kind::EMPTY, []);
        }
        if self.values > 0 {
            self.kinds |= Kind::LAST << (8 * (self.values - 1));
        }
    }

    #[inline(always)]
    pub(super) fn position(&self) -> Position {
        Position { values: self.values, used: self.used }
    }

    /// The value, if the key has only one, and that is a number.
    #[inline(always)]
    pub(crate) fn only_number(&self) -> Option<u64> {
        if self.kinds == ONLY_NUMBER { Some(self.words[0]) } else { None }
    }

    /// A hash of the key. Different keys may have the same one.
    ///
    /// Use its highest bits. There, the hashes of consecutive numbers are far apart (Fibonacci hashing).
    #[inline(always)]
    pub(crate) fn hash(&self) -> u64 {
        let head = self.head().hash();
        if self.used <= HEAD {
            return head;
        }
        // Two words share a product, which saves half of the multiplications.
        let pair =
            |at: usize| (self.words[at] ^ self.words[at + 1].rotate_left(32)).wrapping_mul(FACTORS[at]);
        (HEAD..WORDS).step_by(2).map(pair).fold(head, u64::wrapping_add)
    }

    /// The first part of the key.
    #[inline]
    pub(crate) fn head(&self) -> KeyHead {
        let [first, second, third, ..] = self.words;
        KeyHead { kinds: self.kinds, words: [first, second, third] }
    }

    /// All that a thread-local lookup needs.
    #[inline]
    pub(crate) fn parts(&self) -> KeyParts<'_> {
        KeyParts { hash: self.hash(), head: self.head(), rest: self.rest() }
    }

    /// The kinds and the words of a key without a second part. These four numbers can be passed in registers.
    #[inline(always)]
    pub(crate) fn short(&self) -> Option<[u64; HEAD + 1]> {
        let [first, second, third, ..] = self.words;
        if self.used <= HEAD { Some([self.kinds, first, second, third]) } else { None }
    }

    /// The second part. `None` if the key is short.
    #[inline]
    fn rest(&self) -> Option<&KeyRest> {
        if self.used <= HEAD { None } else { self.words.last_chunk() }
    }

    /// Counts a value with this many words, and makes room for it. Returns where it begins.
    #[inline(always)]
    fn begin_value(&mut self, kind: u8, words: usize) -> usize {
        if self.values == VALUES
            && let Some(word) = self.words.get_mut(self.used)
        {
            *word = self.kinds;
            // Two bytes of the new kinds are taken: one for the mark, and one for the place of that word.
            self.kinds = u64::from(Kind::EARLIER.0) | (self.used as u64) << 8;
            self.values = 2;
            self.used += 1;
        }
        if self.values == VALUES || self.used + words > WORDS {
            self.fold();
        }
        let begin = self.used;
        self.kinds |= u64::from(kind) << (8 * self.values);
        self.values += 1;
        self.used += words;
        begin
    }

    /// Replaces all values by their fingerprint, which takes the first words.
    #[cold]
    #[inline(never)]
    fn fold(&mut self) {
        let mut all = [self.kinds; WORDS + 1];
        all[..WORDS].copy_from_slice(&self.words);
        *self = Self { kinds: FOLDED, words: [0; WORDS], used: FINGERPRINT, values: 2, role: self.role };
        if !self.gives_up_as_element() {
            self.words[..FINGERPRINT].copy_from_slice(&fingerprint::of_full_key(all));
        }
    }
}

/// A string of one to seven bytes in a word. Bytes may be in it twice: strings of one length still give
/// different words.
#[inline]
fn short_text(bytes: &[u8]) -> u64 {
    if let (Some(first), Some(last)) = (bytes.first_chunk::<4>(), bytes.last_chunk::<4>()) {
        return u64::from(u32::from_le_bytes(*first)) | u64::from(u32::from_le_bytes(*last)) << 32;
    }
    match *bytes {
        [one] => u64::from(one),
        [one, two] => u64::from(one) | u64::from(two) << 8,
        [one, two, three] => u64::from(one) | u64::from(two) << 8 | u64::from(three) << 16,
        _ => 0,
    }
}
