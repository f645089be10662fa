//! The option `new_row`, which an attribute needs if a tag uses `result`.

use std::collections::BTreeSet;

use crate::comparison::Template;
use crate::model::effects::{Change, Kind, Names};
use crate::program::Program;
use crate::source::FunctionId;

/// The option for an attribute of `write` with these tags. `None` if it needs none.
pub(crate) fn option(program: &Program, write: FunctionId, tags: &BTreeSet<String>) -> Option<String> {
    let mut of_result = tags.iter().filter(|tag| uses_result(tag)).peekable();
    of_result.peek()?;
    let changes = program.changes_through(write);
    let is_new = of_result.all(|tag| names_new_row(program, write, &changes, tag));
    Some(if is_new { "new_row" } else { "new_row = false" }.to_owned())
}

pub(super) fn uses_result(tag: &str) -> bool {
    Template::of(tag).is_some_and(Template::is_result)
}

/// Whether no row has had the id in the tag before. An upsert also updates, so it does not count. Nor does
/// the parent of a new row.
fn names_new_row(program: &Program, write: FunctionId, changes: &[&Change], tag: &str) -> bool {
    let only_inserts = |table: &str| changes.iter().all(|it| it.table != table || it.kind == Kind::Insert);
    let is_unique = |table: &str, column: &str| {
        program.schema.key_of(table).is_some_and(|key| key == column)
            || program.schema.tables.get(table).is_some_and(|table| table.is_unique(column, &Names::new()))
    };
    // A tag by hand does not say which column it means, but the statement does.
    let is_in_tag = |change: &Change, column: &str| match program.schema_tags.parse(tag) {
        Some(_) => program.schema_tags.means(tag, &change.table, column),
        None => {
            let values = program.values_in(write, &change.after[column]).unwrap_or_default();
            Template::of(tag).is_some_and(|tag| values.iter().any(|value| tag.refers_to(value)))
        }
    };
    changes.iter().filter(|change| only_inserts(&change.table)).any(|change| {
        change.after.keys().any(|column| is_unique(&change.table, column) && is_in_tag(change, column))
    })
}
