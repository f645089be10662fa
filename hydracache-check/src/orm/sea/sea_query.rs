//! Statements and expressions of sea-query, and raw SQL.

use super::reads::unqualified;
use crate::model::effects::ALL;
use crate::orm::catalog::is_connection_type;
use crate::orm::findings::Part;
use crate::orm::flow::{Call, Flow, Method};
use crate::orm::value::{TableId, Value, Verb};

pub(super) fn call(flow: &mut Flow<'_>, call: &Call<'_>) -> Option<Value> {
    let Some(Value::Foreign(owner)) = &call.owner else { return None };
    Some(match (owner.as_str(), call.name, call.arguments) {
        ("Query", "select", []) | ("SelectStatement", "new", []) => {
            Value::Query(flow.findings.query(Vec::new(), Value::Unknown))
        }
        ("Query", "insert", []) | ("InsertStatement", "new", []) => {
            Value::Write(flow.findings.write(None, Verb::Insert))
        }
        ("Query", "update", []) | ("UpdateStatement", "new", []) => {
            Value::Write(flow.findings.write(None, Verb::Update))
        }
        ("Query", "delete", []) | ("DeleteStatement", "new", []) | ("Table", "truncate", []) => {
            Value::Write(flow.findings.write(None, Verb::Delete))
        }
        // These change the schema, and no rows.
        ("Table" | "Index" | "ForeignKey" | "Type", "create" | "alter" | "drop", [])
        | ("Schema", "new", [_]) => Value::Built(None),
        ("Statement", "from_string" | "from_sql_and_values", [_, sql, ..]) => flow.raw_statement(sql),
        ("OnConflict", ..) => Value::OnConflict,
        ("Condition" | "Cond", "all", []) => Value::Equalities(Vec::new()),
        ("Alias", "new", [name]) => name.clone(),
        ("Expr", name, [sql, ..]) if name.starts_with("cust") => flow.fragment(sql),
        ("Expr", "col" | "column", [column]) => column_reference(flow, column),
        ("Expr" | "Func" | "Condition" | "Cond", ..) => Value::Expression,
        _ => return None,
    })
}

fn column_reference(flow: &mut Flow<'_>, reference: &Value) -> Value {
    match unqualified(reference) {
        columns @ Value::Columns(_) => columns.clone(),
        name @ Value::Text(_) => flow.fragment(name),
        _ => {
            flow.findings.has_unknown_columns = true;
            Value::Expression
        }
    }
}

pub(super) fn method(flow: &mut Flow<'_>, method: &Method<'_>) -> Option<Value> {
    let receiver = &method.receiver;
    match (receiver, method.name, method.arguments) {
        (Value::Entity(_), "table_ref" | "into_table_ref" | "into_iden", [])
        | (
            Value::Write(_),
            "and_where" | "cond_where" | "returning" | "returning_all" | "returning_col",
            _,
        ) => {}
        // The argument is a column, even if it is a string.
        (Value::Columns(_) | Value::Expression, "equals" | "not_equals", [other]) => {
            column_reference(flow, other);
            return None;
        }
        (Value::Write(id), "table" | "into_table" | "from_table", [table]) => {
            flow.findings.writes[*id].table = table_of(flow, table);
        }
        (Value::Write(id), "value" | "values", [assignment, ..]) => {
            flow.findings.set(*id, assigned_columns(assignment));
        }
        (Value::Write(id), "replace", []) => {
            flow.findings.write(flow.findings.writes[*id].table, Verb::Delete);
        }
        // The result is a string for a driver, so nothing can add columns later.
        (Value::Write(_), "build" | "to_string", [_]) => flow.execute(receiver, method.name),
        (_, "build", [statement]) if statement.is_statement() => return Some(statement.clone()),
        (_, "on_conflict", [action]) if !action.has_known_columns() => {
            let verb = if *action == Value::OnConflict { Verb::UpdateOnConflict } else { Verb::Update };
            flow.findings.write(flow.findings.table_of(receiver), verb);
        }
        (Value::OnConflict, "update_column" | "update_columns" | "value" | "values", [assignment, ..]) => {
            let columns = assigned_columns(assignment).unwrap_or_else(|| vec![ALL.to_owned()]);
            flow.findings.upserted.extend(columns);
        }
        (Value::OnConflict, name, _) if name.starts_with("do_nothing") || name.contains("_where") => {}
        (_, "from" | "from_as" | "cross_join", [table, ..])
        | (_, "inner_join" | "left_join" | "right_join" | "full_outer_join", [table, _])
        | (_, "join", [_, table, _])
        | (_, "join_as", [_, table, _, _]) => return add_table(flow, receiver, table),
        (_, _, [statement]) => return run(flow, method, statement),
        _ => return None,
    }
    Some(receiver.clone())
}

/// The methods of a connection.
fn run(flow: &mut Flow<'_>, method: &Method<'_>, statement: &Value) -> Option<Value> {
    let is_connection = matches!(&method.receiver, Value::Foreign(name) if is_connection_type(name));
    let is_certain = is_connection || statement.is_statement() || *statement == Value::UnknownSql;
    let statement = if statement.is_statement() { statement.clone() } else { flow.raw_statement(statement) };
    match method.name {
        "execute_unprepared" | "execute_raw" => flow.execute(&statement, method.name),
        "execute" if is_certain => flow.execute(&statement, method.name),
        "query_one_raw" | "query_all_raw" | "stream_raw" => _ = flow.fetch(&statement, method.name),
        "query_one" | "query_all" | "stream" if is_certain => _ = flow.fetch(&statement, method.name),
        _ => return None,
    }
    Some(Value::Unknown)
}

fn add_table(flow: &mut Flow<'_>, query: &Value, table: &Value) -> Option<Value> {
    let id = flow.continued(query)?;
    match table_of(flow, table) {
        Some(table) => flow.findings.queries[id].parts.push(Part::unselected(table)),
        None => flow.findings.unknown_read("its table is unknown"),
    }
    Some(Value::Query(id))
}

fn table_of(flow: &Flow<'_>, reference: &Value) -> Option<TableId> {
    match unqualified(reference) {
        Value::Text(name) => {
            flow.catalog.tables.iter().position(|table| table.name.eq_ignore_ascii_case(name))
        }
        other => other.entity(),
    }
}

/// The columns in a list of columns, or of `(column, value)` pairs.
fn assigned_columns(assignment: &Value) -> Option<Vec<String>> {
    match assignment {
        Value::Tuple(pair) => pair.first()?.column_names(),
        columns => columns.column_names(),
    }
}
