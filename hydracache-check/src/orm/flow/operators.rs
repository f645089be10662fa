//! Operators on columns, which both ORMs spell alike.

use super::{Clause, Flow, Method};
use crate::orm::value::{Column, Equality, Operand, Value};

impl Flow<'_> {
    pub(super) fn condition(&mut self, method: &Method<'_>) -> Option<Value> {
        if method.receiver.is_sql_expression() && matches!(method.name, "add" | "add_option" | "and" | "or") {
            let is_on_column = matches!(method.receiver, Value::Columns(_));
            self.findings.has_unknown_term |= !is_on_column && method.arguments == [Value::Unknown];
            if !is_on_column && matches!(method.arguments, [Value::Foreign(_) | Value::Own(..)]) {
                self.findings.unknown_read("a condition from other code");
            }
        }
        Some(match (&method.receiver, method.name, method.arguments) {
            (
                Value::Columns(_) | Value::Equalities(_) | Value::Selection(_),
                "nullable" | "assume_not_null" | "into" | "into_condition",
                [],
            ) => method.receiver.clone(),
            (Value::Columns(columns), ..) => self.operator(columns, method),
            (Value::Equalities(left), "and" | "add", [Value::Equalities(right)]) => {
                Value::Equalities([left.as_slice(), right].concat())
            }
            // `AND` keeps what already holds. Any other operator, such as `or`, may undo it.
            (Value::Equalities(_), "and" | "add" | "add_option", [_]) => method.receiver.clone(),
            (Value::Expression, "and", [right @ Value::Equalities(_)]) => right.clone(),
            (Value::Equalities(_) | Value::Expression, ..) => Value::Expression,
            _ => return None,
        })
    }

    fn operator(&mut self, columns: &[Column], method: &Method<'_>) -> Value {
        // A condition may be stored in a variable before a filter takes it.
        if self.clause == Clause::Unknown && !matches!(method.name, "asc" | "desc") {
            for column in columns {
                self.findings.mention(column, Clause::Filter);
            }
        }
        match (method.receiver.only_column(), method.name, method.arguments) {
            (Some(column), "eq" | "eq_any" | "is_in", [other]) => {
                Value::Equalities(vec![Equality { column: column.clone(), operand: operand(other) }])
            }
            _ => Value::Expression,
        }
    }
}

fn operand(value: &Value) -> Operand {
    match value {
        Value::Columns(columns) if columns.len() == 1 => Operand::Column(columns[0].clone()),
        Value::Plain | Value::Text(_) | Value::Constant => Operand::Literal,
        _ if value.is_sql_expression() || value.is_statement() => Operand::Other,
        _ => Operand::Parameter,
    }
}
