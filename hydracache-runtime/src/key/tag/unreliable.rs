//! Names of tags that a write may miss. The name of a tag is its first segment.
//!
//! An entry with such a tag is never valid, and neither is one that was made of it. So each call loads.

use once_cell::race::OnceBox;

use super::{Reserved, Tag, in_db};

/// The list only grows, so that a check takes no lock. In most programs it stays empty.
static NAMES: OnceBox<Name> = OnceBox::new();

struct Name {
    text: String,
    next: OnceBox<Name>,
}

/// Adds a name. Entries that were checked before must be checked again.
#[cold]
pub(super) fn add(name: &str) {
    let new = || Box::new(Name { text: name.to_owned(), next: OnceBox::new() });
    let mut known = NAMES.get_or_init(new);
    while known.text != name {
        known = known.next.get_or_init(new);
    }
}

/// The tag that replaces one which cannot be written. No entry has had it before the first call.
#[cold]
pub(crate) fn unknown() -> Tag {
    let tag = Reserved::Unknown.tag("");
    add(name_of(tag.as_str()));
    tag
}

/// Whether any name is unreliable.
#[inline]
pub(crate) fn exist() -> bool {
    NAMES.get().is_some()
}

/// Whether a write may miss this tag, even in the namespace of a `DbCache`.
#[inline]
pub(crate) fn includes(tag: &str) -> bool {
    exist() && has_name_of(tag)
}

#[cold]
fn has_name_of(tag: &str) -> bool {
    has_name(name_of(tag)) || in_db(tag).is_some_and(|own| has_name(name_of(own)))
}

/// Whether a write may miss the tags with this name.
#[cold]
pub(crate) fn has_name(name: &str) -> bool {
    std::iter::successors(NAMES.get(), |known| known.next.get()).any(|known| known.text == name)
}

/// The first segment of a tag. With only one segment, the text before its id: `member-` for `member-7`.
pub(crate) fn name_of(tag: &str) -> &str {
    if let Some((first, _)) = tag.split_once(':') {
        return first;
    }
    let after_word = tag.trim_start_matches(char::is_alphabetic);
    let id = after_word.trim_start_matches(|letter: char| !letter.is_alphanumeric());
    &tag[..tag.len() - id.len()]
}
