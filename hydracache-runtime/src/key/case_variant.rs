//! Case variants: ids that a database may treat as equal.
//!
//! Collations disagree. So a key equates only what all of them equate, or one person would get the row of
//! another. A tag equates whatever any of them equates, or a write would miss a variant. All strings here are
//! escaped, as in keys.

use std::cmp::Ordering;
use std::hash::{Hash, Hasher};

use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;
use xxhash_rust::xxh3::xxh3_64;

use super::bytes::{find_byte, has_byte};
use super::percent::with_plain_separators;
use super::reserved::Reserved;
use super::versions::without_version;

/// Whether a key has case variants. Comparisons and hashes ignore it, because a key equals its string.
#[derive(Debug, Clone, Copy, Eq)]
pub(super) struct HasCaseVariants(pub(super) bool);

impl PartialEq for HasCaseVariants {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl PartialOrd for HasCaseVariants {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for HasCaseVariants {
    fn cmp(&self, _: &Self) -> Ordering {
        Ordering::Equal
    }
}

impl Hash for HasCaseVariants {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

/// The id in a key, with small ASCII letters. With `keeps_i`, an `I` stays, because its small letter is `ı`
/// in Turkish.
pub(super) fn in_key(mut id: String, keeps_i: bool) -> String {
    let mut start = 0;
    while start < id.len() {
        let next_i = if keeps_i { find_byte(&id[start..], b'I') } else { None };
        let end = next_i.map_or(id.len(), |at| start + at);
        id[start..end].make_ascii_lowercase();
        start = end + 1;
    }
    if has_byte(&id, b'%') { with_escapes(&id) } else { id }
}

/// The id in a tag: without case, accents, invisible characters and spaces at its end.
pub(super) fn in_tag(id: &str) -> String {
    let mut plain = String::with_capacity(id.len());
    // The way through the capitals joins `ς` with `σ`, `ı` with `i` and `ß` with `ss`.
    let letters =
        id.nfkd().filter(|c| !is_ignored(*c)).flat_map(char::to_lowercase).flat_map(char::to_uppercase);
    for letter in letters.flat_map(char::to_lowercase) {
        match base_letters(letter) {
            Some(base) => plain.push_str(base),
            None => plain.push(as_hiragana(letter)),
        }
    }
    with_escapes(&plain.trim_end_matches(' ').nfc().collect::<String>())
}

/// All forms of the id in tags, first that of [`in_tag`]. One cannot serve all: `ß` is `ss` in MySQL and `s`
/// in MariaDB, and German phone books write `ü` as `ue`. The last form is plain lower case, which a
/// writer with a plain tag uses.
pub(crate) fn in_all_tags(id: &str) -> Vec<String> {
    let small = with_escapes(&id.to_lowercase());
    let in_phone_book = small.replace('ä', "ae").replace('ö', "oe").replace('ü', "ue");
    let mut forms = Vec::new();
    for form in [in_tag(id), in_tag(&small.replace('ß', "s")), in_tag(&in_phone_book), small] {
        if !forms.contains(&form) {
            forms.push(form);
        }
    }
    forms
}

/// A tag that the keys of an annotated function share if they may be case variants.
pub(super) fn tag_of_key(key: &str) -> String {
    // One variant may contain the separator of a template while another does not, as `bob ` and `bob` do.
    let key = with_plain_separators(key);
    let mut letters: Vec<char> = in_tag(&without_version(&key)).chars().filter(|c| *c != ' ').collect();
    // `ss` becomes `s`, and `ae`, `oe` and `ue` lose their `e`. So one tag serves all forms of `in_all_tags`.
    letters.dedup_by(|next, before| matches!((before, next), ('s', 's') | ('a' | 'o' | 'u', 'e')));
    format!("{}{:016x}", Reserved::Spellings.text(), xxh3_64(String::from_iter(letters).as_bytes()))
}

/// Restores the escapes in a text that was made lower case. An escaped `:` is the only escape with a letter.
fn with_escapes(small: &str) -> String {
    small.replace("%3a", "%3A")
}

/// Whether a tag leaves this character out, because some collation ignores it or cannot tell it from others.
/// `utf8mb4_general_ci` equates all characters after U+FFFF, such as emoji.
fn is_ignored(c: char) -> bool {
    let is_invisible = matches!(c, '\u{ad}' | '\u{640}' | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{feff}');
    is_invisible || c.is_control() || is_combining_mark(c) || c >= '\u{fffd}'
}

/// Letters that collations decompose although Unicode does not.
fn base_letters(letter: char) -> Option<&'static str> {
    Some(match letter {
        'æ' => "ae",
        'œ' => "oe",
        'ø' => "o",
        'đ' | 'ð' => "d",
        'ħ' => "h",
        'ł' => "l",
        'ґ' => "г",
        // What remains of `ŀ`.
        '·' => "",
        _ => return None,
    })
}

/// Collations equate the two Japanese syllabaries, and small syllables with large ones.
fn as_hiragana(letter: char) -> char {
    // In Unicode, each katakana is 0x60 after its hiragana, and each small syllable is just before the large
    // one.
    let letter = if ('ァ'..='ヶ').contains(&letter) { moved(letter, -0x60) } else { letter };
    if "ぁぃぅぇぉっゃゅょゎ".contains(letter) { moved(letter, 1) } else { letter }
}

/// The character that is `by` code points away.
fn moved(letter: char, by: i32) -> char {
    char::from_u32(u32::from(letter).wrapping_add_signed(by)).unwrap_or(letter)
}
