//! `not_followed`: code in the database, or an ambiguous call that may hide a write or a cached function's
//! query.

use std::collections::BTreeSet;

use super::Run;
use crate::program::Program;
use crate::source::FunctionId;

pub(super) const LABEL: &str = "not followed";

/// `store.save(user)`, if the type of `store` is unknown and several types have a `save`.
pub(super) fn items(run: &Run) -> Vec<String> {
    let in_reads = run.functions_in_reads();
    let writing = methods(run.program, &run.program.graph.writing);
    let querying = methods(run.program, &run.program.graph.querying);
    let mut items = Vec::from_iter(run.program.schema.not_followed.clone());
    for (id, effects) in run.program.effects.iter().enumerate() {
        let relevant = if in_reads.contains(&id) { &querying } else { &writing };
        for (method, _) in effects.ambiguous.intersection(relevant) {
            items.push(format!("the call of `{method}` in {}", run.name(id)));
        }
    }
    items
}

fn methods(program: &Program, functions: &BTreeSet<FunctionId>) -> BTreeSet<(String, usize)> {
    let functions = functions.iter().map(|&id| &program.source.functions[id]);
    functions.filter_map(|function| Some((function.name.clone(), function.arity_as_method()?))).collect()
}
