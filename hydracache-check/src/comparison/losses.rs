//! Finds the place that has lost the id, for each read that a write reloads completely.

use super::ids::{Column, Selection};
use super::{Finding, Gap, rows, written};
use crate::program::Program;
use crate::queries::effects::{Kind, Use};
use crate::source::FunctionId;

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
    /// The code that is bound in place of an argument.
    Binds(String),
    /// Equal values may be spelled differently, or the type cannot be in a tag.
    Inexact(String),
    NotInKey(String),
    NotSelected,
    /// The write knows the key of its row, but the read does not show which rows it has.
    NotReturned(String),
    /// The trigger or the cascade that changes the rows.
    Indirect(String),
    /// The function with the statement has it from an argument, but this caller passes something else.
    NotPassed(String),
    OtherType(String),
    UnknownOld(String),
    Unknown(String),
}

/// A read with only one entry has nothing to lose.
pub(crate) fn losses<'a>(program: &Program<'a>, finding: &Finding<'a>) -> Vec<Loss> {
    let mut all = Vec::new();
    for gap in &finding.gaps {
        let owner = &program.reads[&gap.owner(program)];
        if owner.has_tags_by_hand || !owner.site.key_template().contains('{') {
            continue;
        }
        for used in
            gap.concern.uses.iter().filter(|used| written::tags_for(program, gap, used).exact.is_none())
        {
            let (place, reason) = loss_of(program, gap, used);
            all.push(Loss {
                read: gap.owner(program),
                write: gap.responsible,
                place,
                table: used.table.clone(),
                reason,
            });
        }
    }
    all
}

fn loss_of<'a>(program: &Program<'a>, gap: &Gap, used: &'a Use) -> ((FunctionId, usize), Reason) {
    let read = gap.concern.read;
    let change = &gap.concern.change;
    let at_read = (read, program.source.functions[read].line);
    let at_write = (gap.write, gap.line);
    let key = match program.schema.tables.get(&used.table).map(|table| &table.key[..]) {
        Some([key]) if change.kind != Kind::Insert => Some(key),
        _ => None,
    };
    let has_row_tags = rows::key_of(program, read, used).is_some();
    let selection = Selection::best_of(program, read, used);
    if let Some(key) = key.filter(|key| selection.as_ref().is_none_or(|own| own.column != *key)) {
        let knows_key =
            change.before.get(key).is_some_and(|own| program.ids_in(gap.responsible, &[own]).is_some());
        let is_attempted = change.before.contains_key(key) || change.refused.contains_key(key);
        if knows_key && !has_row_tags {
            return (at_read, Reason::NotReturned(key.clone()));
        }
        if !knows_key && has_row_tags && is_attempted {
            return of_write(program, gap, key, false);
        }
    }
    match (selection, &change.made_by, &change.cascade_of) {
        (None, ..) => (at_read, of_read(program, read, used)),
        (_, Some(trigger), _) => (at_write, Reason::Indirect(trigger.clone())),
        (_, _, Some(parent)) => (at_write, Reason::Indirect(format!("a cascade from `{parent}`"))),
        (Some(selection), ..) => {
            let name = selection.column;
            let column = Column { program, write: gap.responsible, change, name, like: &selection.argument };
            let lacks_only_new = change.kind == Kind::Insert || column.old_ids().is_some();
            of_write(program, gap, name, lacks_only_new)
        }
    }
}

fn of_read<'a>(program: &Program<'a>, read: FunctionId, used: &'a Use) -> Reason {
    let code = used.selectors.iter().find_map(|column| used.refused.get(column));
    match (Selection::all_of(program, read, used).first(), code) {
        (Some(own), _) if own.is_spelled_like(&own.argument) => Reason::NotInKey(own.column.to_owned()),
        (Some(own), _) => Reason::Inexact(own.column.to_owned()),
        (None, Some(code)) => Reason::Binds(code.clone()),
        (None, None) => Reason::NotSelected,
    }
}

fn of_write(program: &Program, gap: &Gap, column: &str, is_new: bool) -> ((FunctionId, usize), Reason) {
    let change = &gap.concern.change;
    let name = column.to_owned();
    let binding = if is_new { change.after.get(column) } else { change.before.get(column) };
    let reason = match (binding, change.refused.get(column)) {
        (Some(binding), _) if program.values_in(gap.responsible, binding).is_none() => {
            let line = program.source.functions[gap.responsible].line;
            return ((gap.responsible, line), Reason::NotPassed(name));
        }
        (Some(binding), _) if program.ids_in(gap.responsible, &[binding]).is_some() => {
            Reason::OtherType(name)
        }
        (Some(_), _) => Reason::Inexact(name),
        (None, _) if !is_new && change.sets(column) => Reason::UnknownOld(name),
        (None, Some(code)) => Reason::Binds(code.clone()),
        (None, None) => Reason::Unknown(name),
    };
    ((gap.write, gap.line), reason)
}
