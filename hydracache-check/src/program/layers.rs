//! Finds the functions that may write in a transaction which a layer commits after their return.

use std::collections::BTreeSet;

use super::graph::{Graph, reachable};
use crate::queries::completion::QueryOn;
use crate::queries::effects::Effects;
use crate::source::{FunctionId, Source};

pub(super) fn users(source: &Source, effects: &[Effects], graph: &Graph) -> BTreeSet<FunctionId> {
    let part = |id: FunctionId| &effects[id].completion.transaction;
    let callers = |id: FunctionId| graph.callers[id].iter().copied();
    let all = 0..effects.len();
    let mut users: BTreeSet<_> = all.clone().filter(|&id| part(id).shared.finds_transaction).collect();

    // As `current` does in `query(..).execute(current(request))`. An async one may well download a payment.
    let finds_for_caller = |id: &FunctionId| {
        let own = part(*id);
        let looks_up = own.shared.looks_up && !source.functions[*id].is_async();
        own.is_returned && !own.begins && (looks_up || own.shared.finds_transaction)
    };
    users.extend(reachable(all.filter(finds_for_caller), |id| {
        callers(id).filter(move |_| part(id).is_returned)
    }));

    // A route may be a closure that calls its handler.
    let tasks = effects.iter().flat_map(|own| own.tasks.iter().chain(&own.completion.possible_tasks));
    for &handler in graph.entry_points.iter().chain(tasks.flat_map(|task| &task.callees)) {
        if part(handler).shared.unknown.iter().any(|&position| is_queried(source, effects, handler, position))
        {
            users.insert(handler);
        }
    }
    users
}

/// Whether the function or a callee runs a query on this parameter.
fn is_queried(source: &Source, effects: &[Effects], function: FunctionId, position: usize) -> bool {
    let mut seen = BTreeSet::new();
    let mut waiting = vec![(function, position)];
    while let Some((id, position)) = waiting.pop() {
        if !seen.insert((id, position)) {
            continue;
        }
        let shared = &effects[id].completion.transaction.shared;
        let callees = |name: &str| -> Vec<_> {
            effects[id]
                .callees
                .iter()
                .copied()
                .filter(|&callee| source.functions[callee].name == name)
                .collect()
        };
        let is_query = |query: &QueryOn| match &query.lines {
            Some(lines) => effects[id].statements.iter().any(|statement| lines.contains(&statement.line)),
            // The program's own `execute` is not a driver's.
            None => callees(&query.method).is_empty(),
        };
        if shared.queries.iter().any(|query| query.parameter == position && is_query(query)) {
            return true;
        }
        for (_, name, at) in shared.lends.iter().filter(|(own, ..)| *own == position) {
            waiting.extend(callees(name).into_iter().map(|callee| (callee, *at)));
        }
    }
    false
}
