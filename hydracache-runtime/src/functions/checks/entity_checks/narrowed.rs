//! Lists that declare their collection, although another tag narrows them.

use crate::functions::descriptors::call_site::CallSite;
use crate::functions::descriptors::tag_template::TagTemplate;
use crate::functions::entity::EntityDescriptor;
use crate::functions::entity::in_values::narrows_list;
use crate::functions::links::reads::tags_of_rows;
use crate::functions::links::{Write, writes};
use crate::functions::submitted;
use crate::key::tag::entities;
use crate::key::tag::shorthand::is_shorthand;
use crate::problem::{Finding, finding};

/// Describes a list of the entity that no write invalidates for a new row, such as one that is tagged
/// `["recipes", "follows:{viewer}"]`. Only the author knows whether the second tag chooses the rows.
pub(super) fn misses_new_rows(site: &CallSite, entity: &EntityDescriptor) -> Option<Finding> {
    let name = entity.entity();
    let collection = entity.collection()?;
    if !site.is_list_of(name) || !site.tag_templates().contains(&collection) || site.is_open_list() {
        return None;
    }
    // A change feed invalidates narrowed lists too. It may run in another process, so a `table` must count.
    if submitted::derives().any(|other| other.entity() == name && other.table().is_some()) {
        return None;
    }
    let write = writes().find(|write| write.row_tag(name).is_some())?.first_attribute();
    let of_rows = tags_of_rows(name);
    let mut of_new_rows = site.tags_of_new_rows();
    of_new_rows.extend(entities::collections(name, None).map(|any| TagTemplate::exact(any.name)));
    let may_add_row = |write: Write| {
        write.may_target(site)
            || (write.may_invalidate_tag(&of_rows) && write.may_invalidate_tag(&of_new_rows))
    };
    if writes().any(may_add_row) {
        return None;
    }
    let recipe = recipe(site, entity);
    Some(finding!(
        "{site} has the tag `{collection}`, but a tag with an id narrows the list, so {write} does not \
         invalidate it when it adds a row",
        fix = "if it lists the rows of one parent, {recipe}. With a limit or a second filter, each write must \
               invalidate the old and the new parent's tag. For any other list, add `{name}:*` to its tags"
    ))
}

/// What the writes of a parent's list must invalidate. The collection stays on the list: without it, the list
/// would be just as stale, and no longer be reported.
fn recipe(site: &CallSite, entity: &EntityDescriptor) -> String {
    // Without the tags of its rows, a list misses edits and deletes too.
    let writes = if submitted::has_row_tags(entity.entity()) {
        "let each insert or move invalidate its row and"
    } else {
        "let each write invalidate its row and, for the old and the new parent,"
    };
    let has_collection = true;
    let narrowing = site.tags_without_result().into_iter().rfind(|tag| {
        !tag.is_computed
            && !is_shorthand(tag.written)
            && narrows_list(tag.written, site.module_tags(), has_collection)
    });
    let Some(tag) = narrowing else { return format!("{writes} the list's tag") };
    // The tag of the parent's row would also invalidate the parent, and each list of parents.
    let is_row = submitted::derives().any(|derived| tag.is_row_of(derived.entity()));
    match tag.written.rsplit_once(':') {
        Some((_, parent)) if is_row => {
            let own = entity.tag_of_list(parent);
            format!("add `{own}` to its tags, and {writes} that tag")
        }
        _ => format!("{writes} `{}`", tag.written),
    }
}
