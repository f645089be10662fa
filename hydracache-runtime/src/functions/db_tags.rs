//! The tags of rows that `hydracache-db` caches, which writes of annotated functions must reach too.

use std::sync::LazyLock;

use super::submitted;
use crate::engine::Engine;
use crate::invalidation::CacheInvalidation;
use crate::key::CacheKeyBuilder;
use crate::tag::{Tag, check_text};

/// The escaped names of each entity and of its collection.
static ENTITIES: LazyLock<Vec<(String, Option<String>)>> = LazyLock::new(|| {
    let escaped = |name| CacheKeyBuilder::new().segment(name).build_string();
    submitted::entities().iter().map(|one| (escaped(one.entity()), one.collection().map(escaped))).collect()
});

/// The prefix of all tags in a namespace.
pub(crate) fn prefix(namespace: &str) -> String {
    format!("{}:", Tag::entity("db", namespace))
}

/// The tag of the lists of a collection. No escaped name begins like it.
pub fn list_tag(collection: &str) -> Tag {
    Tag::from(format!("%list:{collection}"))
}

/// What a tag means in each namespace of a cache. That of an entity or a collection also means its lists.
pub(crate) fn in_namespaces(engine: &Engine, tag: &str) -> Vec<CacheInvalidation> {
    if engine.db_namespaces.lock().is_empty() {
        return Vec::new();
    }
    let name = tag.split_once(':').map(|(name, _)| name);
    let mut tags = vec![Tag::from(tag)];
    for (entity, collection) in ENTITIES.iter() {
        if name == Some(entity) || collection.as_deref() == Some(tag) {
            tags.extend(collection.as_deref().map(list_tag));
        }
    }
    let prefixes: Vec<_> = engine.db_namespaces.lock().iter().map(|namespace| prefix(namespace)).collect();
    prefixes
        .iter()
        .flat_map(|prefix| tags.iter().map(move |tag| CacheInvalidation::Tag(format!("{prefix}{tag}"))))
        // No entry has a longer one.
        .filter(|what| what.text().is_some_and(|tag| check_text(tag).is_ok()))
        .collect()
}
