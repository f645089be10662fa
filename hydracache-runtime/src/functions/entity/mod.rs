//! [`CacheEntity`]: types whose values are cached by an id.
//!
//! This file also has the descriptor that `#[derive(HydraCacheEntity)]` registers.
//!
//! | file | contains |
//! |---|---|
//! | `containers.rs` | the values in which the attribute finds entities, such as `Vec<User>` |
//! | `in_types.rs` | the entities that a type holds or names, and the tags by which any of their rows counts |
//! | `in_values.rs` | the tags that the entry of such a value gets |
//! | `shown.rs` | the rows inside the fields of an entity, and their tags |
//! | `fields.rs` | finds out at compile time which fields hold such rows |
//! | `value_view.rs` | looks for rows in a value whose type hides them |

mod containers;
pub(crate) mod fields;
pub(crate) mod in_types;
pub(crate) mod in_values;
pub(crate) mod shown;
pub(crate) mod value_view;

use std::fmt;

pub use self::containers::Entities;
use self::shown::Walk;
use crate::base::sync::Arc;
use crate::entry::Entry;
use crate::functions::source_location::source_location;
use crate::key::tag::entities::Entity;
use crate::key::tag::{Tag, TagSet};
use crate::key::{CacheKey, CacheKeyBuilder, EntityId, KeySegment};
use crate::problem::{Finding, Problems};

/// A type whose values are cached by an id, such as the rows of a table.
///
/// Use `#[derive(HydraCacheEntity)]` to implement it. A manual impl needs only `Id` and `ENTITY`. The key and
/// the tag of a value are `entity:id`, for example `user:42`.
///
/// ```
/// # use hydracache_runtime as hydracache;
/// use hydracache::CacheEntity;
///
/// struct User {
///     id: i64,
/// }
///
/// impl CacheEntity for User {
///     type Id = i64;
///     const ENTITY: &'static str = "user";
///     const COLLECTION: Option<&'static str> = Some("users");
/// }
///
/// assert_eq!(User::entity_tag(&42), "user:42");
/// assert_eq!(User::collection_tag(), Some("users".to_owned()));
/// # let _ = User { id: 1 }.id;
/// ```
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not an entity",
    label = "this type does not implement `CacheEntity`",
    note = "add `#[derive(HydraCacheEntity)]` and `#[hydracache(entity = \"user\")]` to the type, and `#[hydracache(id)]` to the field with its id"
)]
pub trait CacheEntity {
    /// The type of the id.
    type Id: KeySegment + ?Sized;

    /// The name of the entity, such as `user`. Keys and tags start with it.
    const ENTITY: &'static str;

    /// A tag of all values, such as `users`. Use it to invalidate lists of the entity.
    const COLLECTION: Option<&'static str> = None;

    /// The database table of the entity.
    const TABLE: Option<&'static str> = None;

    /// The id column of the table.
    const ID_COLUMN: Option<&'static str> = None;

    /// The tenant column of the table.
    const TENANT_COLUMN: Option<&'static str> = None;

    /// [`KeySegment::IS_PLAIN`] of the type in the tenant column, as in `= i64::IS_PLAIN`. The derive sets it
    /// for an entity with a table. With the default, `false`, triggers that report a tenant of a text or
    /// integer column invalidate the whole table.
    const IS_TENANT_PLAIN: bool = false;

    /// Whether ids that differ only in upper and lower case are the same, as in a case-insensitive column.
    /// See [`IgnoreCase`](crate::IgnoreCase).
    const IGNORE_CASE: bool = false;

    /// The key of the value with this id.
    fn entity_key(id: &Self::Id) -> CacheKey {
        let entity = CacheKeyBuilder::new().segment(Self::ENTITY);
        let key = if Self::IGNORE_CASE { entity.segment(EntityId(id)) } else { entity.segment(id) };
        key.build()
    }

    /// The tag of the value with this id.
    fn entity_tag(id: &Self::Id) -> String {
        usual_tag::<Self>(id).as_str().to_owned()
    }

    /// The tag of all values, if [`COLLECTION`](Self::COLLECTION) is set.
    fn collection_tag() -> Option<String> {
        Self::COLLECTION.map(|collection| CacheKeyBuilder::new().segment(collection).build_string())
    }

    /// The id of this value. `None` if the type does not contain it.
    fn cache_id(&self) -> Option<&Self::Id> {
        None
    }

    /// All tags of this value: its id, its collection, and the additional tags of the derive.
    fn cache_tags(&self) -> TagSet {
        let of_id = self.cache_id().into_iter().flat_map(tags_of_id::<Self>);
        let all = of_id.chain(Self::collection_tag().map(Tag::from)).chain(self.additional_tags());
        all.fold(TagSet::new(), TagSet::tag)
    }

    /// Whether the three methods that return tags are certainly the provided ones. A list of rows then needs
    /// no strings for them.
    #[doc(hidden)]
    const IS_DERIVED: bool = false;

    /// The tenant and the `tags` of the derive.
    #[doc(hidden)]
    #[inline]
    fn additional_tags(&self) -> TagSet {
        TagSet::new()
    }

    /// Passes the fields that may hold entities to `walk`. Without an entity, passes their types.
    #[doc(hidden)]
    #[inline]
    fn visit_fields<'a>(_entity: Option<&'a Self>, _walk: &mut Walk<'a>) {}
}

#[diagnostic::do_not_recommend]
impl<E: CacheEntity> CacheEntity for Box<E> {
    type Id = E::Id;
    const ENTITY: &'static str = E::ENTITY;
    const COLLECTION: Option<&'static str> = E::COLLECTION;
    const TABLE: Option<&'static str> = E::TABLE;
    const ID_COLUMN: Option<&'static str> = E::ID_COLUMN;
    const TENANT_COLUMN: Option<&'static str> = E::TENANT_COLUMN;
    const IS_TENANT_PLAIN: bool = E::IS_TENANT_PLAIN;
    const IGNORE_CASE: bool = E::IGNORE_CASE;
    const IS_DERIVED: bool = E::IS_DERIVED;

    fn entity_key(id: &E::Id) -> CacheKey {
        E::entity_key(id)
    }

    fn entity_tag(id: &E::Id) -> String {
        E::entity_tag(id)
    }

    fn collection_tag() -> Option<String> {
        E::collection_tag()
    }

    fn cache_id(&self) -> Option<&E::Id> {
        E::cache_id(self)
    }

    fn cache_tags(&self) -> TagSet {
        E::cache_tags(self)
    }

    fn additional_tags(&self) -> TagSet {
        E::additional_tags(self)
    }

    fn visit_fields<'a>(entity: Option<&'a Self>, walk: &mut Walk<'a>) {
        E::visit_fields(entity.map(|boxed| &**boxed), walk);
    }
}

#[inline]
fn usual_tag<T: CacheEntity + ?Sized>(id: &T::Id) -> Tag {
    if T::IGNORE_CASE { Tag::entity(T::ENTITY, EntityId(id)) } else { Tag::entity(T::ENTITY, id) }
}

/// The tag of an id. If the entity ignores case, also the tags of its case variants.
#[doc(hidden)]
pub fn tags_of_id<T: CacheEntity + ?Sized>(id: &T::Id) -> impl Iterator<Item = Tag> + use<T> {
    let own = if T::IS_DERIVED { usual_tag::<T>(id) } else { Tag::from(T::entity_tag(id)) };
    let mut others = if T::IGNORE_CASE { Tag::all_of_entity(T::ENTITY, EntityId(id)) } else { Vec::new() };
    others.retain(|other| *other != own);
    std::iter::once(own).chain(others)
}

/// Appends the tags of a row. That of its collection may be left out, because a list needs it only once.
fn push_tags_of_row<T: CacheEntity + ?Sized>(row: &T, tags: &mut Vec<Tag>) {
    if !T::IS_DERIVED {
        return tags.extend(row.cache_tags());
    }
    match row.cache_id() {
        Some(id) if T::IGNORE_CASE => tags.extend(tags_of_id::<T>(id)),
        Some(id) => tags.push(usual_tag::<T>(id)),
        None => {}
    }
    tags.extend(row.additional_tags());
}

/// Describes a type with `#[derive(HydraCacheEntity)]`.
///
/// ```
/// # mod hydracache { pub use hydracache_runtime as registry; }
/// use hydracache::registry::Registry;
///
/// for entity in Registry::of_this_program().entities() {
///     println!("{entity} is {}", entity.type_name());
/// }
/// ```
#[derive(Debug)]
pub struct EntityDescriptor {
    pub(super) facts: EntityFacts,
    /// All descriptors point to the same three functions, so that a program without entities does not link
    /// them.
    pub(super) register: fn(&Self, &mut Vec<Entity>),
    /// The checks at the start.
    pub(super) check_writes: fn(&Problems, &[String]) -> Vec<Finding>,
    /// Takes the position of a function in the registry, and the entry of one of its values.
    pub(super) check_value: fn(usize, &Arc<Entry>),
}

/// The compile-time facts about an entity, written by the derive.
#[doc(hidden)]
#[derive(Debug, Clone, Copy)]
pub struct EntityFacts {
    pub entity: &'static str,
    pub collection: Option<&'static str>,
    pub id_field: Option<&'static str>,
    pub id_type: &'static str,
    pub tenant_field: Option<&'static str>,
    pub table: Option<&'static str>,
    pub id_column: Option<&'static str>,
    pub tenant_column: Option<&'static str>,
    pub tags: &'static [&'static str],
    /// The names of the fields of a struct, or their positions. Empty for an enum.
    pub fields: &'static [&'static str],
    pub type_name: &'static str,
    pub package: &'static str,
    pub module: &'static str,
    pub file: &'static str,
    pub line: u32,
}

inventory::collect!(EntityDescriptor);

impl EntityDescriptor {
    /// The name of the entity. Its keys and tags start with it.
    pub fn entity(&self) -> &'static str {
        self.facts.entity
    }

    /// The tag of all values.
    pub fn collection(&self) -> Option<&'static str> {
        self.facts.collection
    }

    /// The field with `#[hydracache(id)]`.
    pub fn id_field(&self) -> Option<&'static str> {
        self.facts.id_field
    }

    /// The type of the id, as it is written.
    pub fn id_type(&self) -> &'static str {
        self.facts.id_type
    }

    /// The field with `#[hydracache(tenant)]`.
    pub fn tenant_field(&self) -> Option<&'static str> {
        self.facts.tenant_field
    }

    /// The database table.
    pub fn table(&self) -> Option<&'static str> {
        self.facts.table
    }

    /// The id column. By default the name of the id field.
    pub fn id_column(&self) -> Option<&'static str> {
        self.facts.id_column
    }

    /// The tenant column. By default the name of the tenant field.
    pub fn tenant_column(&self) -> Option<&'static str> {
        self.facts.tenant_column
    }

    /// The additional tags, as they are written.
    pub fn tags(&self) -> &'static [&'static str] {
        self.facts.tags
    }

    /// The name of the type, as it is written.
    pub fn type_name(&self) -> &'static str {
        self.facts.type_name
    }

    /// The name of the type, with its module.
    pub(super) fn path(&self) -> String {
        format!("{}::{}", self.module(), self.type_name())
    }

    /// The tag that advice gives to a list of one parent's rows: `files_of:{folder}` for `{folder}`.
    pub(crate) fn tag_of_list(&self, parent: &str) -> String {
        // A tag that begins with `file:` would be taken for a row.
        let rows = self.collection().unwrap_or(self.entity()).replace(':', "_");
        format!("{rows}_of:{parent}")
    }

    source_location!("type", "derive");
}

impl fmt::Display for EntityDescriptor {
    /// Name and source location.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` ({}:{})", self.facts.entity, self.facts.file, self.facts.line)
    }
}
