//! Adds what a string such as ` and archived = 0` may do to a statement whose way to the driver is unknown.

use crate::model::completion::Execution;
use crate::model::effects::{ALL, Change, Effects, Kind, Names, Statement, Use, all_columns};
use crate::schema::Schema;

pub(crate) fn add_possible(effects: &mut [Effects], schema: &Schema) {
    for id in 0..effects.len() {
        let callees = effects[id].callees.iter().map(|&callee| &effects[callee]);
        let mut words = effects[id].signs.loose_words.clone();
        words.extend(callees.clone().flat_map(|callee| callee.signs.loose_words.iter().cloned()));
        if words.is_empty() {
            continue;
        }
        // Such a callee may return its string.
        let builders = callees.filter(|callee| callee.completion.execution != Execution::Runs);
        let mut possible = Vec::new();
        for statement in builders.chain([&effects[id]]).flat_map(|own| &own.statements) {
            let uses = statement.uses.iter().filter_map(|used| continued_use(used, &words, schema)).collect();
            let changes =
                statement.changes.iter().filter_map(|own| continued_change(own, &words, schema)).collect();
            possible.push(Statement { line: statement.line, uses, changes, ..Statement::default() });
        }
        effects[id].possible.extend(possible.into_iter().filter(|statement| !statement.is_empty()));
    }
}

/// A string with bindings is known to go straight to the driver.
fn continued_use(used: &Use, words: &Names, schema: &Schema) -> Option<Use> {
    let widens = used.by_key && words.contains("or");
    let columns = new_columns(&used.table, &used.columns, words, schema);
    if !used.bindings.is_empty() || (columns.is_empty() && !widens) {
        return None;
    }
    let table = used.table.clone();
    Some(Use { table, filters: columns.clone(), columns, by_key: used.by_key && !widens, ..Use::default() })
}

fn continued_change(change: &Change, words: &Names, schema: &Schema) -> Option<Change> {
    let columns = match &change.kind {
        _ if !change.before.is_empty() || !change.after.is_empty() => return None,
        Kind::Insert if words.contains("update") => all_columns(),
        Kind::Update(set) if words.contains(",") => new_columns(&change.table, set, words, schema),
        _ => return None,
    };
    (!columns.is_empty()).then(|| Change::new(&change.table, Kind::Update(columns)))
}

fn new_columns(table: &str, known: &Names, words: &Names, schema: &Schema) -> Names {
    let is_new =
        |word: &&String| !known.contains(ALL) && !known.contains(*word) && schema.has_column(table, word);
    words.iter().filter(is_new).cloned().collect()
}
