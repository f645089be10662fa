//! Finds the place that has lost the id, for each read that a write reloads completely.

use super::selection::{Column, Selection};
use super::{row_tags, written};
use crate::comparison::Gap;
use crate::model::effects::{ALL, Kind, Refused, Use};
use crate::program::Program;
use crate::source::{FunctionId, reachable};

pub(crate) struct Loss {
    pub(crate) read: FunctionId,
    pub(crate) write: FunctionId,
    /// The function that has lost the id, and its line.
    pub(crate) place: (FunctionId, usize),
    pub(crate) table: String,
    pub(crate) reason: Reason,
}

/// Each text is a column, unless it says otherwise.
pub(crate) enum Reason {
    /// The code that is bound in place of an argument, and an argument that may have the same value.
    Binds {
        code: String,
        namesake: Option<String>,
    },
    /// Equal values may be spelled differently, or the type cannot be in a tag.
    Inexact(String),
    NotInKey(String),
    Secret(String),
    UnknownPart,
    NotSelected,
    /// The write knows the key of its row, but the read does not show which rows it has.
    NotReturned(String),
    /// The trigger or the cascade that changes the rows.
    Indirect(String),
    /// The attribute is an answer to a question about its place.
    Elsewhere,
    /// The function with the statement has it from an argument, but this caller passes something else.
    NotPassed(String),
    OtherType(String),
    Unknown(String),
}

#[derive(Clone, Copy, PartialEq)]
enum Lost {
    OldValue,
    NewValue,
}

type Found = ((FunctionId, usize), Reason);

pub(crate) fn losses<'a>(program: &Program<'a>, gaps: &[&Gap<'a>]) -> Vec<Loss> {
    let mut all = Vec::new();
    for gap in gaps.iter().filter(|gap| !gap.has_tags_by_hand(program)) {
        let coarse =
            gap.concern.uses.iter().filter(|used| written::tags_for(program, gap, used).exact.is_none());
        for used in coarse {
            let found = [of_selection(program, gap, used)].into_iter().chain(of_rows(program, gap, used));
            all.extend(found.map(|(place, reason)| Loss {
                read: gap.concern.owner,
                write: gap.responsible,
                place,
                table: used.table.clone(),
                reason,
            }));
        }
    }
    all
}

/// Why no tag has the argument that the read selects by.
fn of_selection<'a>(program: &Program<'a>, gap: &Gap, used: &'a Use) -> Found {
    let change = &gap.concern.change;
    let at_write = (gap.write, gap.line);
    match (Selection::best_of(program, gap.concern.read, used), &change.made_by, &change.cascade_of) {
        (None, ..) => of_read(program, gap.concern.read, used),
        _ if gap.obstacle.is_some() => (start_of(program, gap.responsible), Reason::Elsewhere),
        (_, Some(trigger), _) => (at_write, Reason::Indirect(trigger.clone())),
        (_, _, Some(parent)) => (at_write, Reason::Indirect(format!("a cascade from `{parent}`"))),
        (Some(selection), ..) => {
            let name = selection.column;
            let column = Column { program, write: gap.responsible, change, name, like: &selection.argument };
            let lacks_only_new = change.kind == Kind::Insert || column.old_ids().is_some();
            of_write(program, gap, name, if lacks_only_new { Lost::NewValue } else { Lost::OldValue })
        }
    }
}

/// Why the tags of the read's rows do not help. `None` if they could not, as for a count or an insert.
fn of_rows<'a>(program: &Program<'a>, gap: &Gap, used: &'a Use) -> Option<Found> {
    let read = gap.concern.read;
    let change = &gap.concern.change;
    let [key] = &program.schema.tables.get(&used.table)?.key[..] else { return None };
    let has_key = used.columns.contains(key) || used.columns.contains(ALL);
    let is_summary = used.is_summarized.unwrap_or(!has_key);
    if is_summary || change.kind == Kind::Insert || used.selectors.contains(key) {
        return None;
    }
    let knows_key =
        change.before.get(key).is_some_and(|own| program.ids_in(gap.responsible, &[own]).is_some());
    let is_attempted = change.before.contains_key(key) || change.refused.contains_key(key);
    let place = program.place_of(read, used)?;
    match (knows_key, row_tags::key_of(program, read, used), program.keeper_of_secret(&used.table, key)) {
        (true, _, Some(keeper)) => Some((start_of(program, keeper), Reason::Secret(key.clone()))),
        (true, ..) if program.reads[&read].has_unknown_part => Some((place, Reason::UnknownPart)),
        (true, None, _) => Some((place, Reason::NotReturned(key.clone()))),
        (false, Some(_), _) if is_attempted => Some(of_write(program, gap, key, Lost::OldValue)),
        _ => None,
    }
}

fn of_read<'a>(program: &Program<'a>, read: FunctionId, used: &'a Use) -> Found {
    let place = program.place_of(read, used).unwrap_or(start_of(program, read));
    for column in &used.selectors {
        if let Some(keeper) = program.keeper_of_secret(&used.table, column) {
            return (start_of(program, keeper), Reason::Secret(column.clone()));
        }
    }
    let refused = used.refused.iter().find(|(column, _)| used.selectors.contains(*column));
    let reason = match (Selection::all_of(program, read, used).first(), refused, used.bindings.keys().next())
    {
        (Some(own), ..) if own.may_be_widened => Reason::UnknownPart,
        (Some(own), ..) if own.is_spelled_like(&own.argument) => Reason::NotInKey(own.column.to_owned()),
        (Some(own), ..) => Reason::Inexact(own.column.to_owned()),
        (None, Some((_, code)), _) => binds(program, place.0, code),
        (None, None, Some(column)) if place.0 != read => {
            return (start_of(program, read), Reason::NotPassed(column.clone()));
        }
        (None, None, _) => Reason::NotSelected,
    };
    (place, reason)
}

fn of_write(program: &Program, gap: &Gap, column: &str, lost: Lost) -> Found {
    let change = &gap.concern.change;
    let name = column.to_owned();
    let binding = if lost == Lost::NewValue { change.after.get(column) } else { change.before.get(column) };
    let reason = match (binding, change.refused.get(column)) {
        (Some(binding), _) if program.values_in(gap.responsible, binding).is_none() => {
            return (start_of(program, gap.responsible), Reason::NotPassed(name));
        }
        (Some(binding), _) if program.ids_in(gap.responsible, &[binding]).is_some() => {
            Reason::OtherType(name)
        }
        (Some(binding), _) if !binding.values.iter().any(|value| value.is_result()) => Reason::Inexact(name),
        (None, Some(code)) => binds(program, gap.write, code),
        _ => Reason::Unknown(name),
    };
    ((gap.write, gap.line), reason)
}

fn binds(program: &Program, function: FunctionId, code: &str) -> Reason {
    Reason::Binds { code: code.to_owned(), namesake: namesake(program, function, code) }
}

/// For `row.vehicle_id`, the one argument that each statement which may have returned `row` binds to its
/// `vehicle_id`. Binding any other argument could change other rows.
fn namesake(program: &Program, function: FunctionId, code: &str) -> Option<String> {
    let (row, field) = code.trim_end_matches(".clone()").rsplit_once('.')?;
    let start = format!("{}.", row.trim_start_matches('&'));
    let may_return_row = |table: &str, refused: &Refused| {
        let needs_row = refused.values().any(|own| own.trim_start_matches('&').starts_with(&start));
        !needs_row && program.schema.has_column(table, field)
    };
    let helpers = reachable([function], |id| program.effects[id].callees.clone());
    let mut bindings = Vec::new();
    for statement in helpers.into_iter().flat_map(|id| &program.effects[id].statements) {
        for change in &statement.changes {
            // In a move, the field is the old value and the argument the new one.
            if change.kind != Kind::Insert && change.sets(field) {
                return None;
            }
            if change.cascade_of.is_none() && may_return_row(&change.table, &change.refused) {
                bindings.extend(change.bindings_of(field)?);
            }
        }
        // A write uses its own table for `returning`.
        let is_read = |used: &&Use| statement.changes.iter().all(|change| change.table != used.table);
        let reads = statement.uses.iter().filter(is_read);
        for used in reads.filter(|used| may_return_row(&used.table, &used.refused)) {
            bindings.push(used.bindings.get(field)?);
        }
    }
    match Vec::from_iter(program.ids_in(function, &bindings)?).as_slice() {
        [id] if !id.is_result() && !id.is_in_list() => Some(id.placeholder()),
        _ => None,
    }
}

fn start_of(program: &Program, function: FunctionId) -> (FunctionId, usize) {
    (function, program.source.functions[function].line)
}
