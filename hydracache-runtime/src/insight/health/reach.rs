//! Whether a frequent write ends more entries of a function than it must, and what would help.

use crate::functions::descriptors::call_site::CallSite;
use crate::functions::entity::EntityDescriptor;
use crate::functions::submitted;
use crate::insight::writes::invalidated_by::InvalidatedBy;

/// What one write ends.
#[derive(Clone, Copy)]
pub(super) enum Reach {
    /// Only entries that it can change.
    Exact {
        /// The entries get their tags from their entities, so the function cannot do without them.
        has_entities: bool,
    },
    /// Each entry that any row of this entity could change. `narrower` is a tag of its derive.
    AnyRow { entity: &'static EntityDescriptor, narrower: Option<&'static str> },
    /// All entries with a tag that names no row.
    SharedTag,
    /// All entries of the function, or all with a prefix.
    Function,
}

impl Reach {
    /// Judges a write by its target, and by the entries of the function that it has ended.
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
        let of_row =
            entity_where(|entity| by.target.split_once(':').is_some_and(|(name, _)| name == entity.entity()));
        if let Some(entity) = of_row {
            let ends_other_rows = can_narrow(entity) && by.ended.are_mostly_of_other_rows();
            return if ends_other_rows { Self::any_row(entity, site) } else { exact };
        }
        let of_collection = entity_where(|entity| {
            entity.collection() == Some(&by.target)
                && site.entity().is_some_and(|own| own.name == entity.entity())
        });
        if let Some(entity) = of_collection {
            return if can_narrow(entity) { Self::any_row(entity, site) } else { exact };
        }
        // The tag belongs to no entity. With a `:`, it probably contains an id.
        if by.target.contains(':') && !by.ended.are_several_for_each_write() {
            exact
        } else {
            Self::SharedTag
        }
    }

    /// Suggests a tag of the entity that has a placeholder, preferably one that names an argument of the
    /// function.
    fn any_row(entity: &'static EntityDescriptor, site: &CallSite) -> Self {
        let of_parents = entity.tags().iter().copied().filter(|tag| tag.contains('{'));
        let fits = |tag: &&str| site.arguments().iter().any(|argument| tag.contains(argument));
        Self::AnyRow { entity, narrower: of_parents.clone().find(fits).or(of_parents.clone().next()) }
    }

    pub(super) fn is_exact(self) -> bool {
        matches!(self, Self::Exact { .. })
    }

    pub(super) fn cure(self, by: &InvalidatedBy) -> String {
        let InvalidatedBy { function, target, file, line, .. } = by;
        let place = if by.is_trigger() { String::new() } else { format!(" ({file}:{line})") };
        let invalidates = format!("{function} invalidates `{target}` each time{place}");
        match self {
            Self::Exact { has_entities: false } => format!(
                "{invalidates}, before most entries are read again. If the value may be slightly stale, give \
                 it a `ttl` and no invalidation"
            ),
            Self::Exact { has_entities: true } if by.is_trigger() => format!(
                "{invalidates}, before most entries are read again. If the writes change columns that no cached value \
                 depends on, list those in `ignore_columns`"
            ),
            Self::Exact { has_entities: true } => format!(
                "{invalidates}, before most entries are read again. If only some of these writes change the value, use a \
                 tag that only those invalidate"
            ),
            Self::AnyRow { entity, narrower } => {
                format!("{invalidates}. {}", narrowing(by, entity, narrower))
            }
            Self::SharedTag => format!(
                "{function} clears the tag `{target}` each time{place}. A narrower tag would keep the entries \
                 that it does not change"
            ),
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

/// The advice for a function whose entries all end at the write of any row.
fn narrowing(by: &InvalidatedBy, entity: &EntityDescriptor, narrower: Option<&str>) -> String {
    let name = entity.entity();
    let advice = match narrower {
        Some(tag) => format!("If each depends only on rows with one such tag, declare `{tag}` instead"),
        None => {
            "If each depends only on the rows of one parent, declare a tag of that parent instead".to_owned()
        }
    };
    if by.is_trigger() {
        return format!(
            "A write to any `{name}` invalidates all entries. {advice}, and add it to the triggers with \
             `with_tag`"
        );
    }
    let not_all = entity.collection().map(|all| format!(", but not `{all}`")).unwrap_or_default();
    format!(
        "A write to any `{name}` invalidates all entries. {advice}. With that narrower tag, each write must \
         invalidate the row's old and new tag{not_all}"
    )
}
