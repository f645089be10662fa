//! Separators: the text between two placeholders of a key template, if that text has no `:`.
//!
//! A reader of the key must be able to tell where the earlier value ends. So the separator's first character
//! is percent-encoded in that value: `"{company}-{user}"` gives `north%2Deast-sam`. A value without that
//! character keeps its text, which stored values rely on.
//!
//! The escapes and marks of `segment.rs` stay as they are, even if they contain the character. A reader skips
//! each of them whole, because each starts with `%`. For the same reason, a separator that starts with `%`
//! cannot end a value. A `:` follows such a separator, and takes the place of an empty one.
//!
//! So `"{month}{day}"` gives `1:11`. A `:` also follows a text that could begin `:%sha256=`.

#![allow(clippy::inline_always, reason = "a hit computes the constant parts of its key at compile time")]

use super::percent::escaped_byte;
use super::{KeyBuf, KeySegment, zones};

const HEX_DIGITS: &str = "0123456789ABCDEF";

impl KeyBuf {
    /// Appends a value, and the text between its placeholder and the next one.
    #[inline(always)]
    pub fn push_separated<S: KeySegment + ?Sized>(&mut self, value: &S, separator: &str) {
        let start = self.as_str().len();
        self.push_segment(value);
        // The compact form marks the end of each value, so it needs no separator.
        if self.has_text() {
            self.end_value(start, separator);
        }
    }

    /// Appends `separator` to the value whose text begins at `start`.
    #[inline(never)]
    fn end_value(&mut self, start: usize, separator: &str) {
        match separator.chars().next() {
            None | Some('%') => {
                self.push_raw(separator);
                self.push_raw(":");
            }
            Some(first) => {
                if self.as_str()[start..].contains(first) {
                    self.rewrite_from(start, |key, value| key.push_escaping(value, first));
                }
                self.push_raw(separator);
            }
        }
    }

    /// Appends the text of a value, with `character` escaped outside of its escapes and marks.
    fn push_escaping(&mut self, value: &str, character: char) {
        let mut rest = value;
        while let Some(at) = rest.find(['%', character]) {
            let (before, found) = rest.split_at(at);
            self.push_raw(before);
            if let Some(after) = found.strip_prefix(character) {
                self.push_percent_encoded(character);
                rest = after;
            } else {
                let (sequence, after) = split_sequence(found);
                self.push_raw(sequence);
                rest = after;
            }
        }
        self.push_raw(rest);
    }

    fn push_percent_encoded(&mut self, character: char) {
        for byte in character.encode_utf8(&mut [0; 4]).bytes() {
            self.push_raw("%");
            for digit in [byte >> 4, byte & 0xF].map(usize::from) {
                self.push_raw(&HEX_DIGITS[digit..=digit]);
            }
        }
    }
}

/// Splits off the escape or the mark at the start of `text`.
fn split_sequence(text: &str) -> (&str, &str) {
    if let Some(split) = zones::split_mark(text) {
        return split;
    }
    let length = if escaped_byte(text).is_some() { "%3A".len() } else { "%-".len() };
    text.split_at(text.ceil_char_boundary(length))
}

#[cfg(test)]
mod tests;
