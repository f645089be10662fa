//! Diesel's `INSERT`, `UPDATE` and `DELETE`.

use super::{derives, row_table};
use crate::orm::flow::{Call, Flow, Method};
use crate::orm::value::{TableId, Value, Verb, WriteId};

pub(super) fn call(flow: &mut Flow<'_>, call: &Call<'_>) -> Option<Value> {
    let (None, [target]) = (&call.owner, call.arguments) else { return None };
    // Routers have a `delete` too.
    if !call.may_be_from("diesel") && !target.is_statement() {
        return None;
    }
    let verb = match call.name {
        "insert_into" | "insert_or_ignore_into" | "copy_from" => Verb::Insert,
        "update" => Verb::Update,
        "delete" => Verb::Delete,
        "replace_into" => {
            // `REPLACE` deletes the conflicting row, with its cascades.
            write(flow, target, Verb::Delete);
            Verb::Insert
        }
        _ => return None,
    };
    Some(Value::Write(write(flow, target, verb)))
}

pub(super) fn method(flow: &mut Flow<'_>, method: &Method<'_>) -> Option<Value> {
    let receiver = &method.receiver;
    let is_statement = receiver.is_statement() || *receiver == Value::UnknownSql;
    Some(match (receiver, method.name, method.arguments) {
        (_, "insert_into", [target]) => Value::Write(write(flow, target, Verb::Insert)),
        (_, "do_update", []) => Value::Write(write(flow, receiver, Verb::Update)),
        (Value::Write(id), "set", [changes]) => {
            let columns = changed_columns(flow, changes);
            flow.findings.set(*id, columns);
            receiver.clone()
        }
        (Value::Write(id), "returning", [Value::Selection(row)]) => {
            flow.findings.writes[*id].row = Some(Value::own(row));
            receiver.clone()
        }
        (Value::Write(_), "filter" | "or_filter" | "returning" | "into_boxed", _) => receiver.clone(),
        (row, "save_changes", [_]) | (_, "update_and_fetch", [row]) => {
            let id = write(flow, row, Verb::Update);
            let columns = changed_columns(flow, row);
            flow.findings.set(id, columns);
            flow.execute(&Value::Write(id), method.name);
            method.output.clone().unwrap_or_default()
        }
        (_, "batch_execute", [sql]) => {
            flow.execute(&flow.raw_statement(sql), method.name);
            Value::Unknown
        }
        (_, "execute", [_]) if is_statement || flow.may_run_statement(method) => {
            flow.execute(receiver, method.name);
            Value::Unknown
        }
        _ => return None,
    })
}

fn write(flow: &mut Flow<'_>, target: &Value, verb: Verb) -> WriteId {
    let table = table_of_target(flow, target);
    flow.findings.write(table, verb)
}

pub(super) fn table_of_target(flow: &mut Flow<'_>, target: &Value) -> Option<TableId> {
    // The target's filter chooses rows to change, and reads none for the caller.
    if let Value::Query(id) = target {
        flow.findings.consume(*id);
    }
    flow.findings.table_of(target).or_else(|| row_table(flow.catalog, target))
}

fn changed_columns(flow: &mut Flow<'_>, changes: &Value) -> Option<Vec<String>> {
    match changes {
        Value::Equalities(all) => Some(all.iter().map(|assignment| assignment.column.name.clone()).collect()),
        Value::Tuple(parts) => {
            Some(parts.iter().map(|part| changed_columns(flow, part)).collect::<Option<Vec<_>>>()?.concat())
        }
        row => derives::changed_columns(flow, row),
    }
}
