//! Diesel and diesel-async, which share their query builder.

mod derives;
mod reads;
mod table_macros;
mod writes;

pub(super) use self::derives::{column_of, foreign_key, key_of_struct, row_table, rust_name};
pub(super) use self::table_macros::declare_tables;
use super::catalog::{Catalog, Library};
use super::findings::Part;
use super::flow::{Call, Flow, Method, Orm};
use super::value::{Column, TableId, Value, Verb};
use crate::model::effects::ALL;
use crate::source::{Function, FunctionKind, ItemPath, last_word};

/// Whether it stands for a macro call that describes the schema.
pub(super) fn is_declaration(function: &Function) -> bool {
    function.kind == FunctionKind::Constant
        && matches!(function.name.as_str(), "table" | "view" | "joinable" | "alias")
}

pub(super) struct Diesel;

impl Orm for Diesel {
    /// A table or a column. A mention of a table is a read, until a write takes it as its target.
    fn path(&self, flow: &mut Flow<'_>, written: &[String], candidates: &[ItemPath]) -> Option<Value> {
        let catalog = flow.catalog;
        let mut found: Vec<_> = candidates.iter().filter_map(|path| item_at(catalog, path)).collect();
        if let ([], [name]) = (found.as_slice(), written) {
            // In `fn posts() { use posts::dsl::*; .. }`, the glob hides the function.
            let modules = catalog.source.globs(flow.scope.module);
            found.extend(modules.into_iter().filter_map(|module| item_in(catalog, &module, name)));
        }
        let mut tables: Vec<_> = found.iter().filter_map(Value::entity).collect();
        tables.dedup_by_key(|table| &catalog.tables[*table].name);
        match tables[..] {
            [] => found.into_iter().reduce(|columns, other| flow.either(columns, other)),
            [table] => Some(read_all(flow, table)),
            _ => Some(Value::Unknown),
        }
    }

    fn call(&self, flow: &mut Flow<'_>, call: &Call<'_>) -> Option<Value> {
        writes::call(flow, call).or_else(|| reads::call(flow, call))
    }

    fn method(&self, flow: &mut Flow<'_>, method: &Method<'_>) -> Option<Value> {
        let catalog = flow.catalog;
        let of_arguments = method.arguments.iter().filter_map(Value::entity);
        let mut tables = flow.findings.table_of(&method.receiver).into_iter().chain(of_arguments);
        if tables.any(|table| catalog.tables[table].library != Library::Diesel) {
            return None;
        }
        writes::method(flow, method).or_else(|| reads::method(flow, method))
    }

    fn is_method_call(&self, call: &Call<'_>) -> bool {
        matches!(&call.owner, Some(Value::Foreign(name)) if name.ends_with("Dsl"))
    }

    fn written_table(&self, flow: &mut Flow<'_>, given: &Value, _: Verb) -> Option<TableId> {
        if given.entity().is_some() { None } else { writes::table_of_target(flow, given) }
    }

    fn has_table(&self, catalog: &Catalog<'_>, value: &Value) -> bool {
        row_table(catalog, value).is_some()
    }

    /// The value of `alias!` as an expression.
    fn macro_call(&self, flow: &mut Flow<'_>, call: &syn::Macro) -> Option<Value> {
        if last_word(&call.path) != "alias" {
            return None;
        }
        let aliases = table_macros::aliases(flow.catalog, flow.scope.module, call);
        let mut values: Vec<_> = aliases.into_iter().map(|(_, table)| read_all(flow, table)).collect();
        if values.len() > 1 { Some(Value::Tuple(values)) } else { values.pop() }
    }
}

/// A column, or a table as an `Entity`.
fn item_at(catalog: &Catalog<'_>, path: &[String]) -> Option<Value> {
    if let Some(table) = catalog.aliases.get(path) {
        return Some(Value::Entity(*table));
    }
    let (name, module) = path.split_last()?;
    item_in(catalog, module, name)
}

fn item_in(catalog: &Catalog<'_>, module: &[String], name: &str) -> Option<Value> {
    let id = catalog.diesel_table_at(module)?;
    let table = &catalog.tables[id];
    let column = match name {
        _ if name == "table" || table.path.last()? == name => return Some(Value::Entity(id)),
        "all_columns" | "star" => ALL,
        _ => table.columns.get(name)?,
    };
    Some(Value::Columns(vec![Column { table: id, name: column.to_owned() }]))
}

fn read_all(flow: &mut Flow<'_>, table: TableId) -> Value {
    Value::Query(flow.findings.query(vec![Part::whole(table)], Value::Unknown))
}
