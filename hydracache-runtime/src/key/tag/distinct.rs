//! Lists in which each tag stands once.

use std::hash::BuildHasher as _;

use foldhash::fast::RandomState;
use hashbrown::HashTable;
use hashbrown::hash_table::Entry;

use super::Tag;

/// Up to this many tags, comparing each with all others finds duplicates fastest.
pub(super) const FEW_TAGS: usize = 16;

/// Keeps the first of equal tags.
pub(crate) fn remove_duplicates(tags: &mut Vec<Tag>) {
    let are_few = tags.len() <= FEW_TAGS;
    let hasher = RandomState::default();
    let hash = |tag: &Tag| hasher.hash_one(tag.as_str().as_bytes());
    // The table has positions, so that no tag is cloned.
    let mut positions = HashTable::with_capacity(if are_few { 0 } else { tags.len() });
    let mut kept = 0;
    for at in 0..tags.len() {
        let tag = &tags[at];
        let is_new = if are_few {
            !tags[..kept].contains(tag)
        } else {
            match positions.entry(
                hash(tag),
                |&known: &usize| tags[known] == *tag,
                |&known| hash(&tags[known]),
            ) {
                Entry::Occupied(_) => false,
                Entry::Vacant(place) => {
                    place.insert(kept);
                    true
                }
            }
        };
        if is_new {
            if kept != at {
                tags.swap(kept, at);
            }
            kept += 1;
        }
    }
    tags.truncate(kept);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_of_equal_tags_stays_in_its_place() {
        for distinct in [1, 3, FEW_TAGS, 500] {
            let tag = |number: usize| Tag::entity("row", number);
            let mut tags: Vec<_> = (0..distinct).flat_map(|number| [tag(number), tag(number / 2)]).collect();
            remove_duplicates(&mut tags);
            assert_eq!(tags, (0..distinct).map(tag).collect::<Vec<_>>());
        }
    }
}
