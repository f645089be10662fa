//! The tags of rows that `hydracache-db` caches, which an invalidation of a plain tag must reach too.

use super::Engine;
use crate::invalidation::CacheInvalidation;
use crate::key::tag::{Tag, check_text};

/// The escaped names of each entity and of its collection.
pub(crate) type EntityNames = [(String, Option<String>)];

/// The tag of the lists of a collection. No escaped name begins like it.
pub fn list_tag(collection: &str) -> Tag {
    Tag::from(format!("%list:{collection}"))
}

impl Engine {
    /// Registers a namespace of query results. Returns the prefix of its tags.
    pub(crate) fn add_db_namespace(&self, namespace: &str, entities: &'static EntityNames) -> String {
        self.db_entities.get_or_init(|| entities);
        self.db_namespaces.lock().insert(namespace.to_owned());
        prefix(namespace)
    }

    /// What a tag means in each namespace. That of an entity or a collection also means its lists.
    pub(crate) fn in_db_namespaces(&self, tag: &str) -> Vec<CacheInvalidation> {
        let Some(entities) = self.db_entities.get() else { return Vec::new() };
        let name = tag.split_once(':').map(|(name, _)| name);
        let mut tags = vec![Tag::from(tag)];
        for (entity, collection) in *entities {
            if name == Some(entity) || collection.as_deref() == Some(tag) {
                tags.extend(collection.as_deref().map(list_tag));
            }
        }
        let prefixes: Vec<_> = self.db_namespaces.lock().iter().map(|namespace| prefix(namespace)).collect();
        prefixes
            .iter()
            .flat_map(|prefix| tags.iter().map(move |tag| CacheInvalidation::Tag(format!("{prefix}{tag}"))))
            // No entry has a longer one.
            .filter(|what| what.text().is_some_and(|tag| check_text(tag).is_ok()))
            .collect()
    }
}

/// The prefix of all tags in a namespace.
fn prefix(namespace: &str) -> String {
    format!("{}:", Tag::entity("db", namespace))
}
