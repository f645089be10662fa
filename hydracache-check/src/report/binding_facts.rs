//! Lists the bindings that each function can prove, so that our tests can check each rule.

use std::collections::{BTreeMap, BTreeSet};

use super::join;
use crate::model::bindings::Binding;
use crate::model::effects::{Kind, Statement};
use crate::program::Program;
use crate::source::{FunctionId, reachable};

pub(crate) fn bindings(program: &Program) -> BTreeMap<String, BTreeSet<String>> {
    let mut all = BTreeMap::<_, BTreeSet<_>>::new();
    for function in 0..program.effects.len() {
        let helpers = reachable([function], |id| program.effects[id].callees.clone());
        for statement in helpers.iter().flat_map(|&helper| &program.effects[helper].statements) {
            all.entry(program.names.shortest(function))
                .or_default()
                .extend(facts(program, function, statement));
        }
    }
    all
}

fn facts(program: &Program, function: FunctionId, statement: &Statement) -> Vec<String> {
    let mut facts = Vec::new();
    for used in statement.uses.iter().filter(|used| program.schema.tables.contains_key(&used.table)) {
        for (column, binding) in &used.bindings {
            let ids = ids(program, function, &[binding]);
            facts.extend(ids.map(|ids| format!("reads {}.{column}:{ids}", used.table)));
        }
    }
    for (used, rows) in statement.uses.iter().filter_map(|used| Some((used, used.rows.as_ref()?))) {
        let key = program.schema.key_of(&used.table).and_then(|key| rows.columns.get(key));
        if let Some(key) = key.and_then(|key| program.row_key_in(function, key)) {
            let kind = if rows.is_page { "page" } else { "all" };
            let deciding = join(rows.deciding.iter().cloned(), "+");
            facts.push(format!("returns {kind} of {}:{} by {deciding}", used.table, key.placeholder()));
        }
    }
    for change in &statement.changes {
        for (column, binding) in &change.returned {
            let ids = ids(program, function, &[binding]);
            facts.extend(ids.map(|ids| format!("returns {}.{column}:{ids}", change.table)));
        }
        let verb = match change.kind {
            Kind::Insert => "inserts",
            Kind::Update(_) => "updates",
            Kind::Delete => "deletes",
        };
        for column in change.before.keys().chain(change.after.keys()) {
            let ids = change.bindings_of(column).and_then(|bindings| ids(program, function, &bindings));
            facts.extend(ids.map(|ids| format!("{verb} {}.{column}:{ids}", change.table)));
        }
    }
    facts
}

fn ids(program: &Program, function: FunctionId, bindings: &[&Binding]) -> Option<String> {
    let values = program.ids_in(function, bindings)?;
    Some(join(values.iter().map(|value| value.placeholder()), "+"))
}
