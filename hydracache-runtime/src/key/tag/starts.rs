//! All tags with one start, for a write that cannot know the rest, or that has a tag such as `user:*`. See
//! [`Reserved::Start`](super::Reserved).

use std::borrow::Cow;
use std::collections::BTreeSet;

use super::{Reserved, Tag, entities, forms, implied, in_db};
use crate::key::bytes::find_byte;
use crate::key::reserved::DB_PREFIX;
use crate::key::zones::without_zones;

/// The stored form of a long tag keeps a first segment of this length.
const LONGEST_SEGMENT: usize = 128;

/// A first segment with more digits is taken for an id, as in `{id}:orders`, and gets no marker. Redis would
/// report each of these when it expires, and the memory replaces many starts by one that covers all tags.
const MOST_DIGITS: usize = 2;

/// A start is cut to this length, which only lets it cover more. Stored with a digest, it would miss tags.
const LONGEST_START: usize = 192;

/// For the tag `user:*` of a write: the tag that stands for all that begin with `user:`.
pub fn start_of_wildcard(tag: &str) -> Option<Tag> {
    let start = tag.strip_suffix('*').filter(|start| start.ends_with(':'))?;
    // The cache's own tags, such as that of the case variants of a key, end with the user's text.
    if Reserved::of(tag).is_some() {
        return None;
    }
    // Each entry has its tags in this form, however they were spelled.
    let start = without_zones(start);
    let start = forms::plain(&start);
    let start = forms::with_split_parts(&start);
    Some(Reserved::Start.tag(&start[..start.floor_char_boundary(LONGEST_START)]))
}

/// For a tag that is too long to be sent inside another one: a short tag that stands for it and for others.
pub(crate) fn of_head(tag: &str) -> Tag {
    Reserved::Start.tag(&tag[..tag.floor_char_boundary(LONGEST_SEGMENT)])
}

/// Whether the invalidation of some tag with this start may reach an entry's tag.
pub(crate) fn covers(start: &str, tag: &str) -> bool {
    forms::may_start_with(tag, start)
        || in_db(tag).is_some_and(|own| forms::may_start_with(own, start))
        || implied::may_follow_from(start, tag)
}

/// Whether `start` may cover some tag with this first segment.
pub(crate) fn covers_segment(start: &str, segment: &str) -> bool {
    // A start without a `:` may end inside the first segment, which is then unknown.
    find_byte(start, b':').is_none_or(|end| segment == &start[..end] || segment == "db")
}

/// The [implied] tags that a start covers.
pub(crate) fn implied_by(start: &str) -> impl Iterator<Item = &'static str> {
    let all = entities::all().flat_map(|entity| [entity.any_row.as_str(), entity.absence.as_str()]);
    all.filter(move |tag| implied::may_follow_from(start, tag))
}

/// The starts by which a second tier finds an entry with these tags: `%start:user:` for `user:7`.
pub(crate) fn of_tags<'a>(tags: impl Iterator<Item = &'a str>) -> Vec<Tag> {
    let segments: BTreeSet<_> = tags.filter_map(|tag| first_segment(in_db(tag).unwrap_or(tag))).collect();
    segments.iter().map(|segment| Reserved::Start.tag(segment)).collect()
}

/// The one of those starts that each tag with this `start` has. `None` if they may have different ones.
pub(crate) fn common_to(start: &str) -> Option<Tag> {
    // The tags of queries are found by what follows their namespace.
    let segment = first_segment(start).filter(|segment| segment != DB_PREFIX)?;
    Some(Reserved::Start.tag(&segment))
}

/// The plain form up to and including the first `:`. `None` for a reserved tag, or an id.
fn first_segment(tag: &str) -> Option<Cow<'_, str>> {
    let plain = forms::plain(tag);
    let end = find_byte(&plain, b':')?;
    let is_id = || plain[..end].bytes().filter(u8::is_ascii_digit).count() > MOST_DIGITS;
    if end > LONGEST_SEGMENT || plain.starts_with('%') || is_id() {
        return None;
    }
    Some(match plain {
        Cow::Borrowed(plain) => Cow::Borrowed(&plain[..=end]),
        Cow::Owned(plain) => Cow::Owned(plain[..=end].to_owned()),
    })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_tier_finds_each_tag_that_a_start_covers(
            namespace in "(db:shop:|db:%\\*:)?",
            start in "(a|é|db|:|%|25|3A|x{100}){0,5}",
            rest in "(a|:|%|25|3A|x{100}){0,5}",
        ) {
            let tag = [namespace, start.clone(), rest].concat();
            let forms: Vec<_> = forms::all(&tag).collect();
            if let Some(common) = common_to(&start) && forms.iter().any(|form| covers(&start, form)) {
                prop_assert!(of_tags(forms.iter().map(|form| &**form)).contains(&common));
            }
        }
    }

    #[test]
    fn an_entry_has_one_start_for_each_first_segment() {
        let tags =
            ["user:7", "user:8", "db:shop:user:9", "team:a%3Ab", "users", "db:%*:%row:user", "%zones:1"];
        assert_eq!(of_tags(tags.into_iter()), ["%start:team:", "%start:user:"].map(Tag::from));
    }
}
