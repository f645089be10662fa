//! Gives the caller of a generic helper that helper's writes, with the tables that the call passes.

use syn::FnArg;

use super::Flow;
use crate::orm::catalog::{Callee, Scope};
use crate::orm::value::{TableId, Value, Verb};

impl Flow<'_> {
    /// `types` are the call's type arguments. The `arguments` begin with the receiver.
    pub(super) fn add_generic_writes(&mut self, callee: &Callee<'_>, types: &[Value], arguments: &[Value]) {
        let Some(writes) = self.catalog.generic_writes.get(&callee.id) else { return };
        if callee.function.arity() != Some(arguments.len()) {
            return;
        }
        self.callees.generic.insert(callee.id);
        for (&verb, inner) in writes {
            let tables = self.tables_for(callee, verb, types, arguments);
            let is_certain = verb == Verb::Delete && matches!(tables[..], [Some(_)]);
            for table in tables {
                let id = self.findings.write(table, verb);
                self.findings.set(id, None);
                if !is_certain {
                    self.findings.writes[id].helpers = [&[callee.id], &inner[..]].concat();
                }
            }
        }
    }

    /// `None` stands for a table that is unknown.
    fn tables_for(
        &mut self,
        callee: &Callee<'_>,
        verb: Verb,
        types: &[Value],
        arguments: &[Value],
    ) -> Vec<Option<TableId>> {
        let scope = Scope::of_function(callee.function);
        let mut types = types.to_vec();
        let mut tables = Vec::new();
        for (input, argument) in callee.function.inputs().zip(arguments) {
            match (input, argument) {
                (FnArg::Typed(typed), _) if scope.is_of_any_table(&typed.ty) => {
                    tables.push(self.table_for(argument, verb));
                }
                (FnArg::Typed(_), _) => {}
                (FnArg::Receiver(_), Value::Own(_, of_receiver)) => types.extend_from_slice(of_receiver),
                (FnArg::Receiver(_), _) => types.push(argument.clone()),
            }
        }
        tables.extend(types.iter().filter_map(|given| self.table_for(given, verb)).map(Some));
        tables.sort_unstable();
        tables.dedup();
        if tables.is_empty() { vec![None] } else { tables }
    }

    fn table_for(&mut self, given: &Value, verb: Verb) -> Option<TableId> {
        self.orms.iter().find_map(|orm| orm.written_table(self, given, verb))
    }
}
