//! The model that one of the program's functions loads or builds for its caller.

use syn::{Expr, Stmt};

use super::models::Model;
use super::{Columns, Given, Prover};
use crate::orm::flow::Flow;
use crate::orm::value::TableId;
use crate::source::{FunctionId, arguments_of, called_name, is_written_out, wrapped_in};

/// Ends a recursion.
const MAX_NESTED_HELPERS: usize = 4;

impl<'a> Prover<'a> {
    /// The only function that a call can mean, and its arguments with the receiver.
    pub(super) fn helper(&self, call: &'a Expr) -> Option<(FunctionId, Vec<&'a Expr>)> {
        let is_foreign = match call {
            Expr::MethodCall(call) => self.flow.trace.get(call).is_some(),
            Expr::Call(call) => self.flow.trace.get(call).is_some(),
            _ => return None,
        };
        let name = called_name(call).filter(|_| !is_foreign)?;
        let arguments = arguments_of(call);
        let id = *self.effects.only_callees.get(&name.span().start())?;
        let helper = &self.catalog.source.functions[id];
        // The method of a handle, such as `peek`, counts as a call too.
        let is_direct =
            is_written_out(name) && *name == helper.name && helper.arity() == Some(arguments.len());
        let is_ambiguous = self.effects.ambiguous.contains(&(helper.name.clone(), arguments.len()));
        (is_direct && !is_ambiguous).then_some((id, arguments))
    }

    pub(super) fn model_of_helper(&self, call: &'a Expr, table: TableId) -> Option<Model<'a>> {
        let (id, arguments) = self.helper(call)?;
        let helper = &self.catalog.source.functions[id];
        let Some(Stmt::Expr(tail, None)) = helper.body.stmts.last() else { return None };
        if self.depth == MAX_NESTED_HELPERS || self.all_effects[id].returns_early {
            return None;
        }
        let mut flow = Flow::new(self.flow.orms, self.catalog, self.schema, helper);
        flow.run();
        // As for a read, a fragment may add an `or` to the lookup.
        if flow.findings.has_fragment {
            return None;
        }
        let inner = Prover { depth: self.depth + 1, ..Prover::new(&flow, id, self.all_effects) };
        let returned = wrapped_in(tail, "Ok").or_else(|| wrapped_in(tail, "Some")).unwrap_or(tail);
        let Model { row, set, is_complete } = inner.model(&inner.chain(returned)?, table)?;
        Some(Model { row: self.passed(row, &arguments), set: self.passed(set, &arguments), is_complete })
    }

    /// What the caller has for the values of its helper.
    fn passed(&self, columns: Columns<'_>, arguments: &[&'a Expr]) -> Columns<'a> {
        let values: Vec<_> = arguments.iter().map(|own| Some(self.operand(own)?.value.clone())).collect();
        let passed = |given| match given {
            Given::Argument(inner) => inner.passed_as(&values).map(Given::Argument),
            Given::Loaded(inner) => inner.passed_as(&values).map(Given::Loaded),
            Given::Code(_) | Given::Unknown => None,
        };
        columns.into_iter().map(|(column, given)| (column, passed(given).unwrap_or(Given::Unknown))).collect()
    }
}
