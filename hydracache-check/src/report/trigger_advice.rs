//! Advises `AFTER UPDATE OF` for a trigger that an update fires without need, as that of a search index.

use std::collections::BTreeSet;

use crate::comparison::{Finding, Gap};
use crate::model::effects::{ALL, Kind, Names, overlap};
use crate::program::Program;
use crate::rules::join;
use crate::schema::{Code, Schema, Trigger};
use crate::tokens;

pub(super) fn lines(program: &Program, finding: &Finding) -> BTreeSet<String> {
    finding.gaps.iter().filter_map(|gap| advice_for(program, gap)).collect()
}

fn advice_for(program: &Program, gap: &Gap) -> Option<String> {
    let name = gap.concern.change.made_by.as_ref()?.strip_prefix("trigger ")?;
    let trigger =
        program.schema.triggers.iter().find(|own| own.name == name && own.on_update_of.contains(ALL))?;
    let used = columns_of(trigger, program.schema)?;
    let causes = gap.changes_of_statement(program);
    let mut causes = causes.filter(|own| own.table == trigger.table && own.made_by.is_none()).peekable();
    causes.peek()?;
    causes.all(|cause| matches!(&cause.kind, Kind::Update(set) if !overlap(set, &used))).then(|| {
        format!(
            "or, if `{name}` only copies columns: create it with `AFTER UPDATE OF {} ON {}`, so that this update does not fire it",
            join(used, ", "),
            trigger.table
        )
    })
}

/// The columns of `NEW` and `OLD` that it mentions. `None` if it uses a whole row, or none.
fn columns_of(trigger: &Trigger, schema: &Schema) -> Option<Names> {
    let body = match &trigger.code {
        Code::Body(text) => text,
        Code::Function { name, .. } => &schema.routines_named(name).next()?.body,
    };
    let mut columns = Names::new();
    for statement in tokens::statements(body) {
        let words = statement.words();
        for at in 0..words.len() {
            match words[at..] {
                ["new" | "old", ".", "rowid", ..] => {}
                ["new" | "old", ".", column, ..] if column != ALL => drop(columns.insert(column.to_owned())),
                ["new" | "old", ..] if !words[..at].ends_with(&["return"]) => return None,
                _ => {}
            }
        }
    }
    (!columns.is_empty()).then_some(columns)
}
