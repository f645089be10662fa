//! Writes through an entity or a model.

use super::active_models::has_known_fields;
use super::hooks;
use crate::orm::flow::{Call, Connection, Flow, Method, Usage};
use crate::orm::value::{ActiveModel, Origin, TableId, Value, Verb, WriteId};

pub(crate) fn is_model_write(name: &str) -> bool {
    matches!(name, "insert" | "update" | "update_without_returning" | "save" | "delete" | "cascade_delete")
}

pub(super) fn call(flow: &mut Flow<'_>, call: &Call<'_>) -> Option<Value> {
    let (table, name) = match (call.owner.as_ref()?, call.name, call.arguments) {
        (Value::Entity(table), name, _) => (Some(*table), name.to_owned()),
        (Value::Unknown, name, _) if flow.catalog.functions_named(name).is_none() => (None, name.to_owned()),
        // `Update::many(entity)` is `Entity::update_many()`.
        (Value::Foreign(builder), "one", [target]) => (target.entity(), builder.to_lowercase()),
        (Value::Foreign(builder), "many", [target]) => (target.entity(), builder.to_lowercase() + "_many"),
        _ => return None,
    };
    let id = match (name.as_str(), call.arguments) {
        ("insert" | "insert_many", [_]) => flow.findings.write(table, Verb::Insert),
        ("update", [model]) => update(flow, table, model),
        ("update_many", _) => flow.findings.write(table, Verb::Update),
        ("delete", [_]) | ("delete_many", _) => flow.findings.write(table, Verb::Delete),
        (name, [_]) if name.starts_with("delete_by_") => flow.findings.write(table, Verb::Delete),
        _ => return None,
    };
    Some(Value::Write(id))
}

pub(super) fn method(flow: &mut Flow<'_>, method: &Method<'_>) -> Option<Value> {
    let receiver = &method.receiver;
    let is_exec = method.name == "exec" || method.name.starts_with("exec_with");
    match (receiver, method.name, method.arguments) {
        (_, name, [_]) if is_model_write(name) => return model_write(flow, method),
        (Value::Write(id), "col_expr", [column, _]) => flow.findings.set(*id, column.column_names()),
        (Value::Write(id), "set", [model]) => {
            let table = flow.findings.writes[*id].table?;
            let columns =
                if has_known_fields(flow, model, table) { flow.findings.assigned.get(&table) } else { None };
            flow.findings.set(*id, columns.map(|names| names.iter().cloned().collect()));
        }
        (Value::Write(_), "filter" | "validate", _) => {}
        (_, name, [_]) if is_exec && receiver.is_statement() => return Some(flow.fetch(receiver, name)),
        (_, name, [_]) if is_exec && may_run(flow, method) => {
            flow.execute(receiver, name);
            return Some(Value::Unknown);
        }
        (_, name, [_, _, ..]) if name.starts_with("establish_links") || name.starts_with("delete_links") => {
            flow.findings.unknown_write(&format!("`{name}` changes a junction table"));
        }
        _ => return None,
    }
    Some(receiver.clone())
}

/// SeaORM's methods have common names, so an unknown receiver also needs a connection or an `await`.
pub(super) fn may_run(flow: &Flow<'_>, method: &Method<'_>) -> bool {
    (method.usage == Usage::Awaited || method.connection() == Connection::Likely)
        && flow.may_run_statement(method)
}

fn model_write(flow: &mut Flow<'_>, method: &Method<'_>) -> Option<Value> {
    let deletes = method.name.ends_with("delete");
    let model = match method.receiver {
        // A list counts as its content, and it has an `insert` too.
        _ if method.usage == Usage::Discarded || method.arguments[0].entity().is_some() => return None,
        Value::Active(model) => model,
        Value::Model { table, is_nested } if deletes => ActiveModel { table, origin: Origin::Row, is_nested },
        _ if may_run(flow, method) => {
            match method.name {
                "insert" => _ = flow.findings.write(None, Verb::Insert),
                "delete" => _ = flow.findings.write(None, Verb::Delete),
                "cascade_delete" => flow.findings.unknown_write("its table is unknown"),
                "save" => {
                    flow.findings.write(None, Verb::Insert);
                    flow.findings.write(None, Verb::Update);
                }
                _ => _ = flow.findings.write(None, Verb::Update),
            }
            return Some(Value::Unknown);
        }
        _ => return None,
    };
    if writes_related_rows(flow, model, method.name) {
        flow.findings.unknown_write(&format!("`{}` may also write related rows", method.name));
    }
    let table = model.table;
    if method.name == "insert" || (method.name == "save" && may_be_new(flow, model)) {
        flow.findings.write(Some(table), Verb::Insert);
    }
    if deletes {
        flow.findings.write(Some(table), Verb::Delete);
    } else if method.name != "insert" {
        update(flow, Some(table), &method.receiver);
    }
    hooks::run(flow, table, if deletes { "delete" } else { "save" });
    Some(match method.name {
        "save" => Value::Active(ActiveModel { origin: Origin::Row, ..model }),
        "insert" | "update" => Value::Model { table, is_nested: model.is_nested },
        _ => Value::Unknown,
    })
}

fn update(flow: &mut Flow<'_>, table: Option<TableId>, model: &Value) -> WriteId {
    let id = flow.findings.write(table, Verb::UpdateModel);
    if !table.is_some_and(|table| has_known_fields(flow, model, table)) {
        flow.findings.set(id, None);
    }
    id
}

/// `save` inserts if the primary key is not set. A program unsets it to copy a row.
fn may_be_new(flow: &Flow<'_>, model: ActiveModel) -> bool {
    let mut assigned = flow.findings.assigned.get(&model.table).into_iter().flatten();
    model.origin != Origin::Row
        || assigned.any(|column| flow.catalog.tables[model.table].key.contains(column))
}

fn writes_related_rows(flow: &Flow<'_>, model: ActiveModel, method: &str) -> bool {
    match method {
        // SeaORM deletes the related rows itself, whatever their foreign keys say.
        "cascade_delete" => true,
        _ if !model.is_nested || flow.catalog.tables[model.table].nested_fields.is_empty() => false,
        "delete" => true,
        _ => model.origin == Origin::Elsewhere || flow.findings.nested.contains(&model.table),
    }
}
