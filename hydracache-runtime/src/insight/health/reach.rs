//! Whether a write invalidates more entries of a function than it must, and what would help.

use super::parent::Parent;
use crate::functions::descriptors::call_site::CallSite;
use crate::functions::entity::EntityDescriptor;
use crate::functions::submitted;
use crate::insight::writes::invalidated_by::InvalidatedBy;

/// Ends each advice to narrow a read. The page cannot see which other reads rely on the tags of a write.
const SAFELY: &str = "Remove no tag from a write. Confirm the change with the audit's dry run. See \
                      `docs/reference/rows.md#narrow-a-list`";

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
        parent: Option<Parent>,
        has_arguments: bool,
    },
    /// Each entry that contains a row of an entity, however narrow its other tags are.
    Collection { entity: &'static str, has_parent: bool },
    /// All entries with a tag that names no row.
    SharedTag,
    /// All entries of the function, or all with a prefix.
    Function,
}

impl Reach {
    /// Judges a write by its target, and by the entries of the function that it has invalidated.
    pub(super) fn of(by: &InvalidatedBy, site: &'static CallSite) -> Self {
        let exact = Self::Exact { has_entities: site.entity().is_some() };
        match by.scope {
            "tag" => {}
            "key" => return exact,
            _ => return Self::Function,
        }
        // A function without arguments has one entry, so no narrower tag could spare any.
        let has_arguments = site.key_template().contains('{') || by.ended.are_several_for_each_write();
        // A trigger also invalidates the collection, and so each list of its rows, however narrow its tag is.
        let can_narrow = |entity: &EntityDescriptor| {
            let has_collection =
                site.entity().is_some_and(|own| own.name == entity.entity() && own.collection.is_some());
            has_arguments && !(by.is_trigger() && has_collection)
        };
        let name = by.target.split_once(':').map(|(name, _)| name);
        let of_row = entity_where(|entity| name == Some(entity.entity()));
        let are_of_other_rows = by.ended.are_mostly_of_other_rows();
        if are_of_other_rows && let Some(wildcard) = wildcard_of_struct(site, name) {
            let entity = wildcard.trim_end_matches(":*");
            // The id in `post(post_id)` is no parent, so only a tag of the derive counts here.
            let parent =
                of_row.and_then(|rows| Parent::of(rows, site)).filter(|parent| parent.has_tag_of_derive());
            return Self::AnyRow { entity, wildcard: Some(wildcard), parent, has_arguments };
        }
        let of_collection = entity_where(|entity| {
            entity.collection() == Some(&by.target)
                && site.entity().is_some_and(|own| own.name == entity.entity())
        });
        if let Some(entity) = of_row.or(of_collection) {
            let invalidates_other_rows = of_row.is_none() || are_of_other_rows;
            if !invalidates_other_rows || !can_narrow(entity) {
                return exact;
            }
            if of_row.is_none() {
                return Self::Collection {
                    entity: entity.entity(),
                    has_parent: Parent::of(entity, site).is_some(),
                };
            }
            return Self::AnyRow {
                entity: entity.entity(),
                wildcard: None,
                parent: Parent::of(entity, site),
                has_arguments,
            };
        }
        // The tag belongs to no entity. With a `:`, it probably contains an id.
        if by.target.contains(':') && !by.ended.are_several_for_each_write() {
            exact
        } else {
            Self::SharedTag
        }
    }

    /// The only entry of a function may be a summary, which each row changes.
    pub(super) fn may_be_exact(self) -> bool {
        matches!(self, Self::Exact { .. } | Self::AnyRow { has_arguments: false, .. })
    }

    /// Whether the advice names tags that would keep entries.
    pub(super) fn has_better_tags(self) -> bool {
        match self {
            Self::AnyRow { wildcard, parent, .. } => wildcard.is_some() || parent.is_some(),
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
            Self::Exact { has_entities: false } if by.scope == "tag" => format!(
                "{invalidates}, before most entries are read again. If the value may be slightly stale, \
                 replace this function's tags with a `ttl`"
            ),
            Self::Exact { has_entities: false } => format!(
                "{invalidates}, before most entries are read again. If the value may be slightly stale, give \
                 it a `ttl` and no invalidation"
            ),
            Self::Exact { has_entities: true } if by.is_trigger() => format!(
                "{invalidates}, before most entries are read again. If the writes change columns that no cached value \
                 depends on, list those in `ignore_columns`"
            ),
            Self::Exact { has_entities: true } => format!(
                "{invalidates}, before most entries are read again. If only some of these writes change the value, give this \
                 function a tag that only those invalidate. {SAFELY}"
            ),
            Self::AnyRow { entity, wildcard, parent, .. } => {
                let mut sentences =
                    vec![invalidates, format!("A write to any `{entity}` invalidates all entries")];
                sentences.extend(wildcard.map(|wildcard| deriving(entity, wildcard)));
                sentences.extend(parent.map(|parent| parent.narrowing(by)));
                if !self.has_better_tags() {
                    let advice = "If only some of these writes can change it, give it a tag that only those invalidate";
                    sentences.push(advice.to_owned());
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
         `entity = \"{entity}\"`, return it directly or inside another entity, and remove `{wildcard}`. \
         Keep that tag if a write to another row can change the result, as in a list of these rows, a filter \
         or a ranking"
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
