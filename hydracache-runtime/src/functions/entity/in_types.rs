//! The entities that a type holds or names. Any row of them can change a value of that type.

use std::any::TypeId;
use std::hash::BuildHasher as _;
use std::sync::OnceLock;

use foldhash::fast::FixedState;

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
    /// The tags by which any row of a `hidden` entity invalidates a value.
    pub(crate) any_hidden_row: Vec<Tag>,
    /// Such tags for the entities in [`hidden_inside`](Self::hidden_inside).
    pub(crate) any_hidden_inner_row: Vec<Tag>,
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
        let hidden_inside: Vec<_> = hidden.iter().copied().filter(|name| inner.contains(name)).collect();
        let inner_or_hidden = distinct([&inner[..], &hidden].concat());
        let of_collections = inner_or_hidden.iter().flat_map(|name| entities::collections(name, None));
        Self {
            any_row: tags_of_any_row(&distinct([&outer[..], &inner].concat())),
            any_hidden_row: tags_of_any_row(&hidden),
            any_hidden_inner_row: tags_of_any_row(&hidden_inside),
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

    /// The inner entities that are hidden, such as the author of a `Json<Post>`.
    pub fn hidden_inside(&self) -> impl Iterator<Item = &'static str> {
        self.hidden.iter().copied().filter(|name| self.inner.contains(name))
    }

    /// Calls `find` only once for each type. This serves the types that no descriptor of a function can keep:
    /// those of generic functions and of queries.
    pub(crate) fn remembered(of: TypeId, sight: Sight, find: &dyn Fn() -> Self) -> &'static Self {
        static KNOWN: [OnceLock<Box<Known>>; 256] = [const { OnceLock::new() }; 256];

        let key = (of, sight);
        let mut slot = &KNOWN[usize::from(FixedState::default().hash_one(key).to_le_bytes()[0])];
        loop {
            let known = slot.get_or_init(|| Box::new(Known { key, entities: find(), next: OnceLock::new() }));
            if known.key == key {
                return &known.entities;
            }
            slot = &known.next;
        }
    }
}

/// A link of a list that only grows, so that the hit of a query reads it without a lock.
struct Known {
    key: (TypeId, Sight),
    entities: TypeEntities,
    next: OnceLock<Box<Known>>,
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
