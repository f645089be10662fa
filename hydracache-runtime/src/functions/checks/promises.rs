//! Tags in `only` that no write invalidates. No new row can then reach the function.

use super::suspect::Suspect;
use crate::functions::descriptors::call_site::CallSite;
use crate::functions::descriptors::declared_tag::DeclaredTag;
use crate::functions::descriptors::tag_template::TagTemplate;
use crate::functions::links::writes;
use crate::functions::submitted;
use crate::key::tag::{entities, shorthand};
use crate::problem::{Finding, finding};

pub(super) fn suspects() -> impl Iterator<Item = Suspect> {
    let narrowed = submitted::functions().iter().filter(|site| site.only().is_some() && needs_its_tags(site));
    narrowed.flat_map(|&site| {
        let tags = site.promised_tags().into_iter().filter(is_unwritten);
        tags.map(move |tag| Suspect { site, tag: tag.written, finding: unwritten(site, tag) })
    })
}

/// Whether annotated writes may change the rows of the function, and have no other way to invalidate it.
fn needs_its_tags(site: &CallSite) -> bool {
    let mut names = site.type_entities().outer.clone();
    let promised: Vec<_> = site.promised_tags().iter().map(|tag| tag.written.into()).collect();
    names.extend(entities::declared_by(&promised).map(|entity| entity.name));
    let has_written_rows = names.iter().any(|name| is_written(name));
    // Without an entity, any write may concern the function.
    (names.is_empty() || has_written_rows) && !writes().any(|write| write.may_target(site))
}

/// Whether an annotated write has the tag of one of its rows.
pub(super) fn is_written(entity: &str) -> bool {
    writes().any(|write| write.row_tag(entity).is_some())
}

fn is_unwritten(tag: &DeclaredTag) -> bool {
    // A program need not have a write of all rows, and any row's write invalidates `user:*`.
    let is_wide = entities::collection(tag.written).is_some() || shorthand::is_shorthand(tag.written);
    let template = [tag.template()];
    // Only a feed can report a table without annotated writes. It has not started yet, and checks its own
    // tags.
    let mut followed =
        submitted::derives().filter(|entity| entity.table().is_some() && !is_written(entity.entity()));
    let is_of_feed = followed.any(|entity| entity.tags().iter().any(|known| is_met_by(*tag, known)));
    !is_wide
        && !is_of_feed
        && !template[0].is_unknown()
        && !writes().any(|write| write.may_invalidate_tag(&template))
}

fn is_met_by(tag: DeclaredTag, template: &str) -> bool {
    tag.template().meets(&TagTemplate::new(template))
}

fn unwritten(site: &CallSite, DeclaredTag { written, .. }: DeclaredTag) -> Finding {
    finding!(
        "{site} promises that a new row invalidates `{written}`, but no annotated write has that tag",
        fix = "add it to each write that can bring a row into the value, or remove `only`. If code without \
               attributes invalidates it, add `.expect_tag(\"{written}\")` to the runtime builder"
    )
}
