//! Rows that a source returns under another spelling of a requested key, such as `Bob` for `bob`.
//!
//! The cache cannot tell which key such a row answers. So it neither stores nor shares the absence of a key
//! that may have one.
//!
//! A key needs only `Hash`, so its text is taken from what it feeds to a hasher. That needs no code for each
//! function, and works for strings inside tuples and structs too.
//!
//! | a query lacks a key, and has | then |
//! |---|---|
//! | a row that nobody requested | The call runs the body again with all its keys, and returns that result as it is. No key of the query is remembered as missing. |
//! | the row of another key that differs only in case or trailing spaces | The key is not remembered as missing. Other calls that need it query it alone. |
//!
//! So each such call makes a second query, and with `batch` up to three. Concurrent calls do not share these.
//! `unasked_key` shows both spellings if they differ only in case or trailing spaces. With `none`, it reports
//! every result of the first kind.

use std::collections::{HashMap, HashSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::OnceLock;

/// What a key feeds to a hasher.
#[derive(Default)]
pub(crate) struct Spelling {
    /// Gets each text in lowercase and without trailing spaces, and all else as it is.
    folded: DefaultHasher,
    texts: Vec<String>,
}

impl Spelling {
    pub(crate) fn of<K: Hash>(key: &K) -> Self {
        let mut spelling = Self::default();
        key.hash(&mut spelling);
        spelling
    }
}

/// Numbers are no text, although 65 and 97 have the bytes of `A` and `a`.
macro_rules! write_numbers {
    ($($method:ident: $number:ty),*) => {
        $(fn $method(&mut self, number: $number) {
            self.folded.$method(number);
        })*
    };
}

impl Hasher for Spelling {
    fn write(&mut self, bytes: &[u8]) {
        // A slice of numbers comes here too, and mostly has zero bytes.
        match str::from_utf8(bytes) {
            Ok(text) if !text.contains(char::is_control) => {
                self.folded.write(text.trim_end_matches(' ').to_lowercase().as_bytes());
                self.texts.push(text.to_owned());
            }
            _ => self.folded.write(bytes),
        }
    }

    // The methods for signed numbers call these.
    write_numbers!(write_u8: u8, write_u16: u16, write_u32: u32, write_u64: u64, write_u128: u128, write_usize: usize);

    fn finish(&self) -> u64 {
        self.folded.finish()
    }
}

/// The keys of the rows of one query, without regard to case and trailing spaces.
#[derive(Debug, Default)]
pub struct Spellings(OnceLock<HashSet<u64>>);

impl Spellings {
    /// Whether `key` differs from one of the `returned` keys at most in case or trailing spaces. Those are
    /// read only once, and only for a key with text. So each call must pass the same ones.
    pub fn resemble<'k, K: Hash + 'k>(&self, key: &K, returned: impl Iterator<Item = &'k K>) -> bool {
        let key = Spelling::of(key);
        let all = || returned.map(|key| Spelling::of(key).finish()).collect();
        !key.texts.is_empty() && self.0.get_or_init(all).contains(&key.finish())
    }
}

/// The cause for a report, if an `unasked` key differs from a `missing` one only in case or trailing spaces.
pub(crate) fn find_respelled(
    missing: &mut dyn Iterator<Item = Spelling>,
    unasked: &mut dyn Iterator<Item = Spelling>,
) -> Option<String> {
    let with_text = missing.filter(|key| !key.texts.is_empty());
    let missing: HashMap<u64, Spelling> = with_text.map(|key| (key.finish(), key)).collect();
    if missing.is_empty() {
        return None;
    }
    for returned in unasked {
        let Some(asked) = missing.get(&returned.finish()) else { continue };
        let mut pairs = asked.texts.iter().zip(&returned.texts);
        if let Some((asked, returned)) = pairs.find(|(asked, returned)| asked != returned) {
            return Some(format!("it was asked for `{asked:.256}`, and has returned `{returned:.256}`"));
        }
    }
    None
}
