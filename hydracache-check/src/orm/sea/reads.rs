//! Where a `SELECT` starts, what it selects, and where it runs.

use super::sql_name;
use super::writes::may_run;
use crate::model::effects::ALL;
use crate::orm::catalog::{Scope, settings};
use crate::orm::findings::{Clause, Outputs, Part};
use crate::orm::flow::{Call, Flow, Method};
use crate::orm::value::{Column, QueryId, TableId, Value};
use crate::source::name_of;

pub(super) fn call(flow: &mut Flow<'_>, call: &Call<'_>) -> Option<Value> {
    Some(match (call.owner.as_ref()?, call.name, call.arguments) {
        (_, "find_by_statement", [statement]) => flow.raw_statement(statement),
        (&Value::Entity(table), "find", []) => Value::Query(find(flow, table, Value::model(table))),
        (&Value::Entity(table), "load", []) => {
            Value::Query(find(flow, table, Value::Model { table, is_nested: true }))
        }
        (&Value::Entity(table), name, [_]) if name.starts_with("find_by_") => {
            let id = find(flow, table, Value::model(table));
            filter_by(flow, id, name.strip_prefix("find_by_")?)
        }
        // `Column::iter()` and `Column::from_str(..)` can give any column.
        (any @ Value::Columns(_), ..) => any.clone(),
        (Value::Unknown, "find", []) | (Value::Unknown, "find_by_id", [_])
            if flow.catalog.functions_named(call.name).is_none() =>
        {
            flow.findings.unknown_read("its table is unknown");
            Value::Built(None)
        }
        _ => return None,
    })
}

fn find(flow: &mut Flow<'_>, table: TableId, row: Value) -> QueryId {
    flow.findings.query(vec![Part::whole(table)], row)
}

/// `key` is `id` for the primary key, or the name of a unique key.
fn filter_by(flow: &mut Flow<'_>, id: QueryId, key: &str) -> Value {
    let query = &mut flow.findings.queries[id];
    if key == "id" {
        query.find_by_key(flow.catalog, flow.schema);
    } else if let Some(main) = query.parts.first_mut() {
        let column = Column { table: main.table, name: sql_name(flow.catalog, main.table, key).to_owned() };
        if column.name != ALL {
            main.used.selectors.insert(column.name.clone());
        }
        flow.findings.mention(&column, Clause::Filter);
    }
    Value::Query(id)
}

pub(super) fn method(flow: &mut Flow<'_>, method: &Method<'_>) -> Option<Value> {
    let receiver = &method.receiver;
    let is_statement = receiver.is_statement() || *receiver == Value::UnknownSql;
    let fetches = match (method.name, method.arguments) {
        ("one" | "all" | "require_one" | "stream" | "count" | "exists", [_]) => {
            is_statement || may_run(flow, method)
        }
        ("fetch" | "fetch_page" | "fetch_and_next" | "into_stream", _) => is_statement,
        ("paginate", [_, _]) => {
            matches!(receiver, Value::Unknown | Value::UnknownSql)
                && flow.catalog.functions_named("paginate").is_none()
        }
        _ => false,
    };
    Some(match (receiver, method.name, method.arguments) {
        (Value::Query(id), "count" | "exists", [_]) => {
            flow.findings.queries[*id].select(Outputs::Listed);
            Value::Unknown
        }
        _ if fetches => flow.fetch(receiver, method.name),
        (_, "from_raw_sql", [statement]) => {
            let id = flow.continued(receiver)?;
            // The entity gives only the type of the rows.
            flow.findings.queries[id].parts.clear();
            flow.fetch(&flow.raw_statement(statement), method.name);
            Value::Query(id)
        }
        (_, "into_partial_model" | "stream_partial_model", _) => {
            let id = flow.continued(receiver)?;
            let row = method.output.clone().unwrap_or_default();
            // The turbofish of a pair has a second type, which `output` lacks.
            let is_known = select_partial(flow, &row).is_some()
                && !matches!(flow.findings.queries[id].row, Value::Tuple(_));
            flow.findings.queries[id].select(if is_known { Outputs::Listed } else { Outputs::All });
            flow.findings.queries[id].row = row;
            Value::Query(id)
        }
        (
            _,
            "column"
            | "columns"
            | "column_as"
            | "select_column"
            | "select_column_as"
            | "expr"
            | "exprs"
            | "expr_as"
            | "order_by"
            | "order_by_with_nulls"
            | "group_by"
            | "group_by_col"
            | "group_by_columns"
            | "distinct_on",
            [selected, ..],
        ) if is_statement => {
            flow.findings.has_unknown_columns |= !unqualified(selected).has_known_columns();
            receiver.clone()
        }
        (Value::Query(id), ..) => return clause(flow, *id, method),
        _ => return None,
    })
}

fn clause(flow: &mut Flow<'_>, id: QueryId, method: &Method<'_>) -> Option<Value> {
    let query = &mut flow.findings.queries[id];
    match (method.name, method.arguments) {
        ("filter" | "and_where", [condition]) => query.filter(condition, flow.catalog, flow.schema),
        ("select_only", []) => query.select(Outputs::Listed),
        ("select_except", [_]) => query.select(Outputs::All),
        ("into_model" | "into_tuple" | "into_json" | "into_values", []) => {
            query.row = method.output.clone().unwrap_or_default();
        }
        (name, [_]) => return Some(filter_by(flow, id, name.strip_prefix("filter_by_")?)),
        _ => return None,
    }
    Some(Value::Query(id))
}

/// The column in `(Entity, Column::Name)`.
pub(super) fn unqualified(column: &Value) -> &Value {
    match column {
        Value::Tuple(parts) => parts.last().unwrap_or(column),
        _ => column,
    }
}

/// Records what a `DerivePartialModel` selects. Returns `None` if it may select more.
fn select_partial(flow: &mut Flow<'_>, row: &Value) -> Option<()> {
    let Value::Own(path, _) = row else { return None };
    let catalog = flow.catalog;
    let (module, item) = catalog.struct_at(path)?;
    flow.in_scope(Scope::of_struct(module, item), |flow| {
        let table = settings::path(&item.attrs, "entity")
            .and_then(|path| catalog.value_of_name(flow.scope, &path).entity());
        let mut is_known = true;
        for field in item.fields.iter().filter(|field| !settings::has(&field.attrs, "skip")) {
            if let Some(expression) = settings::code(&field.attrs, "from_expr") {
                is_known &= flow.value(&expression).has_known_columns();
            } else if settings::has(&field.attrs, "nested") {
                is_known &= select_partial(flow, &catalog.value_of_type(flow.scope, &field.ty)).is_some();
            } else {
                let table = table?;
                let name =
                    settings::text(&field.attrs, "from_col").or_else(|| field.ident.as_ref().map(name_of))?;
                let name = sql_name(catalog, table, &name).to_owned();
                flow.findings.mention(&Column { table, name }, Clause::Selection);
            }
        }
        is_known.then_some(())
    })
}
