//! Whether a write invalidates more entries of a function than it must, and what would help.

use super::lookup::{Lookup, PROMISE};
use super::parent::Parent;
use crate::functions::descriptors::call_site::CallSite;
use crate::functions::entity::EntityDescriptor;
use crate::functions::submitted;
use crate::insight::writes::invalidated_by::InvalidatedBy;

/// Ends each advice to narrow a read. The page cannot see which other reads rely on the tags of a write.
const SAFELY: &str = "Remove no tag from a write. Confirm the change with the audit's dry run. See \
                      `docs/reference/rows.md#narrow-a-list`";

const FEWER_WRITES: &str = "If only some of these writes can change it, give those a tag, and put that into \
                            `only` in place of the tags for any row";

/// What one write invalidates.
#[derive(Clone, Copy)]
pub(super) enum Reach {
    /// Only entries that it can change.
    Exact {
        /// The entries get their tags from their entities, so the function cannot do without them.
        has_entities: bool,
    },
    /// Each entry that any row of an entity could change.
    AnyRow {
        entity: &'static str,
        /// The tag of a struct that may show only a few rows, such as `user:*`.
        wildcard: Option<&'static str>,
        narrowing: Option<Narrowing>,
        has_arguments: bool,
    },
    /// Each entry that contains a row of an entity, however narrow its other tags are.
    Collection { entity: &'static str, has_parent: bool },
    /// All entries with a tag that names no row.
    SharedTag,
    /// All entries of the function, or all with a prefix.
    Function,
}

/// What would keep the entries of a function after the write of another row.
#[derive(Clone, Copy)]
pub(super) enum Narrowing {
    Lookup(Lookup),
    Parent(Parent),
    /// The written rows are only inside the listed ones, which have this collection.
    Collection(&'static str),
}

impl Narrowing {
    /// `written` is the entity of the write.
    fn of(site: &'static CallSite, written: &'static EntityDescriptor) -> Option<Self> {
        // No promise spares the writes of rows that the value contains unseen.
        if site.type_entities().hidden_inside().any(|name| name == written.entity()) {
            return None;
        }
        let lookup = Lookup::of(site);
        // The posts of a topic are chosen by that topic, although the write is that of an author.
        let returned = site.entity().and_then(|own| entity_where(|entity| entity.entity() == own.name));
        let rows = returned.filter(|_| site.contains_rows_of(written.entity())).unwrap_or(written);
        match (lookup, Parent::of(rows, site), rows.collection()) {
            (Some(lookup), ..) if lookup.is_declared() => Some(Self::Lookup(lookup)),
            (_, Some(parent), _) => Some(Self::Parent(parent)),
            (Some(lookup), ..) => Some(Self::Lookup(lookup)),
            (.., Some(all)) if rows.entity() != written.entity() => Some(Self::Collection(all)),
            _ => None,
        }
    }

    fn advice(self, written: &str, by: &InvalidatedBy) -> String {
        match self {
            Self::Lookup(lookup) => lookup.advice(),
            Self::Parent(parent) => parent.narrowing(by),
            Self::Collection(all) => {
                format!("If no `{written}` chooses its rows, write `only = [\"{all}\"]`. {PROMISE}")
            }
        }
    }
}

impl Reach {
    /// Judges a write by its target, and by the entries of the function that it has invalidated.
    pub(super) fn of(by: &InvalidatedBy, site: &'static CallSite) -> Self {
        let exact = Self::Exact { has_entities: !site.type_entities().outer.is_empty() };
        match by.scope {
            "tag" => {}
            "key" => return exact,
            _ => return Self::Function,
        }
        // A function without arguments has one entry, so no narrower tag could spare any.
        let has_arguments = site.key_template().contains('{') || by.ended.are_several_for_each_write();
        let name = by.full_target.split_once(':').map(|(name, _)| name);
        let of_row = entity_where(|entity| name == Some(entity.entity()));
        let are_of_other_rows = by.ended.are_mostly_of_other_rows();
        if are_of_other_rows && let Some(wildcard) = wildcard_of_struct(site, name) {
            let entity = wildcard.trim_end_matches(":*");
            // The id in `post(post_id)` is no parent, so only a tag of the derive counts here.
            let parent =
                of_row.and_then(|rows| Parent::of(rows, site)).filter(|parent| parent.has_tag_of_derive());
            let narrowing = parent.map(Narrowing::Parent);
            return Self::AnyRow { entity, wildcard: Some(wildcard), narrowing, has_arguments };
        }
        let of_collection = entity_where(|entity| {
            entity.collection() == Some(&by.full_target) && site.contains_rows_of(entity.entity())
        });
        if let Some(written) = of_row.or(of_collection) {
            let entity = written.entity();
            if of_row.is_some() && !are_of_other_rows {
                return exact;
            }
            let narrowing = Narrowing::of(site, written);
            let any_row = Self::AnyRow { entity, wildcard: None, narrowing, has_arguments };
            // A trigger and a `DbCache` invalidate the collection for each row. That spares only single rows.
            let is_by_collection = !by.is_attribute() && site.open_entities().contains(&entity);
            let is_list_of_feed = by.is_trigger()
                && site.entity().is_some_and(|own| own.name == entity && own.collection.is_some());
            return match narrowing {
                Some(Narrowing::Lookup(_)) if of_row.is_some() || is_by_collection => any_row,
                Some(Narrowing::Collection(_)) if of_row.is_some() => any_row,
                _ if !has_arguments || is_list_of_feed => exact,
                _ if of_row.is_some() => any_row,
                _ => Self::Collection { entity, has_parent: matches!(narrowing, Some(Narrowing::Parent(_))) },
            };
        }
        // The tag belongs to no entity. With a `:`, it probably contains an id.
        if by.full_target.contains(':') && !by.ended.are_several_for_each_write() {
            exact
        } else {
            Self::SharedTag
        }
    }

    /// The only entry of a function may be a summary, which each row changes.
    pub(super) fn may_be_exact(self) -> bool {
        matches!(self, Self::Exact { .. } | Self::AnyRow { has_arguments: false, narrowing: None, .. })
    }

    /// Whether a declaration alone would keep entries that the writes of other rows invalidate.
    pub(super) fn can_be_narrowed(self) -> bool {
        matches!(self, Self::AnyRow { wildcard: None, narrowing: Some(_), .. })
    }

    /// Whether the advice names tags that would keep entries.
    pub(super) fn has_better_tags(self) -> bool {
        match self {
            Self::AnyRow { wildcard, narrowing, .. } => wildcard.is_some() || narrowing.is_some(),
            Self::Collection { has_parent, .. } => has_parent,
            Self::SharedTag => true,
            Self::Exact { .. } | Self::Function => false,
        }
    }

    pub(super) fn cure(self, by: &InvalidatedBy) -> String {
        let InvalidatedBy { function, target, file, line, .. } = by;
        let place = if file.is_empty() { String::new() } else { format!(" ({file}:{line})") };
        let invalidates = format!("{function} invalidates `{target}` each time{place}");
        match self {
            // A `ttl` in place of the invalidation would delay each change, including a revocation.
            Self::Exact { has_entities: false } => format!(
                "{invalidates}, before most entries are read again. These loads keep the answers right, so \
                 keep the invalidation. If many of these writes change nothing, skip those writes"
            ),
            Self::Exact { has_entities: true } if by.is_trigger() => format!(
                "{invalidates}, before most entries are read again. If the writes change columns that no cached value \
                 depends on, list those in `ignore_columns`"
            ),
            Self::Exact { has_entities: true } => format!(
                "{invalidates}, before most entries are read again. {FEWER_WRITES}. {PROMISE}. {SAFELY}"
            ),
            Self::AnyRow { entity, wildcard, narrowing, .. } => {
                let mut sentences = vec![format!("{invalidates}, and so all entries")];
                sentences.extend(wildcard.map(|wildcard| deriving(entity, wildcard)));
                sentences.extend(narrowing.map(|narrowing| narrowing.advice(entity, by)));
                if !self.has_better_tags() {
                    sentences.push(format!("{FEWER_WRITES}. {PROMISE}"));
                }
                sentences.push(SAFELY.to_owned());
                sentences.join(". ")
            }
            Self::Collection { entity, .. } => format!(
                "{invalidates}, and so every value that contains a `{entity}`. Narrowing this function alone \
                 would not help: the manual has a recipe for writes to many rows. {SAFELY}"
            ),
            Self::SharedTag => format!(
                "{function} clears the tag `{target}` each time{place}. A narrower tag on this function would keep \
                 more entries. Replace the function's tag, and add the new one to each write that changes them. {SAFELY}"
            ),
            Self::Function if by.scope == "cache" => format!("{function} flushes the cache each time{place}"),
            Self::Function => invalidates,
        }
    }
}

/// Of several types for one entity, the one whose derive has the most tags.
fn entity_where(is_wanted: impl Fn(&EntityDescriptor) -> bool) -> Option<&'static EntityDescriptor> {
    submitted::entities()
        .into_iter()
        .filter(|entity| is_wanted(entity))
        .max_by_key(|entity| entity.tags().len())
}

/// The function's tag for any row of the entity `name`, if it returns a struct that shows no such entity.
fn wildcard_of_struct(site: &CallSite, name: Option<&str>) -> Option<&'static str> {
    let name = name?;
    // "The newest user" needs its wildcard, although its type is the entity.
    let returns_entity = site.entity().is_some_and(|own| own.name == name);
    if returns_entity || !is_struct(site.value_type()?) {
        return None;
    }
    site.tag_templates().iter().copied().find(|tag| tag.strip_suffix(":*") == Some(name))
}

/// Whether this is a type that a program can derive an entity for, inside any containers of `std`. A count, a
/// tuple and a `Page<User>` are not.
fn is_struct(type_name: &str) -> bool {
    let (outer, inner) = type_name.split_once('<').unwrap_or((type_name, ""));
    let outer = outer.trim_start_matches('[');
    let outer = outer.split([',', '>']).next().unwrap_or_default();
    match outer.split_once("::") {
        Some(("alloc" | "core" | "std", _)) => is_struct(inner),
        Some(_) => inner.is_empty() && !outer.starts_with('('),
        None => false,
    }
}

fn deriving(entity: &str, wildcard: &str) -> String {
    format!(
        "If it shows particular rows, derive the entity for them: give their struct the row's id and \
         `entity = \"{entity}\"`, return it directly or inside an entity that is looked up by its id, and \
         remove `{wildcard}`. Keep that tag if a write to another row can change the result, as in a list of \
         these rows, a filter or a ranking"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_struct_is_found_inside_the_containers_of_std() {
        for name in ["shop::Post", "core::option::Option<shop::Post>", "alloc::sync::Arc<[shop::Post]>"] {
            assert!(is_struct(name), "{name}");
        }
        for name in [
            "u64",
            "alloc::string::String",
            "alloc::vec::Vec<(shop::Post, u64)>",
            "shop::Page<shop::User>",
            "std::collections::hash::map::HashMap<u64, shop::Post>",
        ] {
            assert!(!is_struct(name), "{name}");
        }
    }
}
