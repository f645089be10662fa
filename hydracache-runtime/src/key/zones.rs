//! Marks in keys: time zones, the order of maps, the types that a signature does not name, and queries.
//!
//! A date-time is written in UTC. In another zone a mark follows, such as `%zone(3600)`, because a function
//! may return something else there. So does `%type(u64)` for an `impl Trait`. A map is written sorted,
//! and another order counts as a zone. An invalidation concerns the value, and so all zones and types:
//!
//! - Other processes get the key without marks, which is its stored form.
//! - An entry with marks has the tag of its instants, whose version each write of such a key bumps.
//! - Tags have no marks.
//!
//! The key of a `DbCache` may end with `%query(HASH)`, which tells two statements or databases apart.

use std::borrow::Cow;
use std::fmt::Display;
use std::hash::{BuildHasher, RandomState};
use std::sync::{LazyLock, OnceLock};

use foldhash::HashSet;

use super::bytes::has_byte;
use super::digest::{before_digest, head_of};
use super::function::{function_of, split};
use crate::base::platform::wall_clock;

const BEGIN: &str = "%zone(";
const BEGIN_OF_TYPE: &str = "%type(";
/// No name of a type begins with `#`.
const BEGIN_OF_LOCAL_TYPE: &str = "%type(#";
const BEGIN_OF_QUERY: &str = "%query(";
/// The length of the hash in the mark of a query.
const QUERY_DIGITS: usize = 16;
pub(super) const END: char = ')';

/// The escaped names of the functions whose keys may have marks of types.
static WITH_TYPES: OnceLock<HashSet<&'static str>> = OnceLock::new();

/// Registers these functions by their escaped namespaces. Only the first call has an effect.
pub(crate) fn register_type_marks(namespaces: impl Iterator<Item = &'static str>) {
    let _ = WITH_TYPES.set(namespaces.filter_map(function_of).collect());
}

/// The mark of a zone whose text is escaped and has no `)`.
pub(super) fn mark(zone: impl Display) -> String {
    format!("{BEGIN}{zone}{END}")
}

/// The mark at the end of a key that tells a query from others with that key.
pub fn query_mark(hash: u64) -> String {
    format!("{BEGIN_OF_QUERY}{hash:0QUERY_DIGITS$x}{END}")
}

/// The key without the marks of queries at its end. `None` if it has none.
pub fn before_query_marks(key: &str) -> Option<&str> {
    fn before_one(key: &str) -> Option<&str> {
        let until_end = key.strip_suffix(END)?;
        let (before, hash) = until_end.split_at_checked(until_end.len().checked_sub(QUERY_DIGITS)?)?;
        before.strip_suffix(BEGIN_OF_QUERY).filter(|_| hash.bytes().all(|digit| digit.is_ascii_hexdigit()))
    }
    std::iter::successors(before_one(key), |key| before_one(key)).last()
}

/// The hash in the last mark of a query at the end of the key.
pub(crate) fn query_of(key: &str) -> Option<u64> {
    before_query_marks(key)?;
    let (_, hash) = key.strip_suffix(END)?.rsplit_once(BEGIN_OF_QUERY)?;
    u64::from_str_radix(hash, 16).ok()
}

/// Passes the mark of a type to `write` in pieces. Besides `%` and `:`, a `)` in the name is escaped, because
/// it would end the mark.
pub(super) fn write_type_mark(name: &str, write: &mut dyn FnMut(&str)) {
    write(BEGIN_OF_TYPE);
    for part in name.split_inclusive(['%', ':', END]) {
        let (text, escape) = if let Some(text) = part.strip_suffix('%') {
            (text, "%25")
        } else if let Some(text) = part.strip_suffix(':') {
            (text, "%3A")
        } else if let Some(text) = part.strip_suffix(END) {
            (text, "%29")
        } else {
            (part, "")
        };
        write(text);
        write(escape);
    }
    write(")");
}

/// Passes the mark of a type that only this process can identify to `write` in pieces.
pub(super) fn write_local_mark(id: u64, write: &mut dyn FnMut(&str)) {
    /// Another build may give the same id to another type.
    static PROCESS: LazyLock<u64> = LazyLock::new(|| RandomState::new().hash_one(wall_clock()));
    write(BEGIN_OF_LOCAL_TYPE);
    write((id ^ *PROCESS).format_into(&mut std::fmt::NumBuffer::new()));
    write(")");
}

/// Whether a key has a type that only this process can identify.
pub(crate) fn has_local_mark(key: &str) -> bool {
    has_byte(key, b'#') && key.contains(BEGIN_OF_LOCAL_TYPE)
}

/// Splits off the mark of a zone, if `text` starts with one.
pub(super) fn split_mark(text: &str) -> Option<(&str, &str)> {
    if !text.starts_with(BEGIN) {
        return None;
    }
    Some(text.split_at(text.find(END)? + END.len_utf8()))
}

/// Whether there may be entries that have this key with marks.
#[inline]
pub(crate) fn may_have_marks(key: &str) -> bool {
    // Only the arguments are searched, because the escaped `::` in the name of a function would look like a
    // time.
    let arguments = split(key).map_or(key, |(.., arguments)| arguments);
    let may_have_map = has_byte(arguments, b'{');
    if may_have_map || may_have_time(arguments, key) {
        return true;
    }
    match WITH_TYPES.get() {
        Some(with_types) if !with_types.is_empty() => {
            function_of(key).is_some_and(|name| with_types.contains(name))
        }
        _ => false,
    }
}

/// Whether a key without marks may contain a time of day, whose `:` is escaped once or more. The digest of a
/// shortened key may hide one.
#[inline]
fn may_have_time(arguments: &str, key: &str) -> bool {
    (has_byte(arguments, b'%') && arguments.contains("3A")) || head_of(key).is_some()
}

/// The string in UTC, and without types. Borrowed if it has no marks.
#[inline]
pub(crate) fn without_zones(text: &str) -> Cow<'_, str> {
    // Most keys have a `%`, but few have a parenthesis.
    if has_byte(text, b'(') {
        remove_marks(text).map_or(Cow::Borrowed(text), Cow::Owned)
    } else {
        Cow::Borrowed(text)
    }
}

/// The text without its marks. Returns `None` if it has none.
pub(super) fn remove_marks(text: &str) -> Option<String> {
    match before_query_marks(text) {
        Some(key) => Some(remove_marks_of_arguments(key).unwrap_or_else(|| key.to_owned())),
        None => remove_marks_of_arguments(text),
    }
}

/// As [`remove_marks`], for zones and types.
///
/// A manual key may only resemble one with marks. So marks of types count only in the key of a function, and
/// marks of zones only if the rest [may have marks](may_have_marks), or if the mark is the digest in a stored
/// form.
fn remove_marks_of_arguments(text: &str) -> Option<String> {
    let without_types = match remove_all(text, BEGIN_OF_TYPE) {
        Some(without_types) if function_of(text).is_some() => Some(without_types),
        _ => None,
    };
    match remove_all(without_types.as_deref().unwrap_or(text), BEGIN) {
        Some(instants) if may_have_marks(&instants) || ends_with_digest(text) => Some(instants),
        _ => without_types,
    }
}

/// Whether the last mark is a digest. It stands for marks that have made the key too long.
fn ends_with_digest(text: &str) -> bool {
    text.strip_suffix(END).and_then(before_digest).is_some()
}

/// Removes each mark that starts with `begin`. Returns `None` if there is none, or if one has no end.
fn remove_all(text: &str, begin: &str) -> Option<String> {
    let (first, rest) = text.split_once(begin)?;
    let mut kept = first.to_owned();
    for marked in rest.split(begin) {
        let (_, after_mark) = marked.split_once(END)?;
        kept.push_str(after_mark);
    }
    // If the remaining pieces form a new mark, a second removal would give yet another key.
    if kept.contains(begin) { None } else { Some(kept) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_marks_are_removed() {
        assert_eq!(without_zones("a:1%3A2%zone(60)%,3%3A4%zone(-60 CET):b"), "a:1%3A2%,3%3A4:b");
    }

    #[test]
    fn a_type_is_a_mark_only_in_the_key_of_a_function() {
        let mut mark = String::new();
        write_type_mark("(a::B, fn())", &mut |piece| mark.push_str(piece));
        assert_eq!(mark, "%type((a%3A%3AB, fn(%29%29)");
        assert_eq!(without_zones(&format!("f@0:1%3A2%zone(60){mark}{mark}")), "f@0:1%3A2");
        assert_eq!(without_zones(&format!("manual:7{mark}")), format!("manual:7{mark}"));
    }

    #[test]
    fn the_marks_of_queries_count_only_at_the_end() {
        let mark = query_mark(7);
        assert_eq!(without_zones(&format!("db:1%3A2%zone(60){mark}{mark}")), "db:1%3A2");
        for text in [format!("db:{mark}:more"), "db:%query(7)".to_owned()] {
            assert_eq!(without_zones(&text), text);
        }
    }

    #[test]
    fn texts_that_only_resemble_marks_stay() {
        for text in ["no time%zone(1)", "1%3A2%zone(open", "1%3A2%zo%zone()ne(1)", "1%3A2%25zone(1)"] {
            assert_eq!(without_zones(text), text);
        }
    }
}
