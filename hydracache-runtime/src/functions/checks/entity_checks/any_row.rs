//! Reads with a tag such as `usr:*`, whose name is that of no entity and no write.

use super::report;
use crate::functions::descriptors::call_site::CallSite;
use crate::functions::descriptors::tag_template::{Overlap, TagTemplate};
use crate::functions::entity::EntityDescriptor;
use crate::functions::links::writes;
use crate::functions::submitted;
use crate::functions::suggestion::did_you_mean;
use crate::problem::{Finding, ProblemKind, Problems, finding};

/// Reports each function with a tag such as `usr:*` whose name is probably misspelled. `manual` are the tags
/// of code without attributes.
pub(super) fn check_reads(problems: &Problems, manual: &[String]) {
    for (site, name, finding) in suspects() {
        if !manual.iter().any(|tag| may_be_row_of(name, tag)) {
            report(problems, ProblemKind::UnknownTag, site.name(), &finding);
        }
    }
}

/// Withdraws those reports for the tags that triggers invalidate, which only a running feed knows.
pub(in crate::functions) fn accept_triggers(problems: &Problems, tags: &[&str]) {
    for (site, name, finding) in suspects() {
        if tags.iter().any(|tag| may_be_row_of(name, tag)) {
            problems.remove_finding(ProblemKind::UnknownTag, site.name(), finding);
        }
    }
}

/// Each function and name that the attributes alone make look misspelled.
fn suspects() -> impl Iterator<Item = (&'static CallSite, &'static str, Finding)> {
    submitted::functions().iter().flat_map(|&site| {
        let names = site.entities_of_any_row().into_iter();
        names.filter_map(move |name| Some((site, name, misspelled(site, name)?)))
    })
}

/// Describes a name that no write has, and that resembles a derived entity or its collection.
pub(in crate::functions::checks) fn misspelled(site: &CallSite, name: &str) -> Option<Finding> {
    let entities = submitted::entities();
    let rows = [TagTemplate::starting_with(&format!("{name}:"))];
    let is_known = entities
        .iter()
        .any(|entity| entity.entity() == name || entity.tags().iter().any(|tag| may_be_row_of(name, tag)));
    if is_known || writes().any(|write| write.may_invalidate_tag(&rows)) {
        return None;
    }
    let meant = entities.iter().find(|entity| resembles(name, entity))?.entity();
    Some(finding!(
        "{site} declares `{name}:*`, but no entity and no annotated write has that name",
        fix = "write `{meant}:*`. If a trigger or code without attributes invalidates such tags, add \
               `.expect_tag(\"{name}:*\")` to the runtime builder"
    ))
}

/// Whether `name` is the collection of the entity, or is close to its name.
fn resembles(name: &str, entity: &EntityDescriptor) -> bool {
    entity.collection() == Some(name) || did_you_mean(name, [entity.entity()].into_iter()).is_some()
}

/// Whether a template may give a tag that invalidates `name:*`.
fn may_be_row_of(name: &str, template: &str) -> bool {
    TagTemplate::new(template).overlap(&[TagTemplate::starting_with(&format!("{name}:"))]) != Overlap::No
}
