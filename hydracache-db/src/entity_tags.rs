//! The tags that connect entities with the lists they appear in.
//!
//! A write of one entity invalidates that entity and the lists of its collection, but not the other entities.
//! So lists carry a tag of their own, besides the tag of the collection, which lists and entities share.

pub(crate) use hydracache_runtime::db_support::list_tag;
use hydracache_runtime::db_support::tags_of_id;
use hydracache_runtime::{CacheEntity, KeySegment, Tag};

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
        Self { tags: tags_of_id::<E>(id).collect(), collection: E::collection_tag() }
    }

    pub(crate) fn entity_named(name: &str, id: impl KeySegment) -> Self {
        Self { tags: Tag::all_of_entity(name, id), collection: None }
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
        self.tags.iter().cloned().chain(self.collection.as_deref().map(Tag::from))
    }
}
