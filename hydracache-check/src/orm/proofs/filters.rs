//! What the columns in a filter must equal.

use syn::Expr;

use super::chains::Link;
use super::{Columns, Given, Prover};
use crate::orm::value::{Column, TableId, Value};
use crate::source::ungrouped;

/// Each holds in each row that passes the filter.
pub(super) type Terms<'a> = Vec<(Column, Given<'a>)>;

impl<'a> Prover<'a> {
    pub(super) fn terms(&self, condition: &'a Expr) -> Terms<'a> {
        let Some(chain) = self.chain(condition) else { return Terms::new() };
        let start = self.function_link(chain.start);
        // For an expression, `add` is a sum.
        let is_conjunction =
            start.is_some_and(|start| start.name == "all" && start.is_of(&["Cond", "Condition"]));
        let mut terms = Terms::new();
        for (at, link) in chain.links.iter().enumerate() {
            match (link.name, &link.arguments[..]) {
                ("eq", _) if at == 0 => terms.extend(self.equality(chain.start, link)),
                ("and" | "add", [other]) if link.name == "and" || is_conjunction => {
                    terms.extend(if link.is_certain { self.terms(other) } else { Terms::new() });
                }
                ("add_option" | "clone" | "into_condition", _) => {}
                // After `not`, the terms that are added later are negated too.
                _ if is_conjunction => return Terms::new(),
                _ => terms.clear(),
            }
        }
        terms
    }

    /// For `column.eq(value)`.
    pub(super) fn equality(&self, column: &'a Expr, link: &Link<'a>) -> Option<(Column, Given<'a>)> {
        let ("eq", true, [value], [operand]) =
            (link.name, link.is_certain, &link.arguments[..], &link.seen.arguments[..])
        else {
            return None;
        };
        if operand.is_sql_expression() || operand.is_statement() {
            return None;
        }
        Some((self.column(column, &link.seen.receiver)?, self.given(value)))
    }

    /// The column, if the expression names it. For a variable, `flow` may have seen only one of its values.
    pub(super) fn column(&self, expr: &'a Expr, value: &Value) -> Option<Column> {
        let is_named = match ungrouped(expr) {
            path @ Expr::Path(_) => self.is_item(path),
            Expr::Field(field) => self.is_item(&field.base),
            Expr::Tuple(qualified) => self.column(qualified.elems.last()?, value).is_some(),
            other => {
                let call = self.function_link(other)?;
                call.is_of(&["Expr"])
                    && call.name == "col"
                    && self.column(call.arguments.first()?, value).is_some()
            }
        };
        value.only_column().filter(|_| is_named).cloned()
    }

    /// Whether the expression is a path, but not that of a variable.
    pub(super) fn is_item(&self, expr: &Expr) -> bool {
        matches!(expr, Expr::Path(_)) && self.variables.mention(expr).is_none()
    }

    /// For `find(key)`, which takes a tuple if the key has several columns.
    pub(super) fn terms_of_key(&self, table: TableId, key: &'a Expr) -> Terms<'a> {
        let names = &self.catalog.tables[table].key;
        let parts = match ungrouped(key) {
            _ if names.len() == 1 => vec![self.given(key)],
            Expr::Tuple(parts) => parts.elems.iter().map(|part| self.given(part)).collect(),
            _ => vec![Given::Unknown; names.len()],
        };
        names.iter().map(|name| Column { table, name: name.clone() }).zip(parts).collect()
    }
}

pub(super) fn terms_of(table: TableId, columns: Columns<'_>) -> Terms<'_> {
    columns.into_iter().map(|(name, given)| (Column { table, name }, given)).collect()
}

/// One table's part of the terms. If a column is in several, an argument is the most useful.
pub(super) fn columns_of<'a>(table: TableId, terms: &Terms<'a>) -> Columns<'a> {
    let mut columns = Columns::new();
    for (column, given) in terms.iter().filter(|(column, _)| column.table == table) {
        if !matches!(columns.get(&column.name), Some(Given::Argument(_))) {
            columns.insert(column.name.clone(), given.clone());
        }
    }
    columns
}
