//! Finds the helpers that write to a table which their caller chooses, such as `fn discard<R: ModelTrait>`.
//!
//! Their writes count for each caller, because an attribute on the helper cannot know the table.

use std::collections::{BTreeMap, BTreeSet};

use syn::FnArg;

use super::catalog::{Catalog, Scope};
use super::flow::{Flow, Orm};
use crate::model::effects::{Doubt, Effects, Statement};
use crate::schema::Schema;
use crate::source::{Function, FunctionId};

pub(super) fn declare_helpers(
    catalog: &mut Catalog<'_>,
    orms: &[&dyn Orm],
    schema: &Schema,
    effects: &[Effects],
) {
    let functions = &catalog.source.functions;
    let mut helpers: Vec<_> =
        (0..effects.len()).filter(|&id| is_generic_over_table(&functions[id])).collect();
    // A task's write does not end with the call. Without a caller, the doubt must stay with the helper.
    helpers
        .retain(|&id| effects[id].tasks.is_empty() && effects.iter().any(|own| may_call(catalog, own, id)));
    // Each round finds the helpers that call those of the last round.
    loop {
        let mut found = BTreeMap::<_, BTreeMap<_, _>>::new();
        for &id in &helpers {
            let mut flow = Flow::new(orms, catalog, schema, &functions[id]);
            flow.run();
            for write in flow.findings.writes.into_iter().filter(|write| write.table.is_none()) {
                found.entry(id).or_default().entry(write.verb).or_insert(write.helpers);
            }
        }
        let count = |all: &BTreeMap<_, BTreeMap<_, _>>| all.values().map(BTreeMap::len).sum::<usize>();
        if count(&found) <= count(&catalog.generic_writes) {
            return;
        }
        catalog.generic_writes = found;
    }
}

fn is_generic_over_table(function: &Function) -> bool {
    let scope = Scope::of_function(function);
    let mut inputs = function.inputs();
    scope.has_table_parameter()
        || inputs.any(|input| matches!(input, FnArg::Typed(typed) if scope.is_of_any_table(&typed.ty)))
}

fn may_call(catalog: &Catalog<'_>, effects: &Effects, helper: FunctionId) -> bool {
    let function = &catalog.source.functions[helper];
    let is_meant = |(name, arity): &(String, usize)| {
        *name == function.name && Some(*arity) == function.arity_as_method()
    };
    effects.callees.contains(&helper)
        || effects.passed.contains(&helper)
        || effects.ambiguous.iter().any(is_meant)
}

/// Adds a doubt for each helper that the function may call in another way than those that were `followed`.
pub(super) fn add_doubts(
    catalog: &Catalog<'_>,
    id: FunctionId,
    followed: &BTreeSet<FunctionId>,
    effects: &mut Effects,
) {
    for (&helper, writes) in &catalog.generic_writes {
        if helper != id && may_call(catalog, effects, helper) && !followed.contains(&helper) {
            let helpers = [helper].into_iter().chain(writes.values().flatten().copied()).collect();
            let line = catalog.source.functions[id].line;
            let doubts = vec![Doubt::UnknownArgument { helpers }];
            effects.statements.push(Statement { line, doubts, ..Statement::default() });
        }
    }
}
