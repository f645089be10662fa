//! Joins, related rows and loaders.

use crate::model::effects::{ALL, all_columns};
use crate::orm::findings::{Join, JoinKeys, Outputs, Part};
use crate::orm::flow::{Flow, Method};
use crate::orm::value::{QueryId, Relation, TableId, Value};

pub(super) fn method(flow: &mut Flow<'_>, method: &Method<'_>) -> Option<Value> {
    match (method.name, method.arguments) {
        ("find_related" | "find_linked" | "find_linked_recursive", [target]) => {
            Some(find_related(flow, &method.receiver, target))
        }
        ("load_one" | "load_many", [target, _]) | ("load_many_to_many", [target, _, _])
            if method.receiver.entity().is_some() || flow.findings.table_of(target).is_some() =>
        {
            Some(load(flow, &method.receiver, target))
        }
        ("load_self" | "load_self_many" | "load_self_via" | "load_self_via_rev", [target, _, ..]) => {
            let tables = [method.receiver.entity(), flow.findings.table_of(target)];
            if tables.contains(&None) {
                flow.findings.unknown_read(UNKNOWN_RELATION);
            }
            flow.findings.query(tables.into_iter().flatten().map(Part::whole).collect(), Value::Unknown);
            Some(method.receiver.clone())
        }
        _ => join_method(flow, method),
    }
}

const UNKNOWN_RELATION: &str = "a relation or a joined table";
const FINDS_PAIRS: [&str; 5] = [
    "find_also_related",
    "find_also_linked",
    "find_with_related",
    "find_with_linked",
    "find_with_linked_recursive",
];

fn join_method(flow: &mut Flow<'_>, method: &Method<'_>) -> Option<Value> {
    let (target, join) = match (method.name, method.arguments) {
        ("inner_join" | "reverse_join" | "find_both_related", [target]) | ("has_related", [target, _]) => {
            (target, Join::Inner)
        }
        ("left_join" | "left_join_linked" | "and_also_related" | "with", [target])
        | ("find_also", [_, target]) => (target, Join::Left),
        (name, [target]) if FINDS_PAIRS.contains(&name) => (target, Join::Left),
        ("right_join", [target]) => (target, Join::Other),
        ("join" | "join_rev", [_, target]) | ("join_as" | "join_as_rev", [_, target, _]) => {
            (target, join_type(method))
        }
        ("select_also" | "select_with" | "select_two_required", [target]) => {
            return select_also(flow, &method.receiver, target);
        }
        _ => return None,
    };
    let is_relation = matches!(target, Value::Entity(_) | Value::Route(_));
    // A generic helper joins to a query whose type is unknown.
    let is_generic = is_relation && !method.receiver.is_statement();
    let id = flow.continued(if is_generic { &Value::Built(None) } else { &method.receiver })?;
    let query = &flow.findings.queries[id];
    let start = match (method.name, &query.row) {
        ("find_also", _) => method.arguments[0].entity(),
        ("and_also_related", Value::Tuple(rows)) => rows.last().and_then(Value::entity),
        _ => query.main_table(),
    };
    let route = match method.name {
        "reverse_join" => {
            start.and_then(|start| route(flow, target.entity(), &Value::Entity(start))).map(reversed)
        }
        "join_rev" | "join_as_rev" => route(flow, start, target).map(reversed),
        _ => route(flow, start, target),
    };
    let end = follow(flow, id, route, target, join);
    let is_selected = method.name.starts_with("find_") || method.name == "and_also_related";
    if method.name == "with" {
        flow.findings.queries[id].select(Outputs::All);
    } else if is_selected {
        select_also(flow, &Value::Query(id), &end.map_or_default(Value::Entity));
    }
    Some(Value::Query(id))
}

fn join_type(method: &Method<'_>) -> Join {
    let is_constant = matches!(method.syntax.first(), Some(syn::Expr::Path(_)));
    if is_constant && method.has_word(|word| word == "InnerJoin" || word == "Join") {
        Join::Inner
    } else if is_constant && method.has_word(|word| word == "LeftJoin") {
        Join::Left
    } else {
        Join::Other
    }
}

/// The steps from `start` to an entity, or along a relation or a link.
fn route(flow: &Flow<'_>, start: Option<TableId>, target: &Value) -> Option<Vec<Relation>> {
    match target {
        Value::Route(route) => Some(route.clone()),
        Value::Own(link, _) => flow.catalog.links.get(link).cloned(),
        // A loader's `with((a, b))` loads `b` for each `a`.
        Value::Tuple(targets) => {
            let mut steps: Vec<Relation> = Vec::new();
            for target in targets {
                steps.extend(route(flow, steps.last().map(|step| step.to).or(start), target)?);
            }
            Some(steps)
        }
        _ => flow.catalog.tables[start?].related.get(&flow.findings.table_of(target)?).cloned(),
    }
}

fn reversed(route: Vec<Relation>) -> Vec<Relation> {
    route.iter().rev().map(Relation::reversed).collect()
}

/// Joins each table on the route, and returns the last one.
fn follow(
    flow: &mut Flow<'_>,
    id: QueryId,
    route: Option<Vec<Relation>>,
    target: &Value,
    join: Join,
) -> Option<TableId> {
    let Some(route) = route else {
        flow.findings.unknown_read(UNKNOWN_RELATION);
        let table = flow.findings.table_of(target)?;
        let mut part = Part::whole(table);
        part.used.columns = all_columns();
        flow.findings.queries[id].parts.push(part);
        return Some(table);
    };
    for step in &route {
        let keys = JoinKeys::of(step, flow.catalog, flow.schema);
        let mut has_known_columns = true;
        for condition in &keys.conditions {
            has_known_columns &= flow.join_condition(condition);
        }
        let query = &mut flow.findings.queries[id];
        query.join(step, keys, Part::unselected(step.to), join);
        if !has_known_columns {
            for part in query.parts.iter_mut().filter(|part| [step.from, step.to].contains(&part.table)) {
                part.used.columns.insert(ALL.to_owned());
            }
        }
    }
    route.last().map(|step| step.to)
}

fn select_also(flow: &mut Flow<'_>, receiver: &Value, target: &Value) -> Option<Value> {
    let id = flow.continued(receiver)?;
    let query = &mut flow.findings.queries[id];
    match target.entity() {
        Some(table) => match query.parts.iter_mut().rfind(|part| part.table == table) {
            Some(part) => part.selects_all = true,
            None => query.parts.push(Part::whole(table)),
        },
        None => query.select(Outputs::All),
    }
    let mut rows = match std::mem::take(&mut query.row) {
        Value::Tuple(rows) => rows,
        first => vec![first],
    };
    rows.push(target.entity().map_or_default(Value::model));
    query.row = Value::Tuple(rows);
    Some(Value::Query(id))
}

/// SeaORM joins the row's own table, and filters by its primary key.
fn find_related(flow: &mut Flow<'_>, row: &Value, target: &Value) -> Value {
    let route = route(flow, row.entity(), target);
    let first = route.as_ref().and_then(|route| route.first()).cloned();
    let id = flow.findings.query(first.iter().map(|step| Part::given(step.from)).collect(), Value::Unknown);
    flow.findings.queries[id].find_by_key(flow.catalog, flow.schema);
    let end = follow(flow, id, route, target, Join::Inner);
    let query = &mut flow.findings.queries[id];
    if let Some(first) = first {
        let keys = JoinKeys::of(&first, flow.catalog, flow.schema);
        if keys.starts_at_parent && keys.to_columns.len() == 1 && !keys.to_columns.contains(ALL) {
            query.parts[1].used.selectors = keys.to_columns;
        }
    }
    query.parts.reverse();
    if let Some(table) = end {
        query.parts[0].selects_all = true;
        query.row = Value::model(table);
    }
    Value::Query(id)
}

/// A loader takes the keys from the rows, so it does not read their table again.
fn load(flow: &mut Flow<'_>, rows: &Value, target: &Value) -> Value {
    let related = find_related(flow, rows, target);
    if let Value::Query(id) = related
        && flow.findings.queries[id].parts.len() > 1
    {
        flow.findings.queries[id].parts.pop();
    }
    flow.fetch(&related, "load")
}
