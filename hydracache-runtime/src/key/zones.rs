//! Time zones in keys.
//!
//! A date-time is written in UTC. In another zone a mark follows, such as `%zone(3600)`, because a function
//! may return something else there. An invalidation concerns the instant, and so all zones:
//!
//! - Other processes get the key without marks, which earlier releases have too.
//! - An entry with marks has the tag of its instants, whose version each write of such a key bumps.
//! - Tags have no marks.

use std::borrow::Cow;
use std::fmt::Display;

use super::digest::head_of;

const BEGIN: &str = "%zone(";
pub(super) const END: char = ')';

/// The beginning of the tags of instants.
pub(crate) const TAG: &str = "%zones:";

/// The mark of a zone whose text is escaped and has no `)`.
pub(super) fn mark(zone: impl Display) -> String {
    format!("{BEGIN}{zone}{END}")
}

/// Whether a key without marks may contain a time of day, whose `:` is escaped once or more.
#[inline]
pub(crate) fn may_have_time(key: &str) -> bool {
    key.as_bytes().contains(&b'%') && (key.contains("3A") || head_of(key).is_some())
}

/// The same string in UTC. Borrowed if it has no marks.
#[inline]
pub(crate) fn without_zones(text: &str) -> Cow<'_, str> {
    // Most keys have a `%`, but few have a parenthesis.
    if text.as_bytes().contains(&b'(') {
        remove_marks(text).map_or(Cow::Borrowed(text), Cow::Owned)
    } else {
        Cow::Borrowed(text)
    }
}

/// `None` also for a manual key that only resembles one with marks.
fn remove_marks(text: &str) -> Option<String> {
    let (first, rest) = text.split_once(BEGIN)?;
    let mut instants = first.to_owned();
    for marked in rest.split(BEGIN) {
        instants.push_str(marked.split_once(END)?.1);
    }
    (may_have_time(&instants) && !instants.contains(BEGIN)).then_some(instants)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_marks_are_removed() {
        assert_eq!(without_zones("a:1%3A2%zone(60)%,3%3A4%zone(-60 CET):b"), "a:1%3A2%,3%3A4:b");
    }

    #[test]
    fn texts_that_only_resemble_marks_stay() {
        for text in ["no time%zone(1)", "1%3A2%zone(open", "1%3A2%zo%zone()ne(1)", "1%3A2%25zone(1)"] {
            assert_eq!(without_zones(text), text);
        }
    }
}
