//! Tags such as `usr:*` that reach less than their author expects.

use super::{report, writes};
use crate::engine::collection_of_any_row;
use crate::functions::descriptors::call_site::CallSite;
use crate::functions::descriptors::tag_template::TagTemplate;
use crate::functions::entity::EntityDescriptor;
use crate::functions::submitted;
use crate::functions::suggestion::did_you_mean;
use crate::problem::{Finding, ProblemKind, Problems, finding};

/// Reports each function with a tag such as `usr:*` whose name is probably misspelled.
pub(super) fn check_reads(problems: &Problems) {
    let entities = submitted::entities();
    for site in submitted::functions() {
        for name in site.entities_of_any_row() {
            if let Some(finding) = misspelled(site, name, &entities) {
                report(problems, ProblemKind::UnknownTag, site.name(), &finding);
            }
        }
    }
}

/// Reports each write with a tag such as `user:*` that reaches nothing.
///
/// On a write, `user:*` reaches the tag of a single user only through the collection of a derived entity.
pub(super) fn check_writes(problems: &Problems) {
    for write in writes() {
        for tag in write.tags() {
            let Some(name) = tag.strip_suffix(":*") else { continue };
            if collection_of_any_row(tag).is_none() && is_only_on_single_rows(name) {
                let write = write.first_attribute();
                let finding = finding!(
                    "{write} invalidates `{tag}`, which does not reach the tags of single rows",
                    fix = "give a derived `{name}` a `collection`, or name the functions with `all(..)`"
                );
                report(problems, ProblemKind::UnknownTag, write.function(), &finding);
            }
        }
    }
}

/// Whether some function has the tag of a single row of `name`, and none has `name:*`.
///
/// If a function states `name:*`, the program uses that text as a tag of its own, and the write reaches it.
fn is_only_on_single_rows(name: &str) -> bool {
    let functions = submitted::functions();
    functions.iter().any(|site| has_tag_of_row(site, name))
        && !functions.iter().any(|site| site.entities_of_any_row().contains(&name))
}

/// Whether a function returns the entity `name`, or states a tag such as `name:{id}`.
fn has_tag_of_row(site: &CallSite, name: &str) -> bool {
    site.entity().is_some_and(|own| own.name == name)
        || site.stated_tags().any(|tag| tag.strip_prefix(name).is_some_and(|rest| rest.starts_with(":{")))
}

/// Describes a name that no write has, and that resembles a derived entity or its collection.
fn misspelled(site: &CallSite, name: &str, entities: &[&EntityDescriptor]) -> Option<Finding> {
    let rows = [TagTemplate::starting_with(&format!("{name}:"))];
    let is_known = entities.iter().any(|entity| entity.entity() == name || has_tag(entity, &rows[0]));
    if is_known || writes().any(|write| write.may_name(&rows)) {
        return None;
    }
    let meant = entities.iter().find(|entity| resembles(name, entity))?.entity();
    Some(finding!(
        "{site} states `{name}:*`, but no entity and no annotated write has that name",
        fix = "write `{meant}:*`"
    ))
}

/// Whether `name` is the collection of the entity, or is close to its name.
fn resembles(name: &str, entity: &EntityDescriptor) -> bool {
    entity.collection() == Some(name) || did_you_mean(name, [entity.entity()].into_iter()).is_some()
}

/// Whether an additional tag of the entity, such as `team:{team}`, fits `wanted`.
fn has_tag(entity: &EntityDescriptor, wanted: &TagTemplate) -> bool {
    entity.tags().iter().any(|tag| TagTemplate::new(tag).meets(wanted))
}
