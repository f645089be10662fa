//! Compares two values by their `Debug` output.
//!
//! A pure function may iterate over a `HashMap`, whose order differs each time. So the comparison ignores
//! what that changes: the order of maps and lists, and the last digits of a sum of floats.

use std::fmt::{self, Debug, Write};
use std::str::Chars;

/// `Debug` writes these for an address, and for what can change while it is stored or can hold a cycle.
const UNSTABLE: [&str; 8] = ["0x", "Mutex", "RwLock", "OnceLock", "OnceCell", "LazyLock", "Instant", "fd"];
const LONGEST_TEXT: usize = 1 << 20;
const FLOAT_TOLERANCE: f64 = 1e-13;
const WORD_ENDS: [char; 4] = [' ', ',', '(', ')'];
/// How many characters of a value a message shows.
const EXCERPT: usize = 200;

/// The text of a value, unless it is too long or says nothing about equality.
pub(super) fn of(value: &dyn Debug) -> Option<String> {
    let mut text = StableText(String::new());
    write!(text, "{value:?}").ok()?;
    Some(text.0)
}

struct StableText(String);

impl Write for StableText {
    fn write_str(&mut self, piece: &str) -> fmt::Result {
        if UNSTABLE.contains(&piece) || self.0.len() + piece.len() > LONGEST_TEXT {
            return Err(fmt::Error);
        }
        self.0.write_str(piece)
    }
}

/// Shows both texts around their first difference, unless they are alike.
pub(super) fn difference(stored: &str, new: &str) -> Option<String> {
    if are_alike(stored, new) {
        return None;
    }
    let common = stored.chars().zip(new.chars()).take_while(|(stored, new)| stored == new).count();
    let start = common.saturating_sub(EXCERPT / 2);
    Some(format!("{} instead of {}", excerpt(new, start), excerpt(stored, start)))
}

fn excerpt(text: &str, start: usize) -> String {
    let mut rest = text.chars().skip(start);
    let shown: String = rest.by_ref().take(EXCERPT).collect();
    let before = if start > 0 { "…" } else { "" };
    let after = if rest.next().is_some() { "…" } else { "" };
    format!("{before}{shown}{after}")
}

fn are_alike(stored: &str, new: &str) -> bool {
    let stored = sorted_group(&mut stored.chars(), '(');
    let new = sorted_group(&mut new.chars(), '(');
    words(&stored).count() == words(&new).count()
        && words(&stored).zip(words(&new)).all(|(stored, new)| are_words_alike(stored, new))
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split_inclusive(WORD_ENDS)
}

fn are_words_alike(stored: &str, new: &str) -> bool {
    match (as_float(stored), as_float(new)) {
        _ if stored == new => true,
        (Some(stored), Some(new)) => (stored / new - 1.0).abs() < FLOAT_TOLERANCE,
        _ => false,
    }
}

/// Accepts only what `f64` prints, so that integers and the decimal 1.00 are compared exactly.
fn as_float(word: &str) -> Option<f64> {
    let word = word.trim_end_matches(WORD_ENDS);
    let float = word.parse().ok()?;
    if format!("{float:?}") == word { Some(float) } else { None }
}

/// Reads up to the bracket that closes `opening`, and sorts the items, except those of a tuple.
fn sorted_group(text: &mut Chars<'_>, opening: char) -> String {
    let mut items = Vec::new();
    let mut item = String::new();
    while let Some(next) = text.next() {
        match next {
            '(' | '[' | '{' => item += &sorted_group(text, next),
            ')' | ']' | '}' => break,
            '"' | '\'' => copy_quoted(text, next, &mut item),
            ',' => {
                items.push(item.trim().to_owned());
                item.clear();
            }
            _ => item.push(next),
        }
    }
    items.push(item.trim().to_owned());
    if opening != '(' {
        items.sort_unstable();
    }
    format!("({})", items.join(","))
}

/// Copies a string or a character, in which brackets and commas mean nothing.
fn copy_quoted(text: &mut Chars<'_>, quote: char, item: &mut String) {
    item.push(quote);
    while let Some(next) = text.next() {
        item.push(next);
        if next == '\\' {
            item.extend(text.next());
        } else if next == quote {
            break;
        }
    }
}
