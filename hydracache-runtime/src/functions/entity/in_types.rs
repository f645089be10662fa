//! The entities that a type holds or names. Any row of them can change a value of that type.

use std::any::TypeId;
use std::sync::{LazyLock, PoisonError, RwLock};

use foldhash::HashMap;

use crate::key::definitions::{Shape, StoredEntity};
use crate::key::tag::{Tag, entities};

/// The entities of one type of value. Find them only after the program's entities were registered.
#[derive(Debug)]
pub struct TypeEntities {
    /// The entity that the value consists of, or those that its type names, as `Page<User>` does.
    pub outer: Vec<&'static str>,
    /// The entities in the fields of those, at any depth.
    pub inner: Vec<&'static str>,
    /// Those of both lists of which the value may contain rows that the cache cannot see.
    pub hidden: Vec<&'static str>,
    /// The tags by which any row of any of these entities invalidates a value.
    pub(crate) any_row: Vec<Tag>,
    /// The same for the `hidden` ones.
    pub(crate) any_hidden_row: Vec<Tag>,
    /// The tags by which only a write of all rows of an `inner` or `hidden` entity invalidates a value. A row
    /// brings them too, but an empty list has no row.
    pub(crate) collections: Vec<Tag>,
}

/// Whether the cache sees the rows of a type, or knows only its name. One type can be read in both ways.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Sight {
    Rows,
    Name,
}

impl TypeEntities {
    /// The entities of a value that consists of rows of `entity`.
    pub(crate) fn of_rows(entity: &'static str, shape: &Shape) -> Self {
        let hidden = inside(in_other_fields(shape));
        Self::new(vec![entity], [&shape.entities[..], &hidden].concat(), hidden)
    }

    /// The derived entities that the name of a type contains.
    pub(crate) fn named_in(type_name: &str) -> Self {
        let named: Vec<_> = derived_in(type_name).collect();
        let outer: Vec<_> = named.iter().map(|one| one.entity).collect();
        let mut inner = Vec::new();
        for one in named {
            inner.extend(Self::of_rows(one.entity, &(one.shape)()).inner);
        }
        let hidden = [&outer[..], &inner].concat();
        Self::new(outer, inner, hidden)
    }

    fn new(outer: Vec<&'static str>, inner: Vec<&'static str>, hidden: Vec<&'static str>) -> Self {
        let hidden = distinct(hidden);
        let inner_or_hidden = distinct([&inner[..], &hidden].concat());
        let of_collections = inner_or_hidden.iter().flat_map(|name| entities::collections(name, None));
        Self {
            any_row: tags_of_any_row(&distinct([&outer[..], &inner].concat())),
            any_hidden_row: tags_of_any_row(&hidden),
            collections: of_collections.flat_map(|collection| collection.of_member.clone()).collect(),
            outer: distinct(outer),
            inner: distinct(inner),
            hidden,
        }
    }

    /// The outer and the inner entities.
    pub fn all(&self) -> impl Iterator<Item = &'static str> {
        self.outer.iter().chain(&self.inner).copied()
    }

    /// Calls `find` only once for each type. This serves the types that no descriptor of a function can keep:
    /// those of generic functions and of queries.
    pub(crate) fn remembered(of: TypeId, sight: Sight, find: &dyn Fn() -> Self) -> &'static Self {
        static KNOWN: LazyLock<RwLock<HashMap<(TypeId, Sight), &'static TypeEntities>>> =
            LazyLock::new(RwLock::default);

        if let Some(known) = KNOWN.read().unwrap_or_else(PoisonError::into_inner).get(&(of, sight)) {
            return known;
        }
        let found = find();
        let mut known = KNOWN.write().unwrap_or_else(PoisonError::into_inner);
        known.entry((of, sight)).or_insert_with(|| Box::leak(Box::new(found)))
    }
}

/// The paths in the name of a type: `shop::Page` and `shop::User` for `shop::Page<shop::User>`.
pub(in crate::functions) fn paths_in(type_name: &str) -> impl Iterator<Item = &str> {
    type_name.split(|character: char| "<>()[],; &=".contains(character))
}

/// The derived types that the name of a type contains.
fn derived_in(type_name: &str) -> impl Iterator<Item = &'static StoredEntity> {
    inventory::iter::<StoredEntity>.into_iter().filter(move |one| is_named_in(one, type_name))
}

fn is_named_in(entity: &StoredEntity, type_name: &str) -> bool {
    paths_in(type_name).any(|path| entity.has_path(path))
}

/// The derived types that the other fields of an entity name. An id such as `Id<User>` is not a row.
fn in_other_fields(shape: &Shape) -> Vec<&'static StoredEntity> {
    let mut found = Vec::new();
    for field in &shape.other_types {
        found.extend(derived_in(field).filter(|one| !is_named_only_by_id(one, field)));
    }
    found
}

fn is_named_only_by_id(entity: &StoredEntity, field: &str) -> bool {
    let id_type = (entity.shape)().id_type;
    is_named_in(entity, id_type) && !field.split(id_type).any(|rest| is_named_in(entity, rest))
}

/// The entities of these types, and all that their fields hold or name. Types may name each other.
fn inside(mut pending: Vec<&'static StoredEntity>) -> Vec<&'static str> {
    let mut visited: Vec<&StoredEntity> = Vec::new();
    let mut names = Vec::new();
    while let Some(one) = pending.pop() {
        if visited.iter().any(|other| std::ptr::eq(*other, one)) {
            continue;
        }
        visited.push(one);
        let mut shape = (one.shape)();
        pending.append(&mut in_other_fields(&shape));
        names.push(one.entity);
        names.append(&mut shape.entities);
    }
    names
}

fn tags_of_any_row(names: &[&str]) -> Vec<Tag> {
    names.iter().flat_map(|name| entities::named_or_learned(name).tags_of_any_row()).collect()
}

fn distinct(mut names: Vec<&'static str>) -> Vec<&'static str> {
    names.sort_unstable();
    names.dedup();
    names
}
