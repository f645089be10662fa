//! SeaORM 1 and 2, and the sea-query statements that they run.

mod active_models;
mod entities;
mod hooks;
mod joins;
mod migrations;
mod reads;
mod relations;
mod routes;
mod sea_query;
mod writes;

pub(super) use self::entities::declare_entities;
pub(super) use self::hooks::{declare_hooks, is_hook};
pub(super) use self::migrations::{declare_migrations, has_migrations};
pub(super) use self::relations::declare_relations;
pub(super) use self::writes::is_model_write;
use super::catalog::{Catalog, Library};
use super::flow::{Call, Flow, Method, Orm};
use super::value::{ActiveModel, Column, TableId, Value, Verb};
use crate::model::effects::ALL;
use crate::source::{Function, ItemPath};

/// Whether the function describes the schema, and runs no query of the service.
pub(super) fn is_declaration(function: &Function) -> bool {
    matches!(
        function.of_trait.as_deref(),
        Some("RelationTrait" | "Related" | "RelatedSelfVia" | "Linked" | "ColumnTrait")
    )
}

pub(super) struct SeaOrm;

impl Orm for SeaOrm {
    /// A column, a relation or a sea-query table.
    fn path(&self, flow: &mut Flow<'_>, _written: &[String], candidates: &[ItemPath]) -> Option<Value> {
        candidates.iter().find_map(|path| item_at(flow.catalog, path))
    }

    fn call(&self, flow: &mut Flow<'_>, call: &Call<'_>) -> Option<Value> {
        writes::call(flow, call)
            .or_else(|| reads::call(flow, call))
            .or_else(|| active_models::call(call))
            .or_else(|| routes::call(call))
            .or_else(|| sea_query::call(flow, call))
    }

    fn method(&self, flow: &mut Flow<'_>, method: &Method<'_>) -> Option<Value> {
        let table = flow.findings.table_of(&method.receiver);
        if table.is_some_and(|table| flow.catalog.tables[table].library == Library::Diesel) {
            return None;
        }
        writes::method(flow, method)
            .or_else(|| sea_query::method(flow, method))
            .or_else(|| reads::method(flow, method))
            .or_else(|| joins::method(flow, method))
            .or_else(|| active_models::method(flow, method))
            .or_else(|| routes::method(flow, method))
    }

    fn is_method_call(&self, call: &Call<'_>) -> bool {
        match &call.owner {
            Some(Value::Foreign(name)) => {
                name.ends_with("Trait")
                    || matches!(name.as_str(), "QueryFilter" | "QuerySelect" | "QueryOrder")
            }
            Some(Value::Active(_) | Value::Model { .. } | Value::Unknown) => {
                call.arguments.len() == 2 && writes::is_model_write(call.name)
            }
            _ => false,
        }
    }

    fn has_table(&self, _catalog: &Catalog<'_>, value: &Value) -> bool {
        value.entity().is_some()
    }

    fn written_table(&self, flow: &mut Flow<'_>, given: &Value, verb: Verb) -> Option<TableId> {
        let table = match given {
            // Such a model may also write its related rows.
            Value::Model { is_nested: true, .. } | Value::Active(ActiveModel { is_nested: true, .. }) => {
                return None;
            }
            Value::Entity(table) => return Some(*table),
            Value::Query(_) | Value::Write(_) => return flow.findings.table_of(given),
            _ => given.entity()?,
        };
        hooks::run(flow, table, if verb == Verb::Delete { "delete" } else { "save" });
        Some(table)
    }

    fn field(&self, flow: &mut Flow<'_>, owner: &Value, name: &str) -> Option<Value> {
        match owner {
            Value::TypedColumns(table) => Some(column(flow.catalog, *table, name)),
            Value::Active(model) => {
                // Any access may set the field, as `model.name.set_if_not_equals(..)` does.
                active_models::set_field(flow, model.table, name);
                Some(Value::Unknown)
            }
            _ => None,
        }
    }

    fn struct_literal(
        &self,
        flow: &mut Flow<'_>,
        declared: &Value,
        literal: &syn::ExprStruct,
        rest: &Value,
    ) -> Option<Value> {
        let Value::Active(model) = declared else { return None };
        Some(active_models::active_literal(flow, *model, literal, rest))
    }
}

fn item_at(catalog: &Catalog<'_>, path: &[String]) -> Option<Value> {
    let (name, owner) = path.split_last()?;
    if let Some(table) = catalog.table_at(Library::SeaQuery, owner) {
        return Some(if name == "Table" { Value::Entity(table) } else { column(catalog, table, name) });
    }
    if name == "COLUMN" {
        let module = owner.trim_suffix(&["Entity".to_owned()]);
        return catalog.table_at(Library::SeaOrm, module).map(Value::TypedColumns);
    }
    let (owner, module) = owner.split_last()?;
    let table = catalog.table_at(Library::SeaOrm, module)?;
    match owner.as_str() {
        "Column" if catalog.tables[table].columns.contains_key(&spelling(name)) => {
            Some(column(catalog, table, name))
        }
        "Relation" => Some(Value::Route(vec![catalog.tables[table].relations.get(&spelling(name))?.clone()])),
        "Entity" if name == "REVERSE" => Some(Value::Entity(table)),
        _ => None,
    }
}

/// One spelling for the field `bed_id` and the variant `BedId`.
fn spelling(name: &str) -> String {
    name.replace('_', "").to_lowercase()
}

/// The SQL name of a field or variant, or `*` if the entity does not show it.
pub(super) fn sql_name<'a>(catalog: &'a Catalog<'_>, table: TableId, name: &str) -> &'a str {
    catalog.tables[table].columns.get(&spelling(name)).map_or(ALL, String::as_str)
}

fn column(catalog: &Catalog<'_>, table: TableId, name: &str) -> Value {
    Value::Columns(vec![Column { table, name: sql_name(catalog, table, name).to_owned() }])
}
