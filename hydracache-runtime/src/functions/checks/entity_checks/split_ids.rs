//! Writes such as `tenant:{tenant}:user:{id}`, or `user:{tenant}:{id}` for an id of one part. The tag of a
//! row has only the entity and the id, so they miss the row.

use crate::functions::descriptors::declared_tag::DeclaredTag;
use crate::functions::descriptors::tag_template::{Overlap, TagTemplate, placeholders};
use crate::functions::entity::EntityDescriptor;
use crate::functions::links::Write;
use crate::functions::links::reads::{parts_of_id, shapes_of};
use crate::functions::submitted;
use crate::problem::{Finding, finding};

/// The ids whose text surely has no `:`, which a tag could spell as two segments.
const PLAIN_IDS: [&str; 13] =
    ["u8", "u16", "u32", "u64", "u128", "usize", "i8", "i16", "i32", "i64", "i128", "isize", "uuid::Uuid"];

/// A write that seems to be meant for a row, and misses it.
pub(super) struct Miss {
    pub(super) finding: Finding,
    /// The tag cannot be that of the row, and no other data has it.
    pub(super) is_certain: bool,
}

/// Describes such a write, if it misses a function whose values contain the row. `manual` are the tags of
/// code without attributes.
pub(super) fn misses_its_row(write: Write, entity: &EntityDescriptor, manual: &[String]) -> Option<Miss> {
    let name = entity.entity();
    let is_expected = |tag: &DeclaredTag| manual.iter().any(|text| TagTemplate::new(text) == tag.template());
    let mut unexpected = write.tags().filter(|tag| !is_expected(tag));
    let (tag, working) = unexpected.find_map(|tag| Some((tag, working_form(tag, entity)?)))?;
    let missed = submitted::functions().iter().find(|site| {
        let carried = site.carried_tags();
        site.contains_rows_of(name)
            && !site.shares_entries()
            && !write.may_target(site)
            && write.tags().all(|tag| tag.invalidates(&carried) <= Overlap::IfValueHasColon)
    })?;
    let has_plain_id = shapes_of(name).all(|shape| PLAIN_IDS.contains(&shape.id_type));
    let is_certain = has_plain_id && !is_tag_of_other_data(tag, name);
    let (write, tag) = (write.first_attribute(), tag.written);
    let finding = finding!(
        "{write} invalidates `{tag}`, which is not the tag of a `{name}` row, so it misses {missed}",
        fix = "add `{working}` to the tags of the write. If the write is right as it is, add \
               `.expect_tag(\"{tag}\")` to the runtime builder"
    );
    Some(Miss { finding, is_certain })
}

/// The tag of the row that `tag` seems to be meant for. Only the names of its placeholders tell such a tag
/// from a deliberate `user:{id}:{section}`.
fn working_form(tag: DeclaredTag, entity: &EntityDescriptor) -> Option<String> {
    if tag.is_computed {
        return None;
    }
    let name = entity.entity();
    let values: Vec<_> = placeholders(tag.written).collect();
    let [first, .., last] = values[..] else { return None };
    let has_tenant = first.contains(entity.tenant_field().unwrap_or("tenant"));
    if is_id(first, entity) || !is_id(last, entity) || (!has_tenant && is_tag_of_other_data(tag, name)) {
        return None;
    }
    let parts = parts_of_id(name)?;
    let fixed = tag.template().fixed_text();
    let has_only_values = fixed == format!("{name}{}", ":".repeat(values.len()));
    let is_row_after_prefix = if has_only_values {
        // A `String` id may itself be `acme:7`, which the tag does match.
        values.len() > parts && (has_tenant || entity.id_type() != "String")
    } else {
        has_tenant && fixed.ends_with(&format!(":{name}:"))
    };
    let of_id = &values[values.len().saturating_sub(parts)..];
    is_row_after_prefix.then(|| format!("{name}:{{{}}}", of_id.join("}:{")))
}

/// Whether a function without such rows declares the tag, as `may_see` does with `user:{viewer}:{id}`.
fn is_tag_of_other_data(tag: DeclaredTag, entity: &str) -> bool {
    let mut others = submitted::functions().iter().filter(|site| !site.contains_rows_of(entity));
    others.any(|site| site.declared_templates().contains(&tag.template()))
}

/// Whether a placeholder is named like the id of a user: `id`, `key`, `user`, `user_id`, `user.id` or
/// `result.id`.
fn is_id(value: &str, entity: &EntityDescriptor) -> bool {
    let field = value.strip_prefix(entity.entity()).or(value.strip_prefix("result")).unwrap_or(value);
    let field = field.trim_start_matches(['.', '_']);
    matches!(field, "" | "id" | "key") || entity.id_field() == Some(field)
}
