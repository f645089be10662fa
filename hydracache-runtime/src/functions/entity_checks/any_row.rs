//! Tags such as `usr:*` that reach less than their author expects.

use super::{report, writes};
use crate::functions::call_site::CallSite;
use crate::functions::entity::EntityDescriptor;
use crate::functions::submitted;
use crate::functions::suggestion::did_you_mean;
use crate::functions::tag_template::TagTemplate;
use crate::problem::{ProblemKind, Problems};

pub(super) fn check(problems: &Problems) {
    let entities = submitted::entities();
    for site in submitted::functions() {
        for name in site.entities_of_any_row() {
            if let Some(message) = misspelled(site, name, &entities) {
                report(problems, ProblemKind::UnknownTag, site.name(), &message);
            }
        }
    }
    for entity in entities.iter().filter(|entity| lacks_collection(entity, &entities)) {
        let tag = format!("{}:*", entity.entity());
        for write in writes().filter(|write| write.tags().any(|named| named == tag)) {
            let message = format!(
                "{} invalidates `{tag}`, which reaches single rows only through their collection; add a `collection` to \
                 the derive of `{}`",
                write.0[0],
                entity.type_name(),
            );
            report(problems, ProblemKind::UnknownTag, write.0[0].function(), &message);
        }
    }
}

/// Describes a name that no write has, and that resembles a derived entity or its collection.
fn misspelled(site: &CallSite, name: &str, entities: &[&EntityDescriptor]) -> Option<String> {
    let rows = [TagTemplate::starting_with(&format!("{name}:"))];
    let is_known = entities.iter().any(|entity| entity.entity() == name || has_tag(entity, &rows[0]));
    if is_known || writes().any(|write| write.may_name(&rows)) {
        return None;
    }
    let resembles = |entity: &&&EntityDescriptor| {
        entity.collection() == Some(name) || !did_you_mean(name, [entity.entity()].into_iter()).is_empty()
    };
    let meant = entities.iter().find(resembles)?.entity();
    Some(format!(
        "{site} states `{name}:*`, but no entity and no annotated write has that name; write `{meant}:*`"
    ))
}

fn has_tag(entity: &EntityDescriptor, wanted: &TagTemplate) -> bool {
    entity.tags().iter().any(|tag| TagTemplate::new(tag).meets(wanted))
}

/// Several types may be views of one entity. A program whose reads state the tag uses it as its own.
fn lacks_collection(entity: &EntityDescriptor, all: &[&EntityDescriptor]) -> bool {
    let name = entity.entity();
    let has_collection = all.iter().any(|view| view.entity() == name && view.collection().is_some());
    let is_stated = submitted::functions().iter().any(|site| site.entities_of_any_row().any(|it| it == name));
    !has_collection && !is_stated
}
