//! Code that an ORM calls for the program, so that no call of it stands in the source.

use super::{Clause, Flow};
use crate::orm::catalog::Scope;
use crate::orm::value::{JoinCondition, Value};
use crate::source::ItemPath;

impl Flow<'_> {
    /// What `path` may mean. If it is a type or one of its variants, the function counts as converting it.
    pub(super) fn resolve(&mut self, path: &[String]) -> Vec<ItemPath> {
        let candidates = self.catalog.resolve(self.scope, path);
        for candidate in &candidates {
            self.note_conversions(candidate);
            self.note_conversions(&candidate[..candidate.len() - 1]);
        }
        candidates
    }

    /// `filter(Below(9))` runs the `IntoCondition` of `Below`. The value may reach its filter through generic
    /// helpers, so each function that handles it counts.
    pub(super) fn note_conversions(&mut self, of_type: &[String]) {
        self.callees.certain.extend(self.catalog.conversions.get(of_type).into_iter().flatten());
    }

    /// Records the subqueries and columns of a relation's condition. Returns whether it knows all columns.
    pub(crate) fn join_condition(&mut self, condition: &JoinCondition) -> bool {
        let outer = std::mem::replace(&mut self.clause, Clause::Other);
        let value =
            self.in_scope(Scope::of_module(condition.module), |flow| Some(flow.block(&condition.code)));
        self.clause = outer;
        match value {
            Some(Value::Closure(result)) => result.is_sql_expression(),
            other => other.is_some_and(|value| value.is_sql_expression()),
        }
    }
}
