//! The forms of a tag.
//!
//! A template escapes its values and `format!` does not, but both mean the same tag. So a tag with escapes
//! stands for two: itself, which stored records have, and its *plain* form. An entry has both, and an
//! invalidation bumps both.
//!
//! Likewise, `seat:{place}` with a tuple and `seat:{hall}:{number}` mean the same tag. So a tag with such a
//! value also has a *split* form, with a `:` between the parts.
//!
//! A tag that is longer than [`STORED_TAG_BYTES`] is stored as the head of its plain form and a digest.

use std::borrow::Cow;
use std::iter;

use crate::key::bytes::has_byte;
use crate::key::digest::{SUFFIX_BYTES, head_of, shorten};
use crate::key::segment::AFTER_ELEMENT;
use crate::key::zones::without_zones;

/// The longest tag in a frame or an outbox row.
pub(crate) const STORED_TAG_BYTES: usize = 256;

/// Whether a tag has no other form.
#[inline]
pub(crate) fn is_simple(tag: &str) -> bool {
    tag.len() <= STORED_TAG_BYTES && !has_byte(tag, b'%')
}

/// The form that other processes get. A stored form is returned unchanged.
#[inline]
pub(crate) fn stored(tag: &str) -> Cow<'_, str> {
    let tag = without_zones(tag);
    if tag.len() <= STORED_TAG_BYTES {
        return tag;
    }
    Cow::Owned(shortened(&tag))
}

#[cold]
fn shortened(tag: &str) -> String {
    // The digest is that of the plain form, so a template and `format!` still give the same tag.
    let plain = plain(tag);
    if plain.len() <= STORED_TAG_BYTES {
        plain.into_owned()
    } else {
        shorten(&plain, STORED_TAG_BYTES - SUFFIX_BYTES)
    }
}

/// The stored form of a tag, and then its plain and its split form if those differ.
pub(crate) fn all(tag: &str) -> impl Iterator<Item = Cow<'_, str>> {
    let stored = stored(tag);
    let plain = if has_escapes(&stored) { Some(Cow::Owned(plain(&stored).into_owned())) } else { None };
    // This runs in each write, and only a tag with a comma can have parts.
    let split = if has_byte(tag, b',') { split(tag) } else { None };
    iter::once(stored).chain(plain).chain(split.map(Cow::Owned))
}

/// The split form, as it is stored. `None` if the tag has no value with parts.
#[inline(never)]
fn split(tag: &str) -> Option<String> {
    let tag = without_zones(tag);
    let plain = plain(&tag);
    has_parts(&plain).then(|| stored(&with_split_parts(&plain)).into_owned())
}

/// A tag with a `:` between the parts of each value.
pub(super) fn with_split_parts(tag: &str) -> Cow<'_, str> {
    if has_parts(tag) { Cow::Owned(tag.replace(AFTER_ELEMENT, ":")) } else { Cow::Borrowed(tag) }
}

pub(super) fn has_parts(tag: &str) -> bool {
    has_byte(tag, b'%') && tag.contains(AFTER_ELEMENT)
}

/// Whether an invalidation of one tag reaches the other.
pub(crate) fn are_same(one: &str, other: &str) -> bool {
    one == other || all(one).any(|form| all(other).any(|theirs| theirs == form))
}

/// Whether the tag with this stored form may begin with `start`. Of a shortened tag only the head is known,
/// so every `start` that continues the head counts.
pub(crate) fn may_start_with(stored: &str, start: &str) -> bool {
    let tag = plain(stored);
    let start = plain(start);
    tag.starts_with(&*start) || head_of(&tag).is_some_and(|head| start.starts_with(head))
}

pub(super) fn has_escapes(tag: &str) -> bool {
    has_byte(tag, b'%') && tag.as_bytes().windows(3).any(|bytes| matches!(bytes, b"%25" | b"%3A"))
}

/// A tag without escapes, also without those that appear when others are removed: a value may contain `%3A`
/// itself, as URLs do.
pub(super) fn plain(tag: &str) -> Cow<'_, str> {
    if !has_escapes(tag) {
        return Cow::Borrowed(tag);
    }
    let mut plain = String::with_capacity(tag.len());
    for character in tag.chars() {
        // Escapes are found at the end of the result, so `%253A` becomes `%3A` and then `:`.
        plain.push(character);
        if plain.ends_with("%25") {
            plain.truncate(plain.len() - 2);
        } else if plain.ends_with("%3A") {
            plain.replace_range(plain.len() - 3.., ":");
        }
    }
    Cow::Owned(plain)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::key::CacheKeyBuilder;

    proptest! {
        #[test]
        fn a_template_and_format_share_a_form(a in "(%|:|,|25|3A|2|é|x{40}){0,20}", b in "(%|:|,|25|5|3A){0,6}") {
            let escaped = |value| CacheKeyBuilder::new().segment(value).build_string();
            let (template, formatted) = (format!("t:{}{}", escaped(&a), escaped(&b)), format!("t:{a}{b}"));
            let sent = stored(&formatted);
            prop_assert!(all(&template).any(|form| all(&sent).any(|other| other == form)));
            prop_assert!(are_same(&template, &formatted));
            prop_assert!(sent.len() <= STORED_TAG_BYTES);
            prop_assert_eq!(&stored(&sent), &sent);
        }
    }

    #[test]
    fn a_short_tag_keeps_its_text() {
        assert_eq!(all("page:a%3Ab").collect::<Vec<_>>(), ["page:a%3Ab", "page:a:b"]);
        assert_eq!(all("page:100%").collect::<Vec<_>>(), ["page:100%"]);
    }

    #[test]
    fn the_parts_of_a_value_become_segments() {
        assert_eq!(all("seat:1%,2").collect::<Vec<_>>(), ["seat:1%,2", "seat:1:2"]);
        assert_eq!(all("seat:a%3Ab%,2").collect::<Vec<_>>(), ["seat:a%3Ab%,2", "seat:a:b%,2", "seat:a:b:2"]);
        assert!(are_same("seat:1%,2%,3", "seat:1:2%,3") && !are_same("seat:1%,23", "seat:12:3"));
    }

    #[test]
    fn a_long_tag_may_start_with_more_than_its_head() {
        let tag = "t".repeat(300);
        assert!(may_start_with(&stored(&tag), &tag[..250]) && !may_start_with(&stored(&tag), "u"));
    }
}
