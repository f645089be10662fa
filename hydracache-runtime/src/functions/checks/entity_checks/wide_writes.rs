//! Writes that name a row and its collection, and so end more than they need to.

use super::{Write, is_row_tag};
use crate::functions::descriptors::call_site::CallSite;
use crate::functions::descriptors::tag_template::TagTemplate;
use crate::functions::entity::EntityDescriptor;
use crate::functions::registry::submitted;
use crate::key::tag::shorthand;
use crate::problem::{Finding, finding};

/// What a function needs from a write that names a row, but no longer the collection.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Need {
    /// It lacks the tag of the collection, or is a list that the tag of any row ends.
    Nothing,
    /// It returns the row that its tag names.
    OwnRow,
    /// Its tags are computed, or it returns one row that may be, for example, the newest.
    Unknown,
    /// Only the collection ends it after the write of another row: a count, or a list with a narrower tag.
    Invalidation,
}

fn need_of(site: &CallSite, entity: &EntityDescriptor, collection: &str) -> Need {
    if site.entities_of_any_row().contains(&entity.entity()) {
        return Need::Nothing;
    }
    let stated = || site.stated_tags().filter(|tag| !shorthand::is_shorthand(tag));
    match site.entity().filter(|own| own.name == entity.entity()) {
        Some(own) if own.is_list && stated().all(|tag| tag == collection) => Need::Nothing,
        Some(own) if own.is_list || stated().any(|tag| tag == collection) => Need::Invalidation,
        Some(_) if stated().any(|tag| is_row_tag(tag, entity)) => Need::OwnRow,
        Some(_) => Need::Unknown,
        None => {
            let (carried, collection) = (site.own_tags(), TagTemplate::exact(collection));
            if carried.iter().any(|tag| !tag.is_unknown() && tag.meets(&collection)) {
                Need::Invalidation
            } else if carried.iter().any(TagTemplate::is_unknown) {
                Need::Unknown
            } else {
                Need::Nothing
            }
        }
    }
}

/// Whether the function returns one row of the entity, or shows some inside another entity.
fn has_single_rows(site: &CallSite, entity: &EntityDescriptor, collection: &str) -> bool {
    let need = need_of(site, entity, collection);
    if site.entity().is_some_and(|own| own.name == entity.entity()) {
        return matches!(need, Need::OwnRow | Need::Unknown);
    }
    let shows_rows = site.shown_fields().iter().any(|field| field.entity == entity.entity());
    let takes_any_row = site.entities_of_any_row().contains(&entity.entity());
    shows_rows && !takes_any_row && need != Need::Invalidation
}

/// Describes a write that names a row and its collection, with a fix that keeps its other invalidations.
pub(super) fn ends_every_row(write: Write<'_>, entity: &EntityDescriptor) -> Option<Finding> {
    let row = write.row_tag(entity)?;
    let collection = entity.collection().filter(|all| write.tags().any(|tag| tag == *all))?;
    let functions = || submitted::functions().iter().filter(|site| !site.shares_entries());
    // Without a function for single rows, the write ends nothing in vain.
    functions().find(|site| has_single_rows(site, entity, collection))?;
    let advice = |need, start: &str| {
        let sites = functions().filter(|site| need_of(site, entity, collection) == need);
        let targets: Vec<_> = sites.map(|site| format!("`all({})`", site.function())).collect();
        if targets.is_empty() { String::new() } else { format!("{start} {}", targets.join(", ")) }
    };
    let needed = advice(Need::Invalidation, " and add");
    let perhaps_needed = advice(Need::Unknown, ". Add each of these whose value another row can change:");
    let write = write.first_attribute();
    Some(finding!(
        "{write} invalidates `{collection}` beside `{row}`",
        fix = "if it changes only that row, remove `{collection}`{needed}{perhaps_needed}. If code without attributes or \
               another program caches a count under `{collection}`, give that a new tag, and invalidate it too"
    ))
}
