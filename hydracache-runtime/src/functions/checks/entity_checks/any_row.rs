//! Tags such as `usr:*` that reach less than their author expects.

use super::{report, writes};
use crate::engine::collection_of_any_row;
use crate::functions::descriptors::call_site::CallSite;
use crate::functions::descriptors::tag_template::TagTemplate;
use crate::functions::entity::EntityDescriptor;
use crate::functions::registry::submitted;
use crate::functions::suggestion::did_you_mean;
use crate::problem::{Finding, ProblemKind, Problems, finding};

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

/// A program whose reads state `name:*` uses that tag as its own.
fn is_only_on_single_rows(name: &str) -> bool {
    let has_row = |site: &&CallSite| {
        let is_of_row = |tag: &str| tag.strip_prefix(name).is_some_and(|rest| rest.starts_with(":{"));
        site.entity().is_some_and(|own| own.name == name) || site.stated_tags().any(is_of_row)
    };
    let is_stated = |site: &&CallSite| site.entities_of_any_row().contains(&name);
    let functions = submitted::functions();
    functions.iter().any(has_row) && !functions.iter().any(is_stated)
}

/// Describes a name that no write has, and that resembles a derived entity or its collection.
fn misspelled(site: &CallSite, name: &str, entities: &[&EntityDescriptor]) -> Option<Finding> {
    let rows = [TagTemplate::starting_with(&format!("{name}:"))];
    let is_known = entities.iter().any(|entity| entity.entity() == name || has_tag(entity, &rows[0]));
    if is_known || writes().any(|write| write.may_name(&rows)) {
        return None;
    }
    let resembles = |entity: &&&EntityDescriptor| {
        entity.collection() == Some(name) || did_you_mean(name, [entity.entity()].into_iter()).is_some()
    };
    let meant = entities.iter().find(resembles)?.entity();
    Some(finding!(
        "{site} states `{name}:*`, but no entity and no annotated write has that name",
        fix = "write `{meant}:*`"
    ))
}

fn has_tag(entity: &EntityDescriptor, wanted: &TagTemplate) -> bool {
    entity.tags().iter().any(|tag| TagTemplate::new(tag).meets(wanted))
}
