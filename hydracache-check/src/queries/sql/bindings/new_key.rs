//! Decides whether the function's result is the key of the row that it inserts.

use std::collections::BTreeSet;

use sqlparser::ast::{Insert, SelectItem};

use super::changed::rows_of;
use crate::queries::bindings::{Binding, Value};
use crate::queries::effects::Change;
use crate::queries::sql::{conditions, lower, unqualified};
use crate::schema::{ColumnType, Schema};
use crate::source::FunctionId;

/// What a function returns of a statement's outcome.
#[derive(Clone)]
pub(in crate::queries) enum Returned {
    /// SQLite's `last_insert_rowid`.
    RowId(Value),
    /// MySQL's `last_insert_id`.
    InsertId(Value),
    FirstColumn(Value),
    /// Columns of the returned row, by their names.
    Columns(Vec<(String, Value)>),
}

pub(super) fn add(
    insert: &Insert,
    function: FunctionId,
    returned: &Returned,
    schema: &Schema,
    change: &mut Change,
) {
    let Some(key) = schema.key_of(&change.table) else { return };
    if rows_of(insert).len() != 1 || change.after.contains_key(key) {
        return;
    }
    let declared = schema.tables[&change.table].types.of(key);
    let is_generated =
        !insert.columns.is_empty() && insert.columns.iter().all(|name| unqualified(name) != key);
    let items = insert.returning.as_deref().unwrap_or_default();
    let value = match returned {
        Returned::RowId(value) if is_generated && declared == ColumnType::PlainInteger => value,
        Returned::InsertId(value) if is_generated && declared == ColumnType::AutoIncrement => value,
        Returned::FirstColumn(value) if items.first().is_some_and(|item| is_column(item, key)) => value,
        Returned::Columns(columns) => match columns.iter().find(|(name, _)| returns_as(items, key, name)) {
            Some((_, value)) => value,
            None => return,
        },
        _ => return,
    };
    let binding =
        Binding::new(function, BTreeSet::from([value.clone()])).compared_with(schema, &change.table, key);
    change.after.insert(key.to_owned(), binding);
}

fn is_column(item: &SelectItem, name: &str) -> bool {
    match item {
        SelectItem::UnnamedExpr(expr) | SelectItem::ExprWithAlias { expr, .. } => {
            conditions::column(expr).is_some_and(|column| column.name == name)
        }
        _ => false,
    }
}

/// Whether the key is the only returned column with this name.
fn returns_as(items: &[SelectItem], key: &str, name: &str) -> bool {
    let mut named = items.iter().filter(|item| match item {
        // The macros of sqlx take the type from an alias such as `"id!: i64"`.
        SelectItem::ExprWithAlias { alias, .. } => lower(alias).split(['!', '?', ':']).next() == Some(name),
        SelectItem::UnnamedExpr(_) => is_column(item, name),
        _ => true,
    });
    match (named.next(), named.next()) {
        (Some(SelectItem::Wildcard(_)), None) => name == key,
        (Some(item), None) => is_column(item, key),
        _ => false,
    }
}
