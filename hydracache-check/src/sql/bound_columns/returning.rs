//! Decides which columns of a written row are in the function's result.

use sqlparser::ast::{Expr, FromTable, OnInsert, SelectItem, Statement, TableWithJoins};

use super::changed::rows_of;
use super::{Bound, is_constant};
use crate::model::bindings::Value;
use crate::model::effects::{Change, Kind, Names};
use crate::schema::{ColumnType, Schema};
use crate::sql::{conditions, lower, table_and_alias, unqualified};

/// What a function returns of a statement's outcome.
#[derive(Clone)]
pub(crate) enum Returned {
    /// SQLite's `last_insert_rowid`.
    RowId(Value),
    /// MySQL's `last_insert_id`.
    InsertId(Value),
    /// Columns of a returned row, by their positions.
    Positions(Vec<(usize, Value)>),
    /// Columns of a returned row, by their names.
    Columns(Vec<(String, Value)>),
}

/// A function returns each row that a statement gives it.
#[derive(Clone)]
pub(crate) struct Fetched {
    pub(crate) columns: Returned,
    /// Otherwise it takes only the first row.
    pub(crate) is_list: bool,
    /// Whether a write's attribute can use the result.
    pub(crate) is_final: bool,
}

/// The name of an output, and the column that it has unchanged.
pub(super) type Output<C> = (String, Option<C>);

impl Returned {
    /// Each column that the function returns, and where. After a `*`, the positions are unknown.
    pub(super) fn among<C: Clone>(&self, items: &[SelectItem], outputs: &[Output<C>]) -> Vec<(C, Value)> {
        let mut found = Vec::new();
        match self {
            Self::Positions(values) => {
                let known = items.iter().take_while(|item| expr_of(item).is_some()).count();
                for (at, value) in values.iter().filter(|(at, _)| *at < known) {
                    found.extend(outputs[*at].1.clone().map(|column| (column, value.clone())));
                }
            }
            Self::Columns(values) => {
                for (name, value) in values {
                    let mut named = outputs.iter().filter(|(own, _)| own.split(' ').any(|own| own == name));
                    if let (Some((_, Some(column))), None) = (named.next(), named.next()) {
                        found.push((column.clone(), value.clone()));
                    }
                }
            }
            Self::RowId(_) | Self::InsertId(_) => {}
        }
        found
    }
}

/// `None` for a `*`.
pub(super) fn expr_of(item: &SelectItem) -> Option<&Expr> {
    match item {
        SelectItem::UnnamedExpr(expr) | SelectItem::ExprWithAlias { expr, .. } => Some(expr),
        _ => None,
    }
}

/// Each name that the item may have, with spaces between them. PostgreSQL calls `id::text` `id`.
pub(super) fn name_of_output(item: &SelectItem) -> String {
    if let SelectItem::ExprWithAlias { alias, .. } = item {
        // The macros of sqlx take the type from an alias such as `"id!: i64"`.
        return lower(alias).split(['!', '?', ':']).next().unwrap_or_default().trim().replace(' ', "-");
    }
    let columns = expr_of(item).map_or_default(conditions::columns_in);
    columns.into_iter().map(|column| column.name).collect::<Vec<_>>().join(" ")
}

/// Binds the key of a plain insert.
pub(super) fn add_new_key(parsed: &Statement, bound: &Bound, schema: &Schema, changes: &mut [Change]) {
    let (Statement::Insert(insert), [change]) = (parsed, changes) else { return };
    let Some(returned) = &bound.returned else { return };
    let Some(key) = schema.key_of(&change.table) else { return };
    if rows_of(insert).len() != 1 || change.after.contains_key(key) {
        return;
    }
    let declared = schema.tables[&change.table].types.of(key);
    let is_generated =
        !insert.columns.is_empty() && insert.columns.iter().all(|name| unqualified(name) != key);
    let items = insert.returning.as_deref().unwrap_or_default();
    let value = match returned {
        Returned::RowId(value) if is_generated && declared == ColumnType::PlainInteger => value.clone(),
        Returned::InsertId(value) if is_generated && declared == ColumnType::AutoIncrement => value.clone(),
        _ => match columns_in(items, returned, &change.table, schema).into_iter().find(|(own, _)| own == key)
        {
            Some((_, value)) => value,
            None => return,
        },
    };
    let binding = bound.binding_of(value).compared_with(schema, &change.table, key);
    change.after.insert(key.to_owned(), binding);
}

/// Binds each returned column of a statement that changes at most one row.
pub(super) fn add_row(parsed: &Statement, bound: &Bound, schema: &Schema, changes: &mut [Change]) {
    let Some(items) = returning_one_row(parsed, schema) else { return };
    let fetched = bound.rows.iter().filter(|rows| rows.is_final).map(|rows| &rows.columns);
    // The row that `OR REPLACE` deletes is another one.
    let is_delete = matches!(parsed, Statement::Delete(_));
    for returned in bound.returned.iter().chain(fetched) {
        for change in changes.iter_mut().filter(|change| (change.kind == Kind::Delete) == is_delete) {
            for (column, value) in columns_in(items, returned, &change.table, schema) {
                let binding = bound.binding_of(value).compared_with(schema, &change.table, &column);
                change.add_returned(&column, binding);
            }
        }
    }
}

fn returning_one_row<'s>(parsed: &'s Statement, schema: &Schema) -> Option<&'s [SelectItem]> {
    let (items, has_one_row) = match parsed {
        Statement::Insert(insert) => {
            let has_with = insert.source.as_ref().is_some_and(|source| source.with.is_some());
            // MariaDB returns the values that it was given, and not those of the existing row.
            let is_mysql_upsert = matches!(insert.on, Some(OnInsert::DuplicateKeyUpdate(_)));
            (&insert.returning, rows_of(insert).len() == 1 && !has_with && !is_mysql_upsert)
        }
        Statement::Update(update) => {
            let finds_one = finds_one_row(&update.table, update.selection.as_ref(), schema);
            (&update.returning, update.from.is_none() && finds_one)
        }
        Statement::Delete(delete) => {
            let (FromTable::WithFromKeyword(from) | FromTable::WithoutKeyword(from)) = &delete.from;
            let finds_one =
                matches!(&from[..], [only] if finds_one_row(only, delete.selection.as_ref(), schema));
            (&delete.returning, delete.using.is_none() && finds_one)
        }
        _ => return None,
    };
    items.as_deref().filter(|_| has_one_row)
}

fn finds_one_row(target: &TableWithJoins, condition: Option<&Expr>, schema: &Schema) -> bool {
    let Some((table, _)) = table_and_alias(&target.relation) else { return false };
    let fixed =
        condition.into_iter().flat_map(conditions::equal_pairs).filter(|(_, other)| is_constant(other));
    let columns: Names = fixed.filter_map(|(own, _)| Some(conditions::column(own)?.name)).collect();
    target.joins.is_empty() && schema.finds_one_row(&table, &columns)
}

fn columns_in(
    items: &[SelectItem],
    returned: &Returned,
    table: &str,
    schema: &Schema,
) -> Vec<(String, Value)> {
    let mut outputs = Vec::new();
    for item in items {
        match (item, expr_of(item)) {
            (_, Some(expr)) => {
                // PostgreSQL 18 also returns `old.topic_id`.
                let column = conditions::column(expr).filter(|own| own.qualifier.as_deref() != Some("old"));
                outputs.push((name_of_output(item), column.map(|column| column.name)));
            }
            (SelectItem::Wildcard(_), None) => {
                let columns = schema.tables.get(table).into_iter().flat_map(|table| &table.columns);
                outputs.extend(columns.map(|column| (column.clone(), Some(column.clone()))));
            }
            (_, None) => return Vec::new(),
        }
    }
    returned.among(items, &outputs)
}
