//! Keys without text. Most keys of a function are a constant *stem* and a number, such as `users.get@0:user:`
//! and `42`. Their text is written only for those who ask: events, a second tier, a custom store.
//!
//! Such a key may also arrive as text, for example from the bus. So both forms have the same hash, and are
//! equal.

use std::hash::BuildHasher;
use std::sync::LazyLock;

use foldhash::{fast, quality};
use once_cell::race::OnceBox;

use super::bytes::{has_byte, namespace_print};
use super::{in_other_versions, stored};

/// The most digits of a `u64`.
const DIGITS: usize = 20;

/// Hashes the stems. The whole process shares it, because a stem keeps its hash, and its function may use
/// several caches.
static STEM_HASHER: LazyLock<fast::RandomState> = LazyLock::new(fast::RandomState::default);

/// The text before the number in the keys of one function.
#[derive(Debug)]
pub(crate) struct Stem {
    pub(super) text: Box<str>,
    hash: u64,
    pub(super) namespace_print: u8,
    /// Whether the program has other versions of the function.
    pub(super) has_other_versions: bool,
}

impl Stem {
    /// Returns `None` if keys with this stem need their text.
    pub(super) fn new(text: &str) -> Option<Self> {
        // A long key is shortened, and marks are removed from a key, by its text.
        let is_plain = text.len() + DIGITS < stored::HEAD_BYTES && !has_byte(text, b'(');
        // A digit at the end of a stem could not be told from the number.
        if !is_plain || text.ends_with(|last: char| last.is_ascii_digit()) {
            return None;
        }
        Some(Self {
            text: text.into(),
            namespace_print: namespace_print(text),
            hash: STEM_HASHER.hash_one(text),
            has_other_versions: in_other_versions(text).next().is_some(),
        })
    }
}

/// A key that consists of a stem and a number.
#[derive(Debug, Clone, Copy)]
pub(crate) struct NumberKey {
    pub(super) stem: &'static Stem,
    pub(super) number: u64,
}

impl NumberKey {
    /// Whether this is the key with the text `head` followed by `rest`. `head` has none of its digits.
    pub(crate) fn is(self, head: &str, rest: &str) -> bool {
        let Some((between, number)) = split_number(rest) else { return false };
        number == self.number && self.stem.text.strip_prefix(head) == Some(between)
    }

    /// Appends the text.
    pub(crate) fn write(self, text: &mut String) {
        text.reserve(self.stem.text.len() + DIGITS);
        text.extend([&*self.stem.text, self.number.format_into(&mut std::fmt::NumBuffer::new())]);
    }
}

impl PartialEq for NumberKey {
    #[inline]
    fn eq(&self, other: &Self) -> bool {
        self.number == other.number
            && (std::ptr::eq(self.stem, other.stem) || self.stem.text == other.stem.text)
    }
}

/// A [`NumberKey`] with a place for its text.
#[derive(Debug)]
pub(crate) struct LazyText {
    pub(crate) key: NumberKey,
    text: OnceBox<String>,
}

impl LazyText {
    #[inline]
    pub(crate) fn new(key: NumberKey) -> Self {
        Self { key, text: OnceBox::new() }
    }

    #[inline(never)]
    pub(super) fn as_str(&self) -> &str {
        self.text.get_or_init(|| {
            let mut text = String::new();
            self.key.write(&mut text);
            Box::new(text)
        })
    }
}

/// A clone leaves the text behind, so that it needs no allocation.
impl Clone for LazyText {
    #[inline]
    fn clone(&self) -> Self {
        Self::new(self.key)
    }
}

/// The hash function of one cache.
#[derive(Debug)]
pub(crate) struct KeyHasher {
    stems: fast::RandomState,
    keys: quality::RandomState,
}

impl KeyHasher {
    pub(crate) fn new() -> Self {
        Self { stems: STEM_HASHER.clone(), keys: quality::RandomState::default() }
    }

    #[inline]
    pub(crate) fn of_number(&self, key: NumberKey) -> u64 {
        self.keys.hash_one((key.stem.hash, key.number))
    }

    /// The hash of a key. Text that ends with a number is hashed as [`of_number`](Self::of_number) does it,
    /// so that both forms of a key find the same entry.
    pub(crate) fn of_text(&self, text: &str) -> u64 {
        match split_number(text) {
            Some((stem, number)) => self.keys.hash_one((self.stems.hash_one(stem), number)),
            None => self.keys.hash_one(text),
        }
    }
}

/// The text before the digits at the end, and their number. `None` unless a `u64` is written like that.
#[inline]
pub(super) fn split_number(text: &str) -> Option<(&str, u64)> {
    let mut number = 0_u64;
    let mut factor = 1_u64;
    let mut at = text.len();
    // One digit more than a `u64` can have is enough to see that there are too many.
    let from_the_end = text.bytes().rev().take(DIGITS + 1);
    for digit in from_the_end.map(|byte| byte.wrapping_sub(b'0')).take_while(|digit| *digit < 10) {
        number = number.wrapping_add(factor.wrapping_mul(digit.into()));
        factor = factor.wrapping_mul(10);
        at -= 1;
    }
    let (stem, digits) = text.split_at_checked(at)?;
    match digits.as_bytes() {
        // `007` is another key than `7`.
        [] | [b'0', _, ..] => None,
        all if all.len() < DIGITS => Some((stem, number)),
        // With this many digits, `number` may have overflowed.
        _ => Some((stem, digits.parse().ok()?)),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn key(stem: &str, number: u64) -> Option<NumberKey> {
        Some(NumberKey { stem: Box::leak(Box::new(Stem::new(stem)?)), number })
    }

    fn numbers() -> impl Strategy<Value = u64> {
        prop_oneof![0..12_u64, any::<u64>(), (0..20_u32).prop_map(|power| 10_u64.pow(power)), Just(u64::MAX)]
    }

    proptest! {
        #[test]
        fn a_key_has_the_hash_of_its_text_and_equals_no_other(
            stem in "[a0é:-]{0,4}",
            number in numbers(),
            other in "[a0é:-]{0,4}[019]{0,22}",
        ) {
            let (hasher, text) = (KeyHasher::new(), format!("{stem}{number}"));
            let Some(key) = key(&stem, number) else {
                prop_assert!(stem.ends_with('0'));
                return Ok(());
            };
            prop_assert_eq!(LazyText::new(key).as_str().to_owned(), text.clone());
            prop_assert_eq!(hasher.of_number(key), hasher.of_text(&text));
            prop_assert!(key.is("", &text) && key.is(&stem, &number.to_string()));
            for longer in [format!("{stem}0{number}"), format!("{text}0")] {
                prop_assert!(!key.is("", &longer));
            }
            prop_assert_eq!(key.is("", &other), other == text);
        }
    }

    #[test]
    fn a_number_that_overflows_is_text() {
        assert_eq!(split_number("a:18446744073709551615"), Some(("a:", u64::MAX)));
        for text in ["a:18446744073709551616", "a:118446744073709551615", "a:007", "a:", ""] {
            assert_eq!(split_number(text), None, "{text}");
        }
    }
}
