//! Where an active model comes from, and which of its fields are set.

use syn::Expr;

use super::{hooks, spelling, sql_name};
use crate::model::effects::ALL;
use crate::orm::catalog::{Catalog, Scope, settings};
use crate::orm::flow::{Call, Flow, Method};
use crate::orm::value::{ActiveModel, Origin, TableId, Value};
use crate::source::{last_word, name_of_member};

/// `rest` is the value after `..`.
pub(crate) fn active_literal(
    flow: &mut Flow<'_>,
    model: ActiveModel,
    literal: &syn::ExprStruct,
    rest: &Value,
) -> Value {
    for field in &literal.fields {
        let name = name_of_member(&field.member);
        // Even an unset key matters: it makes `save` insert.
        let is_key = flow.catalog.tables[model.table].is_key(sql_name(flow.catalog, model.table, &name));
        if is_key || !is_unset(&field.expr) {
            set_field(flow, model.table, &name);
        }
    }
    let origin = match rest {
        Value::Nothing => Origin::New,
        Value::Active(base) if base.table == model.table => base.origin,
        _ => Origin::Elsewhere,
    };
    Value::Active(ActiveModel { origin, ..model })
}

fn is_unset(value: &Expr) -> bool {
    match value {
        Expr::Call(call) => is_unset(&call.func),
        Expr::Path(path) => matches!(&*last_word(&path.path), "NotSet" | "Unchanged"),
        _ => false,
    }
}

pub(super) fn set_field(flow: &mut Flow<'_>, table: TableId, name: &str) {
    if flow.catalog.tables[table].nested_fields.contains(name) {
        flow.findings.nested.insert(table);
    }
    flow.findings.assign(table, sql_name(flow.catalog, table, name));
}

pub(super) fn call(call: &Call<'_>) -> Option<Value> {
    let model = match call.owner.as_ref()? {
        Value::Active(model) => *model,
        Value::Foreign(name) if name == "ActiveModelTrait" && call.name == "default" => {
            return Some(Value::Nothing);
        }
        _ => return None,
    };
    Some(Value::Active(match (call.name, call.arguments) {
        ("new" | "default", []) => ActiveModel { origin: Origin::New, ..model },
        ("builder", []) => ActiveModel { origin: Origin::New, is_nested: true, ..model },
        ("from", [Value::Model { table, .. }]) if *table == model.table => {
            ActiveModel { origin: Origin::Row, ..model }
        }
        ("from_json" | "default_values", _) => model,
        _ => return None,
    }))
}

pub(super) fn method(flow: &mut Flow<'_>, method: &Method<'_>) -> Option<Value> {
    Some(match (&method.receiver, method.name) {
        // If `into` converts to another type, a declaration says so and takes precedence.
        (&Value::Model { table, is_nested }, "into_active_model" | "into") => {
            Value::Active(ActiveModel { table, origin: Origin::Row, is_nested })
        }
        (&Value::Model { table, .. }, "into_ex") => Value::Model { table, is_nested: true },
        (form @ Value::Own(..), "into_active_model") => derived_from(flow.catalog, form)?,
        (Value::Active(model), _) => return active_method(flow, *model, method),
        _ => return None,
    })
}

fn active_method(flow: &mut Flow<'_>, model: ActiveModel, method: &Method<'_>) -> Option<Value> {
    let table = model.table;
    match (method.name, method.arguments) {
        ("into_active_model" | "into", []) => {}
        ("into_ex", []) => return Some(Value::Active(ActiveModel { is_nested: true, ..model })),
        ("try_into_model", []) => return Some(Value::Model { table, is_nested: model.is_nested }),
        ("is_changed" | "is_not_set", _) => return Some(Value::Unknown),
        ("reset_all", []) => flow.findings.assign(table, ALL),
        ("set" | "try_set" | "set_if_not_equals" | "reset" | "not_set", [column, ..]) => {
            for name in column.column_names()? {
                flow.findings.assign(table, &name);
            }
        }
        (name, _) if model.is_nested => match name.split_once('_')? {
            ("set", field) if flow.catalog.tables[table].columns.contains_key(&spelling(field)) => {
                set_field(flow, table, field);
            }
            ("set" | "add" | "clear", _) => flow.findings.escape(&method.receiver),
            _ => return None,
        },
        _ => return None,
    }
    Some(method.receiver.clone())
}

/// The active model of a struct with `DeriveIntoActiveModel`.
fn derived_from(catalog: &Catalog<'_>, form: &Value) -> Option<Value> {
    let (module, item) = catalog.struct_with(form, &["DeriveIntoActiveModel"])?;
    let path = settings::path(&item.attrs, "active_model").unwrap_or_else(|| vec!["ActiveModel".to_owned()]);
    Some(catalog.value_of_name(Scope::of_module(module), &path))
}

/// Whether all fields that `value` may have set are among the function's assigned columns.
pub(super) fn has_known_fields(flow: &mut Flow<'_>, value: &Value, table: TableId) -> bool {
    let Value::Active(model) = value else { return false };
    if model.origin == Origin::New {
        hooks::run(flow, table, "new");
    }
    model.table == table && model.origin != Origin::Elsewhere
}
