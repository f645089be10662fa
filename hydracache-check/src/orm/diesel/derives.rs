//! What Diesel's derives make of a struct.

use heck::ToSnakeCase;

use super::read_all;
use super::table_macros::table_named;
use crate::model::effects::ALL;
use crate::orm::catalog::{Catalog, Scope, Table, settings};
use crate::orm::findings::Clause;
use crate::orm::flow::Flow;
use crate::orm::value::{Column, TableId, Value};
use crate::source::name_of;

const DERIVES: [&str; 6] =
    ["Identifiable", "Insertable", "AsChangeset", "Selectable", "Associations", "HasQuery"];

/// The table that a struct's derives refer to.
pub(crate) fn row_table(catalog: &Catalog<'_>, row: &Value) -> Option<TableId> {
    let Value::Own(path, _) = row else { return None };
    let (module, item) = catalog.struct_at(path)?;
    let table = match settings::path(&item.attrs, "table_name") {
        Some(table) => table,
        None if DERIVES.iter().any(|derive| settings::has(&item.attrs, derive)) => {
            vec![name_of(&item.ident).to_snake_case() + "s"]
        }
        None => return None,
    };
    table_named(catalog, module, &table)
}

/// The columns that a derived `AsChangeset` sets.
pub(super) fn changed_columns(flow: &mut Flow<'_>, row: &Value) -> Option<Vec<String>> {
    let catalog = flow.catalog;
    let (module, item) = catalog.struct_with(row, &["AsChangeset"])?;
    let table = &catalog.tables[row_table(catalog, row)?];
    // The derive skips the struct's primary key, which need not be the table's.
    let key = key_of_struct(item);
    flow.in_scope(Scope::of_struct(module, item), |flow| {
        let mut columns = Vec::new();
        for field in &item.fields {
            if settings::has(&field.attrs, "embed") {
                columns.extend(changed_columns(flow, &catalog.value_of_type(flow.scope, &field.ty))?);
            } else if !settings::has(&field.attrs, "skip_update") && !key.contains(&rust_name(field)?) {
                columns.push(column_of(table, field)?.to_owned());
            }
        }
        Some(columns)
    })
}

/// Records what a derived `Selectable` reads.
pub(super) fn select(flow: &mut Flow<'_>, row: &Value) -> Option<Value> {
    let Value::Own(path, _) = row else { return None };
    let catalog = flow.catalog;
    let (module, item) = catalog.struct_with(row, &["Selectable", "HasQuery"])?;
    let table = row_table(catalog, row);
    flow.in_scope(Scope::of_struct(module, item), |flow| {
        for field in &item.fields {
            if let Some(expression) = settings::code(&field.attrs, "select_expression") {
                let selected = flow.value(&expression);
                flow.findings.has_unknown_columns |= !selected.has_known_columns();
            } else if settings::has(&field.attrs, "embed") {
                select(flow, &catalog.value_of_type(flow.scope, &field.ty))?;
            } else {
                let table = table?;
                let name = column_of(&catalog.tables[table], field).unwrap_or(ALL).to_owned();
                flow.findings.mention(&Column { table, name }, Clause::Selection);
            }
        }
        Some(Value::Selection(path.clone()))
    })
}

/// The query that a derived `HasQuery` starts from.
pub(super) fn base_query(flow: &mut Flow<'_>, row: &Value) -> Option<Value> {
    let (module, item) = flow.catalog.struct_with(row, &["HasQuery"])?;
    match settings::code(&item.attrs, "base_query") {
        Some(query) => flow.in_scope(Scope::of_struct(module, item), |flow| Some(flow.value(&query))),
        None => Some(read_all(flow, row_table(flow.catalog, row)?)),
    }
}

/// The column in the `belongs_to` of `child` that refers to `parent`.
pub(crate) fn foreign_key(catalog: &Catalog<'_>, child: &Value, parent: &Value) -> Option<String> {
    let Value::Own(path, _) = child else { return None };
    let mut associations = settings::lists(&catalog.struct_at(path)?.1.attrs, "belongs_to");
    if let Value::Own(parent, _) = parent
        && associations.len() > 1
    {
        associations.retain(|words| words.iter().any(|word| Some(word) == parent.last()));
    }
    let [association] = associations.as_slice() else { return None };
    let name = match association.as_slice() {
        [.., setting, column] if setting == "foreign_key" => column.clone(),
        words => words.last()?.to_snake_case() + "_id",
    };
    catalog.tables[row_table(catalog, child)?].columns.get(&name).cloned()
}

pub(crate) fn key_of_struct(item: &syn::ItemStruct) -> Vec<String> {
    settings::lists(&item.attrs, "primary_key").pop().unwrap_or_else(|| vec!["id".to_owned()])
}

pub(crate) fn rust_name(field: &syn::Field) -> Option<String> {
    settings::text(&field.attrs, "column_name").or_else(|| field.ident.as_ref().map(name_of))
}

pub(crate) fn column_of<'a>(table: &'a Table, field: &syn::Field) -> Option<&'a str> {
    table.columns.get(&rust_name(field)?).map(String::as_str)
}
