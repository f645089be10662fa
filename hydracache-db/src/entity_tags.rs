//! The tags that connect entities with the lists they appear in.
//!
//! A write of one entity invalidates that entity and the lists of its collection, but not the other entities.
//! So lists carry a tag of their own, besides the tag of the collection, which lists and entities share.

use hydracache_runtime::db_support::{is_collection, members_tag, tags_of_id};
pub(crate) use hydracache_runtime::db_support::{list_tag, lists_of_row, other_collections};
use hydracache_runtime::{CacheEntity, CacheKeyBuilder, KeySegment, Tag};

/// A longer tag may leave no room for the prefix of its [`members_tag`].
const LONGEST_COLLECTION: usize = 1024;

/// What a write has changed. It concerns one namespace, and the annotated functions on the same cache.
#[derive(Debug)]
pub(crate) struct Written {
    /// The tags of all case variants of a row, or the tag of a collection.
    pub(crate) tags: Vec<Tag>,
    /// The collection whose lists may contain the row.
    pub(crate) collection: Option<String>,
}

impl Written {
    pub(crate) fn entity<E: CacheEntity>(id: &E::Id) -> Self {
        Self::row(tags_of_id::<E>(id).collect(), E::collection_tag())
    }

    /// The write of the row with these tags, through a type with this collection.
    pub(crate) fn row(mut tags: Vec<Tag>, collection: Option<String>) -> Self {
        // Another type of the entity may have a collection, whose lists can contain the row.
        if collection.is_none()
            && let Some(of_row) = tags.first().cloned()
        {
            tags.extend(lists_of_row(of_row.as_str()));
        }
        Self { tags, collection }
    }

    pub(crate) fn entity_named(name: &str, id: impl KeySegment) -> Self {
        Self::row(Tag::all_of_entity(name, id), None)
    }

    pub(crate) fn collection(name: &str) -> Self {
        Self { tags: vec![name.into()], collection: None }
    }

    /// The tags in a namespace, without its prefix.
    pub(crate) fn in_namespace(&self) -> impl Iterator<Item = Tag> {
        self.tags.iter().cloned().chain(self.collection.as_deref().map(list_tag))
    }

    /// The tags of annotated functions. Their lists have the tag of the collection.
    pub(crate) fn of_functions(&self) -> impl Iterator<Item = Tag> {
        let members = self.tags.iter().map(Tag::as_str).filter(|tag| may_be_collection(tag)).map(members_tag);
        self.tags.iter().cloned().chain(self.collection.as_deref().map(Tag::from)).chain(members)
    }
}

/// The name under which SeaORM caches the rows of a table: that of the table without its schema, escaped.
pub(crate) fn entity_of_table(table: &str) -> String {
    let table = table.rsplit('.').next().unwrap_or(table);
    CacheKeyBuilder::new().segment(table).build_string()
}

/// A tag without an id counts in any case, because this program need not have the entity.
pub(crate) fn may_be_collection(tag: &str) -> bool {
    tag.len() <= LONGEST_COLLECTION && (!tag.contains(':') || is_collection(tag))
}
