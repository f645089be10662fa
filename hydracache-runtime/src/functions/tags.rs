//! Tags that `#[invalidates]` names although nothing carries them.

use super::entity::EntityDescriptor;
use super::submitted;
use super::suggestion::did_you_mean;
use super::tag_template::TagTemplate;

/// The problems with tags that `#[invalidates]` names and nothing carries. `manual` are tags of code without
/// attributes.
///
/// Only tags that are similar to a known one are reported if others may exist: if an expression creates tags,
/// or if the tags of other processes are invalidated over a bus (`has_bus`).
pub(super) fn problems(manual: &[String], has_bus: bool) -> Vec<String> {
    let functions = submitted::functions();
    let of_functions =
        functions.iter().flat_map(|site| site.tag_templates().iter().chain(site.module_tags()));
    let of_entities = submitted::entities().into_iter().flat_map(tags_of_entity);
    let written: Vec<String> =
        of_functions.map(|tag| (*tag).to_owned()).chain(of_entities).chain(manual.iter().cloned()).collect();
    let carried = written.iter().flat_map(|written| TagTemplate::all_of(written));
    let (unknown, carried): (Vec<_>, Vec<_>) = carried.partition(TagTemplate::is_unknown);
    let may_exist = has_bus || !unknown.is_empty();
    let mut problems = Vec::new();
    for invalidator in submitted::invalidators() {
        for tag in invalidator.tags() {
            let template = TagTemplate::new(tag);
            if template.is_unknown() || carried.iter().any(|carried| carried.meets(&template)) {
                continue;
            }
            let suggestion = did_you_mean(tag, written.iter().map(String::as_str));
            if may_exist && suggestion.is_empty() {
                continue;
            }
            problems.push(format!(
                "{invalidator} invalidates the tag `{tag}`, but nothing carries it{suggestion}; correct the tag, or add \
                 `.expect_tag(\"{tag}\")` to the runtime builder if code without attributes uses it"
            ));
        }
    }
    problems
}

fn tags_of_entity(entity: &EntityDescriptor) -> impl Iterator<Item = String> {
    let of_id = format!("{}:{{id}}", entity.entity());
    let others = entity.collection().into_iter().chain(entity.tags().iter().copied());
    [of_id].into_iter().chain(others.map(str::to_owned))
}
