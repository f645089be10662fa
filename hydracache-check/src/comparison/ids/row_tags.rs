//! The tags of the rows that a read returns, such as `posts.id:{result.*.id}`. They serve a write that knows
//! the key of its row, but not the column that the read selects by.

use super::link::Link;
use super::selection::{Column, Ids, Selection, is_plain_name};
use crate::comparison::concern::Concern;
use crate::model::bindings::Value;
use crate::model::effects::{Change, Kind, ReturnedRows, Use, overlap};
use crate::program::{Program, column_tag};
use crate::source::FunctionId;
use crate::source::options::{is_named, options};

pub(crate) struct RowLink {
    pub(crate) tags: Link,
    /// The keys of the changed rows.
    pub(crate) row_ids: Ids,
}

/// What a change can do to a result, apart from changing or removing the rows that it contains.
#[derive(PartialEq, Eq)]
enum Reach {
    Nothing,
    /// The changed row may enter it.
    ChangedRow,
    /// Any row may enter it.
    AnyRow,
}

/// `None` if the tags of the rows do not cover the change, as `write` knows it.
pub(crate) fn link(program: &Program, concern: &Concern, used: &Use, write: FunctionId) -> Option<RowLink> {
    let Concern { read, ref change, .. } = *concern;
    let reach = reach_of(change, used.rows.as_ref()?);
    let (name, key) = key_of(program, read, used).filter(|_| reach != Reach::AnyRow)?;
    let row_ids = Column { program, write, change, name, like: &key }.old_ids()?;
    let mut tags = Link::exact(&column_tag(&used.table, name), &key, &row_ids);
    if reach == Reach::ChangedRow {
        let selection = Selection::best_of(program, read, used)?;
        let column = Column { program, write, change, name: selection.column, like: &selection.argument };
        let entering = Link::exact(&selection.coarse_tag(), &selection.argument, &column.new_ids()?);
        tags.of_read.extend(entering.of_read);
        tags.of_write.extend(entering.of_write);
    }
    Some(RowLink { tags, row_ids })
}

/// The table's key, and where the read's value has it.
pub(crate) fn key_of<'a>(program: &Program<'a>, read: FunctionId, used: &Use) -> Option<(&'a str, Value)> {
    let [name] = &program.schema.tables.get(&used.table)?.key[..] else { return None };
    let binding = used.rows.as_ref()?.columns.get(name)?;
    // The entries of a bulk read are parts of its result.
    let is_bulk = options(program.cached_attribute(read)?).iter().any(|option| is_named(option, "bulk"));
    // A cached error would depend on every tag.
    let caches_errors = program.reads[&read].setting("errors").is_some();
    if is_bulk || caches_errors || program.owner_of_entries(read) != read || !is_plain_name(name) {
        return None;
    }
    Some((name, program.row_key_in(read, binding)?))
}

/// Whether the fix mode may write such tags. An unknown filter may let any change bring in a row.
pub(crate) fn are_safe(program: &Program, read: FunctionId, used: &Use) -> bool {
    let key = program.schema.key_of(&used.table);
    let has_secret_key = key.is_some_and(|key| program.keeper_of_secret(&used.table, key).is_some());
    !program.reads[&read].has_unknown_part && !has_secret_key
}

/// Whether the change may bring a row into the result that was not in it.
pub(crate) fn may_bring_in_row(change: &Change, rows: &ReturnedRows) -> bool {
    reach_of(change, rows) != Reach::Nothing
}

fn reach_of(change: &Change, rows: &ReturnedRows) -> Reach {
    match &change.kind {
        Kind::Update(set) if !overlap(set, &rows.deciding) => Reach::Nothing,
        // The rows after it move up.
        Kind::Update(_) | Kind::Delete if rows.is_page => Reach::AnyRow,
        Kind::Update(_) => Reach::ChangedRow,
        Kind::Delete => Reach::Nothing,
        Kind::Insert => Reach::AnyRow,
    }
}
