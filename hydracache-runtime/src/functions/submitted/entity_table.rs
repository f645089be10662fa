//! Tells the layers below which entities the program has, and which tags their rows can have.

use std::sync::Once;

use super::{Submitted, derives};
use crate::functions::entity::EntityDescriptor;
use crate::key::tag::entities::{self, Entity};

/// Tells the layers below which entities the program has. Call it before a cache is used.
pub(in crate::functions) fn register_all_entities() {
    static LEARNED: Once = Once::new();

    entities::register(typed_entities);
    // An entity without a type is learned from a tag such as `sale:*`. That must happen now:
    // a closure returns its tags only after the load, and so would miss an invalidation during the load.
    LEARNED.call_once(|| {
        for function in inventory::iter::<Submitted> {
            for name in function.0.entities_of_any_row() {
                entities::named_or_learned(name);
            }
        }
    });
}

/// For each entity that has a type, the tags that its rows can have.
fn typed_entities() -> Vec<Entity> {
    let mut all = Vec::new();
    for derived in derives() {
        (derived.register)(derived, &mut all);
    }
    for returned in inventory::iter::<Submitted>.into_iter().filter_map(|function| function.0.entity()) {
        add_returned(returned.name, returned.collection, &mut all);
        for field in (returned.shown_fields)() {
            add_returned(field.entity, field.collection, &mut all);
        }
    }
    all
}

/// Adds an entity that a function returns. That is news only if it implements `CacheEntity` by hand.
fn add_returned(name: &'static str, collection: Option<&'static str>, all: &mut Vec<Entity>) {
    let at = all.iter().position(|one| one.name == name).unwrap_or_else(|| {
        let mut entity = Entity::new(name);
        // Its `cache_tags` may return any tag.
        entity.add("{any}");
        all.push(entity);
        all.len() - 1
    });
    if collection.is_some() {
        all[at].add_collection(collection);
    }
}

/// Adds a derived type to the table. An entity with several types has the tags of all of them.
pub(in crate::functions) fn add_derive(derived: &EntityDescriptor, all: &mut Vec<Entity>) {
    let mut entity = match all.iter().position(|one| one.name == derived.entity()) {
        Some(at) => all.swap_remove(at),
        None => Entity::new(derived.entity()),
    };
    entity.add_collection(derived.collection());
    for tag in derived.tags() {
        entity.add_shared(tag);
    }
    if derived.tenant_field().is_some() {
        entity.add("tenant:{id}");
    }
    all.push(entity);
}
