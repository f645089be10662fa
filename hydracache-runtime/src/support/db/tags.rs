//! The tags and the entities of queries.

use std::any::{TypeId, type_name};

use super::{KeyBuf, TypeEntities};
use crate::cache::HydraCache;
use crate::functions::entity::CacheEntity;
use crate::functions::entity::in_types::Sight;
use crate::functions::entity::shown::shape_of;
use crate::functions::submitted;
use crate::key::tag::{Reserved, Tag, entities};
use crate::sharing;

/// Registers a namespace of query results in a cache. Returns the prefix of its tags.
pub fn add_namespace(cache: &HydraCache, namespace: &str) -> String {
    sharing::query_namespaces::add(&cache.engine, namespace);
    format!("{}:", Tag::entity("db", namespace))
}

/// The second form of a query's tag, by which a writer without its `DbCache` invalidates the query.
pub fn in_any_namespace(tag: &str) -> Tag {
    let mut text = KeyBuf::new();
    text.push_raw(Reserved::Query.text());
    text.push_raw(tag);
    Tag::from(text.as_str())
}

/// The tag of the lists of a collection.
pub fn list_tag(collection: &str) -> Tag {
    Reserved::List.tag(collection)
}

/// The tag that a `DbCache` adds if it means all entities of a collection.
pub fn members_tag(collection: &str) -> Tag {
    Reserved::Members.tag(collection)
}

/// Whether a known entity has a collection with this tag.
pub fn is_collection(tag: &str) -> bool {
    entities::collection(tag).is_some()
}

/// The tags of the collections that the other types of an entity have. `own` is that of the asking type.
pub fn other_collections(entity: &str, own: Option<&str>) -> Vec<String> {
    // This registers the entities, because a query may be prepared before the first cache exists.
    let _ = submitted::functions();
    entities::collections(entity, own).map(|collection| collection.escaped.clone()).collect()
}

/// The entities that the rows of `E` hold or name.
pub fn entities_of<E: CacheEntity + 'static>() -> &'static TypeEntities {
    remembered(TypeId::of::<E>(), Sight::Rows, &|| TypeEntities::of_rows(E::ENTITY, &shape_of::<E>()))
}

/// The derived entities that the name of `T` contains, and those inside them.
pub fn entities_named_in<T: 'static>() -> &'static TypeEntities {
    remembered(TypeId::of::<T>(), Sight::Name, &|| TypeEntities::named_in(type_name::<T>()))
}

fn remembered(of: TypeId, sight: Sight, find: &dyn Fn() -> TypeEntities) -> &'static TypeEntities {
    // This registers the entities.
    let _ = submitted::functions();
    TypeEntities::remembered(of, sight, find)
}

/// Whether a key begins with the name and version of an annotated function, which this program need not have.
pub fn is_key_of_function(key: &str) -> bool {
    crate::key::version_of(key).is_some()
}
