//! Implied tags: [`Reserved::AnyRow`] and [`Reserved::Absence`] stand for rows that a value does not contain
//! yet, but could.
//!
//! No message carries them. Each process derives them from the tags that it invalidates or receives. So that
//! also works if the writer does not know the entity.

use std::borrow::Cow;

use super::entities::{self, Entity, typed};
use super::{Reserved, Tag, forms, in_db};

/// The name of the entity in an implied tag. `None` for other tags.
pub(crate) fn entity_in(tag: &str) -> Option<&str> {
    Reserved::AnyRow.strip(tag).or_else(|| Reserved::Absence.strip(tag))
}

/// The tags that the invalidation of `tag` implies.
pub(crate) fn by(tag: &str) -> Vec<&'static str> {
    let mut implied = Vec::new();
    if entities::all().next().is_none() || Reserved::is_internal(tag) {
        return implied;
    }
    let own = forms::plain(tag);
    let of_query = in_db(tag).map(forms::plain);
    for entity in entities::all() {
        // No entry has the tag of any row of a learned entity, see `tags_of_any_row`.
        if own.starts_with(&entity.start_of_ids) && !entity.is_learned {
            implied.push(entity.any_row.as_str());
        }
        if entity.can_have(&own) || of_query.as_ref().is_some_and(|tag| entity.can_have(tag)) {
            implied.push(entity.absence.as_str());
        }
    }
    implied
}

/// All that is invalidated with `tag`: what it implies, and its own forms.
pub(crate) fn with_forms(tag: &str) -> impl Iterator<Item = Cow<'_, str>> {
    by(tag).into_iter().map(Cow::Borrowed).chain(forms::all(tag))
}

/// Whether a tag that begins with `start` may imply `implied`.
pub(crate) fn may_follow_from(start: &str, implied: &str) -> bool {
    let start = forms::plain(start);
    // One tag can begin with two texts only if one of them begins with the other.
    let meets = |own: &String| own.starts_with(&*start) || start.starts_with(own);
    match entities::of_absence(implied) {
        Some(entity) => entity.all_starts().chain(&entity.constants).any(meets),
        None => typed().iter().any(|one| one.any_row.as_str() == implied && meets(&one.start_of_ids)),
    }
}

/// The entities of which the tags from a closure describe a list without a narrower tag.
///
/// `entity_tags` begins with the tag of the collection, and for a list it ends with that of any row. A
/// closure may also call it for each row, and then add the collection. Any other tag at the end is a narrower
/// one.
pub(crate) fn open_lists(tags: &[Tag]) -> impl Iterator<Item = &'static Entity> {
    let first = tags.first().map(Tag::as_str);
    let last = tags.last().map(Tag::as_str);
    let is_open = last.and_then(entity_in).is_some() || last.and_then(entities::collection).is_some();
    let is_listed = move |one: &Entity| {
        tags.contains(&one.any_row) || (one.has_collection(first) && one.has_collection(last))
    };
    typed().iter().filter(move |one| is_open && is_listed(one))
}
