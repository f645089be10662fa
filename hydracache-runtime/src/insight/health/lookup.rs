//! The advice for a function that seems to look up one row, but reloads after the writes of other rows.

use crate::functions::descriptors::call_site::CallSite;
use crate::functions::descriptors::tag_template::placeholders;
use crate::functions::entity::in_values::Only;
use crate::functions::submitted;
use crate::key::tag::{entities, shorthand};

/// Follows each advice to write `only`.
pub(super) const PROMISE: &str = "`only` promises that no other row changes the value";

/// A function that returns one row of an entity, perhaps in a wrapper.
#[derive(Clone, Copy)]
pub(super) struct Lookup {
    site: &'static CallSite,
    entity: &'static str,
    found_by: FoundBy,
}

#[derive(Clone, Copy)]
enum FoundBy {
    /// It declares this tag of its row.
    DeclaredId(&'static str),
    /// This argument seems to be the id.
    Id(&'static str),
    /// This argument is something else, such as an email address.
    Column(&'static str),
}

impl Lookup {
    /// `None` for a list, for a function without arguments, and if `only` has nothing more to give.
    pub(super) fn of(site: &'static CallSite) -> Option<Self> {
        let &[entity] = &site.type_entities().outer[..] else { return None };
        if site.is_list_of(entity) {
            return None;
        }
        let found_by = found_by(site, entity)?;
        let lookup = Self { site, entity, found_by };
        // The name of a type does not show whether it is a wrapper or a page, and `only = []` narrows
        // neither.
        let is_wrapper = site.entity().is_none();
        let can_narrow = match found_by {
            FoundBy::Column(_) if is_wrapper => return None,
            FoundBy::Column(_) => site.only().is_none(),
            FoundBy::DeclaredId(_) | FoundBy::Id(_) => site.only() != Some(Only::RowsAndTags),
        };
        if can_narrow || wide_tag(site, entity).is_some() { Some(lookup) } else { None }
    }

    pub(super) fn is_declared(self) -> bool {
        matches!(self.found_by, FoundBy::DeclaredId(_))
    }

    /// What to write, and what must be true for it.
    pub(super) fn advice(self) -> String {
        let Self { site, entity, found_by } = self;
        let removal =
            wide_tag(site, entity).map(|tag| format!("remove `{tag}` from its tags, block and module"));
        let and_removal = removal.as_ref().map_or_default(|removal| format!(", and {removal}"));
        match (found_by, removal) {
            (FoundBy::DeclaredId(tag), Some(removal)) => {
                format!("If it always returns the row of `{tag}`, {removal}")
            }
            (FoundBy::DeclaredId(tag), None) => format!(
                "If it looks up the row of `{tag}`, move that tag into `only = [\"{tag}\"]`. {PROMISE}, so a \
                 write that adds a row inside it must invalidate that tag"
            ),
            (FoundBy::Id(id), _) if site.entity().is_some() && site.only().is_none() => {
                format!("If `{id}` is the row's id, add `{entity}:{{{id}}}` to its `tags`{and_removal}")
            }
            (FoundBy::Id(id), _) => format!(
                "If `{id}` is the row's id, write `only = [\"{entity}:{{{id}}}\"]`{and_removal}. {PROMISE}"
            ),
            (FoundBy::Column(column), _) => {
                format!("If `{column}` is a unique column, write `only = []`{and_removal}. {PROMISE}")
            }
        }
    }
}

fn found_by(site: &'static CallSite, entity: &str) -> Option<FoundBy> {
    let declared = site.own_declared_tags().into_iter().find(|tag| tag.is_row_of(entity));
    if let Some(tag) = declared
        && placeholders(tag.written).any(|name| is_id_of(entity, name))
    {
        return Some(FoundBy::DeclaredId(tag.written));
    }
    let in_key = submitted::arguments_in_key(site);
    match in_key.iter().find(|name| is_id_of(entity, name)) {
        Some(id) => Some(FoundBy::Id(id)),
        None => in_key.last().map(|column| FoundBy::Column(column)),
    }
}

/// Whether an argument or a placeholder has a name that the id of this entity would have.
fn is_id_of(entity: &str, name: &str) -> bool {
    let name = name.rsplit('.').next().unwrap_or(name).trim_end_matches('s');
    let mut types = submitted::entities().into_iter().filter(|derived| derived.entity() == entity);
    name == "id"
        || name.trim_end_matches("_id") == entity
        || types.any(|derived| derived.id_field() == Some(name))
}

/// Its tag that stands for any row of the entity, such as `users` or `user:*`.
pub(super) fn wide_tag(site: &CallSite, entity: &str) -> Option<&'static str> {
    if !site.open_entities().contains(&entity) {
        return None;
    }
    let mut all = site.tag_templates().iter().chain(site.module_tags()).copied();
    all.find(|tag| {
        shorthand::entity_of_any_row(tag) == Some(entity)
            || entities::collections(entity, None).any(|collection| collection.is(tag))
    })
}
