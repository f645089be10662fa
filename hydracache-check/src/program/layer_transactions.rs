//! Finds the functions that may write in a transaction which a layer commits after their return.

use std::collections::BTreeSet;

use super::graph::Graph;
use crate::model::completion::{QueryOn, Shared};
use crate::model::effects::Effects;
use crate::source::{FunctionId, Source, reachable};

/// The functions that look up such a transaction, by themselves or through a helper.
pub(super) fn finders(source: &Source, effects: &[Effects], graph: &Graph) -> BTreeSet<FunctionId> {
    let part = |id: FunctionId| &effects[id].completion.transaction;
    let callers = |id: FunctionId| graph.callers[id].iter().copied();
    let all = 0..effects.len();
    let mut finders: BTreeSet<_> = all.clone().filter(|&id| part(id).shared.finds_transaction).collect();

    // As `current` does in `query(..).execute(current(request))`. An async one may well download a payment.
    let finds_for_caller = |id: &FunctionId| {
        let own = part(*id);
        let looks_up = own.shared.looks_up && !source.functions[*id].is_async();
        own.is_returned && !own.begins && (looks_up || own.shared.finds_transaction)
    };
    finders.extend(reachable(all.filter(finds_for_caller), |id| {
        callers(id).filter(move |_| part(id).is_returned)
    }));
    finders
}

/// The functions that a framework may call, and that run a query on an argument of an unknown type.
pub(super) fn handlers(source: &Source, effects: &[Effects], graph: &Graph) -> BTreeSet<FunctionId> {
    let shared = |id: FunctionId| &effects[id].completion.transaction.shared;
    let is_from_framework = |id: FunctionId, position: usize| {
        let forwarded = (Shared::OF_CLOSURE, source.functions[id].name.clone(), position);
        graph.entry_points.contains(&id)
            || graph.callers[id].iter().any(|&caller| shared(caller).lends.contains(&forwarded))
    };
    let is_handler = |&id: &FunctionId| {
        let mut unknown = shared(id).unknown.iter();
        unknown.any(|&position| is_from_framework(id, position) && is_queried(source, effects, id, position))
    };
    (0..effects.len()).filter(is_handler).collect()
}

/// Whether the function or a callee runs a query on this parameter.
fn is_queried(source: &Source, effects: &[Effects], function: FunctionId, position: usize) -> bool {
    let shared = |id: FunctionId| &effects[id].completion.transaction.shared;
    let parameters = reachable([(function, position)], |(id, position)| {
        let mut lent = Vec::new();
        for (_, name, at) in shared(id).lends.iter().filter(|(own, ..)| *own == position) {
            lent.extend(effects[id].callees_named(name, source).map(|callee| (callee, *at)));
        }
        lent
    });
    parameters.into_iter().any(|(id, position)| {
        let is_query = |query: &QueryOn| match &query.lines {
            Some(lines) => effects[id].statements.iter().any(|statement| lines.contains(&statement.line)),
            // The program's own `execute` is not a driver's.
            None => effects[id].callees_named(&query.method, source).next().is_none(),
        };
        shared(id).queries.iter().any(|query| query.parameter == position && is_query(query))
    })
}
