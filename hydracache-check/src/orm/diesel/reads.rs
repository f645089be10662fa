//! Diesel's `SELECT`.

use super::{derives, read_all, row_table};
use crate::model::effects::ALL;
use crate::orm::findings::{Clause, Join, JoinKeys, Outputs, Part};
use crate::orm::flow::{Call, Flow, Method};
use crate::orm::value::{Column, Equality, Operand, QueryId, Relation, TableId, Value};

/// These add only the tables and columns that their arguments mention.
const PLAIN_CLAUSES: &[&str] = &[
    "as_query",
    "assume_not_null",
    "clone",
    "distinct",
    "distinct_on",
    "except",
    "except_all",
    "for_key_share",
    "for_no_key_update",
    "for_share",
    "for_update",
    "group_by",
    "having",
    "intersect",
    "intersect_all",
    "into_boxed",
    "limit",
    "no_wait",
    "nullable",
    "offset",
    "only",
    "order",
    "order_by",
    "positional_order_by",
    "skip_locked",
    "then_order_by",
    "union",
    "union_all",
];

pub(super) fn call(flow: &mut Flow<'_>, call: &Call<'_>) -> Option<Value> {
    Some(match (&call.owner, call.name, call.arguments) {
        (None, "sql_query", [sql]) => flow.raw_statement(sql),
        (None, "sql", [sql]) if call.may_be_from("diesel") => flow.fragment(sql),
        (None, "count_star", []) => Value::Expression,
        (None, "exists", [Value::Query(id)]) => {
            flow.findings.queries[*id].select(Outputs::Listed);
            Value::Expression
        }
        (None, "select" | "copy_to", [_]) if call.may_be_from("diesel") => Value::Built(None),
        (Some(row), "table", []) => read_all(flow, row_table(flow.catalog, row)?),
        (Some(row), "belonging_to", [parent]) => children(flow, row, parent)?,
        (Some(row), "as_select" | "construct_selection", []) => selection(flow, row),
        (Some(Value::Own(row, _)), "as_returning", []) => Value::Selection(row.clone()),
        (Some(row), "query", []) => {
            let base = derives::base_query(flow, row)?;
            let selection = selection(flow, row);
            let id = flow.continued(&base)?;
            select(flow, id, &selection)
        }
        _ => return None,
    })
}

pub(super) fn method(flow: &mut Flow<'_>, method: &Method<'_>) -> Option<Value> {
    let receiver = &method.receiver;
    Some(match (receiver, method.name, method.arguments) {
        (_, "load" | "load_iter" | "load_stream" | "first" | "get_result" | "get_results", [_])
            if receiver.is_statement() || flow.may_run_statement(method) =>
        {
            let row = flow.fetch(receiver, method.name);
            method.output.clone().unwrap_or(row)
        }
        (Value::Expression, "sql", [sql]) => flow.fragment(sql),
        (_, "select", [selection]) => {
            let id = flow.continued(receiver)?;
            select(flow, id, selection)
        }
        (_, "inner_join" | "left_join" | "left_outer_join", [other]) => {
            let id = flow.continued(receiver)?;
            join(flow, id, other, if method.name == "inner_join" { Join::Inner } else { Join::Left });
            Value::Query(id)
        }
        (Value::Built(Some(table)), "or_filter", [_]) => {
            flow.findings.query(vec![Part::unselected(*table)], Value::Unknown);
            receiver.clone()
        }
        (Value::Query(id), ..) => return clause(flow, *id, method),
        _ => return None,
    })
}

fn clause(flow: &mut Flow<'_>, id: QueryId, method: &Method<'_>) -> Option<Value> {
    let is_own = flow.catalog.functions_named(method.name).is_some();
    let query = &mut flow.findings.queries[id];
    match (method.name, method.arguments) {
        ("find", [_]) => query.find_by_key(flow.catalog, flow.schema),
        ("filter", [condition]) => query.filter(condition, flow.catalog, flow.schema),
        ("or_filter", [_]) => query.widen(),
        ("single_value", []) => return Some(Value::Expression),
        ("count", []) => query.select(Outputs::Listed),
        ("on", [condition]) => query.join_condition = Some(condition.clone()),
        // These take a column from a table or an alias, and read no rows.
        ("field" | "fields", [_]) | ("primary_key", []) => {
            query.is_consumed = true;
            let is_known = method.arguments.iter().all(Value::has_known_columns);
            return Some(if is_known { Value::Expression } else { Value::Unknown });
        }
        (name, _) if PLAIN_CLAUSES.contains(&name) || is_own || query.parts.is_empty() => return None,
        // Another crate's extension may join any table.
        (name, _) => flow.findings.unknown_read(&format!("what `{name}` adds to the query")),
    }
    Some(Value::Query(id))
}

fn selection(flow: &mut Flow<'_>, row: &Value) -> Value {
    derives::select(flow, row).unwrap_or_else(|| {
        flow.findings.unknown_read("a `Selectable` that is not derived in the source");
        Value::Unknown
    })
}

fn select(flow: &mut Flow<'_>, id: QueryId, selection: &Value) -> Value {
    let query = &mut flow.findings.queries[id];
    query.select(if selection.has_known_columns() { Outputs::Listed } else { Outputs::All });
    query.row = row_of(selection);
    Value::Query(id)
}

fn row_of(selection: &Value) -> Value {
    match selection {
        Value::Selection(path) => Value::own(path),
        Value::Tuple(parts) => Value::Tuple(parts.iter().map(row_of).collect()),
        _ => Value::Unknown,
    }
}

fn children(flow: &mut Flow<'_>, row: &Value, parent: &Value) -> Option<Value> {
    let table = row_table(flow.catalog, row)?;
    let mut part = Part::whole(table);
    match derives::foreign_key(flow.catalog, row, parent) {
        Some(column) => _ = part.used.selectors.insert(column),
        None => flow.findings.mention(&Column { table, name: ALL.to_owned() }, Clause::Filter),
    }
    Some(Value::Query(flow.findings.query(vec![part], Value::Unknown)))
}

fn join(flow: &mut Flow<'_>, id: QueryId, other: &Value, join: Join) {
    let Some(other) = flow.continued(other) else { return flow.findings.unknown_read("a joined table") };
    let other = flow.findings.consume(other);
    let query = &mut flow.findings.queries[id];
    let selects_all = query.outputs == Outputs::All;
    let mut parts = other.parts.into_iter().map(|part| Part { selects_all, ..part });
    let Some(mut joined) = parts.next() else { return };
    let relation = match (&other.join_condition, query.main_table()) {
        (Some(condition), _) => compared_columns(condition, joined.table),
        (None, Some(main)) => Some(Relation::between(main, joined.table)),
        (None, None) => {
            joined.used.columns.insert(ALL.to_owned());
            None
        }
    };
    match relation {
        Some(step) => query.join(&step, JoinKeys::of(&step, flow.catalog, flow.schema), joined, join),
        None => query.parts.push(joined),
    }
    query.parts.extend(parts);
}

/// The relation that an `on` clause describes.
fn compared_columns(condition: &Value, joined: TableId) -> Option<Relation> {
    let Value::Equalities(equalities) = condition else { return None };
    equalities.iter().find_map(|Equality { column, operand }| {
        let Operand::Column(other) = operand else { return None };
        let relation = Relation {
            from_columns: vec![column.name.clone()],
            to_columns: vec![other.name.clone()],
            ..Relation::between(column.table, other.table)
        };
        match (column.table == joined, other.table == joined) {
            (false, true) => Some(relation),
            (true, false) => Some(relation.reversed()),
            _ => None,
        }
    })
}
