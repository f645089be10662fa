//! The tags of a query. Its result depends on any row that its type holds or names, and on any row of a
//! collection that it is tagged with. A lookup by id and `only` narrow that, as they do for `#[cached]`.
//!
//! Any row of a collection is its list tag, so that the writes of another namespace do not count.

use std::any::{Any, TypeId};
use std::borrow::Cow;

use hydracache_runtime::db_support::{
    EntryOverrides, Shown, TypeEntities, ValueHook, entities_named_in, entities_of, has_tag_of_row,
    is_collection, shown,
};
use hydracache_runtime::{CacheEntity, CacheValue, Tag, TagSet};

use crate::cache::DbCache;
use crate::entity_tags::{list_tag, may_be_collection, other_collections};

/// What a query says about the rows that its result depends on. All tags are without the namespace.
#[derive(Debug, Clone, Default)]
pub(crate) struct QueryTags {
    pub(crate) tags: Vec<Tag>,
    /// The collections that the result is a part of. Unlike a tag, they leave a lookup by id exact.
    pub(crate) collections: Vec<Tag>,
    pub(crate) only: Option<Vec<Tag>>,
    /// The entity or the table whose row the query finds by its id.
    pub(crate) lookup: Option<Cow<'static, str>>,
    /// The row is not found by its id. So no tag of the query says which insert ends its absence.
    pub(crate) is_found_by_column: bool,
    entity: Option<RowType>,
}

/// An entity type that a query knows.
#[derive(Debug, Clone, Copy)]
struct RowType {
    id: TypeId,
    name: &'static str,
    has_collection: bool,
    entities: fn() -> &'static TypeEntities,
    /// The tags that a row declares. `None` for a value of another type.
    tags: fn(&dyn Any) -> Option<TagSet>,
    has_id: fn(&dyn Any) -> bool,
    /// What the fields of a row or of a list of rows hold.
    shown: fn(&dyn Any) -> Shown,
}

/// The type of the rows that a query loads, which need not be an entity. It replaces a type parameter, so
/// that the code for tags is not compiled again for each type.
#[derive(Clone, Copy)]
pub(crate) struct LoadedType {
    id: TypeId,
    named_entities: fn() -> &'static TypeEntities,
}

impl LoadedType {
    pub(crate) fn of<T: 'static>() -> Self {
        Self { id: TypeId::of::<T>(), named_entities: entities_named_in::<T> }
    }
}

/// Whether a query returns one row or a list.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Rows {
    One,
    List,
}

/// Which other rows can change a result.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reach {
    AnyRow,
    /// A lookup by id: the rows that could enter a list or a `None` inside it.
    Lookup,
    /// `only([])`: the rows that could fill an absence.
    Absence,
    /// The rows whose writes invalidate one of its tags.
    Tags,
}

impl QueryTags {
    /// Lets the result take tags from its rows, if they are of the type `E`.
    pub(crate) fn add_entity<E: CacheEntity + 'static>(&mut self) {
        let others = self.collections.len();
        self.collections.extend(other_collections(E::ENTITY, E::COLLECTION).into_iter().map(Tag::from));
        self.collections.extend(E::collection_tag().map(Tag::from));
        self.entity = Some(RowType {
            id: TypeId::of::<E>(),
            name: E::ENTITY,
            has_collection: self.collections.len() > others,
            entities: entities_of::<E>,
            tags: |value| value.downcast_ref::<E>().map(E::cache_tags),
            has_id: |value| value.downcast_ref::<E>().is_some_and(|row| row.cache_id().is_some()),
            shown: |value| match value.downcast_ref::<Vec<E>>() {
                Some(list) => shown(list.iter()),
                None => shown(value.downcast_ref::<E>().into_iter()),
            },
        });
    }

    /// The entity type, if the rows have it. Otherwise the cache cannot see them.
    fn row_type(&self, loaded: LoadedType) -> Option<RowType> {
        self.entity.filter(|entity| entity.id == loaded.id)
    }

    fn reach(&self, loaded: LoadedType, rows: Rows) -> Reach {
        let is_lookup = rows == Rows::One
            && self.lookup.is_some()
            && self.entity.is_none_or(|entity| self.looks_up(entity.name));
        match self.only.as_deref() {
            Some([_, ..]) => Reach::Tags,
            // No tag at all would stand for rows that the cache cannot see.
            Some([]) if self.row_type(loaded).is_some() => {
                if is_lookup {
                    Reach::Tags
                } else {
                    Reach::Absence
                }
            }
            _ if is_lookup => Reach::Lookup,
            _ => Reach::AnyRow,
        }
    }

    /// Whether the query finds a row of this entity by its id. SeaORM names a row after its table, which
    /// usually has the name of the collection.
    fn looks_up(&self, entity: &str) -> bool {
        self.lookup.as_deref().is_some_and(|name| {
            name == entity || other_collections(entity, None).iter().any(|own| own == name)
        })
    }

    /// The tags that are known before the load.
    pub(crate) fn of_query(&self, loaded: LoadedType, rows: Rows) -> Vec<Tag> {
        let reach = self.reach(loaded, rows);
        let mut all = [&self.tags[..], &self.collections].concat();
        // The program need not have the entity of a collection, so each tag without an id counts as one.
        all.extend(lists_of(self.tags.iter().filter(|tag| may_be_collection(tag.as_str()))));
        if reach == Reach::AnyRow {
            all.extend(lists_of(self.collections.iter()));
        }
        if let Some(only) = &self.only {
            all.extend_from_slice(only);
            // Beside another tag, `users` stands for a write of all users.
            if only.iter().all(|tag| is_collection(tag.as_str()) || self.collections.contains(tag)) {
                all.extend(lists_of(only.iter()));
            }
        }
        all.append(&mut self.of_type(loaded, reach));
        all
    }

    /// The tags for the entities that the type of the rows holds or names.
    fn of_type(&self, loaded: LoadedType, reach: Reach) -> Vec<Tag> {
        let row_type = self.row_type(loaded);
        let of_type = row_type.map_or_else(loaded.named_entities, |known| (known.entities)());
        let TypeEntities { outer, inner, hidden, .. } = of_type;
        let mut names: Vec<&str> = Vec::new();
        match reach {
            Reach::Tags => names.extend(of_type.hidden_inside()),
            Reach::AnyRow => {
                // The list tags of `collections` stand for the query's own entity.
                let is_own =
                    |name: &str| self.entity.is_some_and(|own| own.has_collection && own.name == name);
                names.extend(outer.iter().filter(|name| !is_own(name)).chain(inner));
            }
            Reach::Lookup | Reach::Absence if row_type.is_some() => names.extend(hidden),
            Reach::Lookup | Reach::Absence => {
                names.extend(outer.iter().filter(|name| !self.looks_up(name)).chain(inner));
            }
        }
        let mut all: Vec<_> = names.into_iter().flat_map(any_row_of).collect();
        // A write of all rows overrides any promise. A lookup takes that from the rows that it shows.
        let unseen = if self.only.is_some() { &inner[..] } else { &[] };
        all.extend(unseen.iter().chain(hidden).flat_map(|name| collections_of(name)));
        all
    }

    /// The entry settings that depend on the loaded row: its tags, and whether it exists.
    pub(crate) fn row_hook<T: CacheValue>(&self, db: &DbCache) -> ValueHook {
        let loaded = LoadedType::of::<T>();
        let of_rows = self.of_rows(db, loaded, Rows::One);
        // Every tag invalidates such an absence, as long as it has no tags.
        let is_tagging = self.is_found_by_column && self.reach(loaded, Rows::One) != Reach::Tags;
        ValueHook::of(move |row: &Option<T>, overrides: &mut EntryOverrides| {
            overrides.none(row.is_none());
            match (&of_rows, row) {
                (Some(of_rows), Some(row)) => of_rows.add(&[row], row, overrides),
                (Some(of_rows), None) if !is_tagging => of_rows.add(&[], &(), overrides),
                _ => {}
            }
        })
        .tagging(is_tagging)
    }

    /// The entry settings that depend on a loaded list. `None` if the tags of the query suffice.
    pub(crate) fn list_hook<T: CacheValue>(&self, db: &DbCache) -> Option<ValueHook> {
        let of_rows = self.of_rows(db, LoadedType::of::<T>(), Rows::List)?;
        if !of_rows.needs_own_tags && (of_rows.entity.entities)().inner.is_empty() {
            return None;
        }
        Some(ValueHook::of(move |list: &Vec<T>, overrides: &mut EntryOverrides| {
            let rows: Vec<_> = list.iter().map(|row| row as &dyn Any).collect();
            of_rows.add(&rows, list, overrides);
        }))
    }

    fn of_rows(&self, db: &DbCache, loaded: LoadedType, rows: Rows) -> Option<TagsOfRows> {
        let entity = self.entity?;
        let reach = self.reach(loaded, rows);
        let of_absence = match reach {
            Reach::Absence if !entity.has_collection => any_row_of(entity.name),
            Reach::Absence => lists_of(self.collections.iter()).collect(),
            _ => Vec::new(),
        };
        let needs_own_tags = rows == Rows::One || reach != Reach::AnyRow;
        let trusts_ids = self.only.is_some() && reach != Reach::AnyRow && !self.names_its_row(entity, rows);
        Some(TagsOfRows { db: db.clone(), entity, reach, of_absence, needs_own_tags, trusts_ids })
    }

    /// Whether the query returns one row, and says which.
    fn names_its_row(&self, entity: RowType, rows: Rows) -> bool {
        let mut declared = self.only.iter().chain([&self.tags]);
        rows == Rows::One
            && (self.looks_up(entity.name) || declared.any(|tags| has_tag_of_row(tags, entity.name)))
    }
}

/// Takes tags from the loaded rows of one query.
struct TagsOfRows {
    db: DbCache,
    entity: RowType,
    reach: Reach,
    /// The tags of a result without a row that has an id.
    of_absence: Vec<Tag>,
    /// Any row invalidates an open list, so the list needs no tag for each of its rows.
    needs_own_tags: bool,
    /// Only the tags of its rows let their writes invalidate the result.
    trusts_ids: bool,
}

impl TagsOfRows {
    /// `whole` is the row or the list that `rows` are borrowed from.
    fn add(&self, rows: &[&dyn Any], whole: &dyn Any, overrides: &mut EntryOverrides) {
        let RowType { tags, has_id, shown, .. } = self.entity;
        let Shown { tags: inside, open } = shown(whole);
        let mut own = Vec::new();
        if self.needs_own_tags {
            own.extend(rows.iter().copied().filter_map(tags).flatten());
        }
        if !rows.iter().copied().any(has_id) {
            // A row that nothing identifies may be any row. Rows of another type have no tags at all.
            let has_rows = rows.first().is_some_and(|row| tags(*row).is_some());
            if self.trusts_ids && has_rows && !has_tag_of_row(&own, self.entity.name) {
                own.extend(any_row_of(self.entity.name));
            }
            own.extend_from_slice(&self.of_absence);
        }
        if self.reach == Reach::Lookup {
            own.extend(open.into_iter().flat_map(any_row_of));
        }
        // All rows of a list have the tag of their collection.
        let mut seen = std::collections::HashSet::new();
        own.retain(|tag| rows.len() < 2 || seen.insert(tag.clone()));
        // The rows inside are outside the namespace, so that any writer reaches them.
        overrides.tags(own.iter().flat_map(|tag| self.db.entry_tags(tag)).chain(inside));
    }
}

/// The tags by which any row of an entity invalidates a query.
fn any_row_of(entity: &str) -> Vec<Tag> {
    let collections = collections_of(entity);
    if collections.is_empty() {
        return vec![Tag::entity(entity, "*")];
    }
    lists_of(collections.iter()).chain(collections.iter().cloned()).collect()
}

fn collections_of(entity: &str) -> Vec<Tag> {
    other_collections(entity, None).into_iter().map(Tag::from).collect()
}

fn lists_of<'a>(collections: impl Iterator<Item = &'a Tag>) -> impl Iterator<Item = Tag> {
    collections.map(|collection| list_tag(collection.as_str()))
}
