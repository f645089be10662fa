//! Expressions that build a `RelationDef`.

use syn::Stmt;

use super::is_declaration;
use crate::model::effects::ALL;
use crate::orm::flow::{Call, Flow, Method};
use crate::orm::value::{JoinCondition, Relation, Value};
use crate::schema::Action;

pub(super) fn call(call: &Call<'_>) -> Option<Value> {
    let (Some(Value::Entity(from)), [Value::Entity(to), ..]) = (&call.owner, call.arguments) else {
        return None;
    };
    let is_relation = matches!(call.name, "belongs_to" | "has_many" | "has_one" | "has_many_via");
    is_relation.then(|| Value::Route(vec![Relation::between(*from, *to)]))
}

pub(super) fn method(flow: &Flow<'_>, method: &Method<'_>) -> Option<Value> {
    let Value::Route(route) = &method.receiver else { return None };
    let [relation] = route.as_slice() else { return None };
    let mut relation = relation.clone();
    match (method.name, method.arguments) {
        ("def" | "into" | "from_alias" | "fk_name" | "skip_fk", _) => {}
        ("rev", []) => relation = relation.reversed(),
        ("from", [columns]) => relation.from_columns = names(columns),
        ("to", [columns]) => relation.to_columns = names(columns),
        ("on_condition" | "condition_type", [_]) => relation.conditions.push(condition(flow, method)),
        ("on_delete", [_]) => relation.on_delete = action_in(method),
        ("on_update", [_]) => relation.on_update = action_in(method),
        _ => return None,
    }
    Some(Value::Route(vec![relation]))
}

fn condition(flow: &Flow<'_>, method: &Method<'_>) -> JoinCondition {
    let mut code = Vec::new();
    // A closure may capture a subquery. Any other function is read itself, with its variables.
    if is_declaration(flow.function) {
        let variables =
            flow.function.body.stmts.iter().filter(|statement| matches!(statement, Stmt::Local(_)));
        code.extend(variables.cloned());
    }
    code.push(Stmt::Expr(method.syntax[0].clone(), None));
    JoinCondition { module: flow.scope.module, code }
}

fn names(columns: &Value) -> Vec<String> {
    columns.column_names().unwrap_or_else(|| vec![ALL.to_owned()])
}

/// The meaning of a `ForeignKeyAction` variant.
pub(super) fn action(variant: &str) -> Action {
    match variant {
        "Cascade" => Action::Cascade,
        "SetNull" | "SetDefault" => Action::Reset,
        _ => Action::Nothing,
    }
}

fn action_in(method: &Method<'_>) -> Action {
    let mut effective = [Action::Cascade, Action::Reset].into_iter();
    effective.find(|wanted| method.has_word(|word| action(word) == *wanted)).unwrap_or_default()
}
