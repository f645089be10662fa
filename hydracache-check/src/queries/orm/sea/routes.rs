//! Expressions that build a `RelationDef`.

use crate::queries::effects::ALL;
use crate::queries::orm::flow::{Call, Method};
use crate::queries::orm::value::{Relation, Value};
use crate::schema::Action;

pub(super) fn call(call: &Call<'_>) -> Option<Value> {
    match (&call.owner, call.name, call.arguments) {
        (
            Some(Value::Entity(from)),
            "belongs_to" | "has_many" | "has_one" | "has_many_via",
            [Value::Entity(to), ..],
        ) => Some(Value::Route(vec![Relation::between(*from, *to)])),
        _ => None,
    }
}

pub(super) fn method(method: &Method<'_>) -> Option<Value> {
    let Value::Route(route) = &method.receiver else { return None };
    let [relation] = route.as_slice() else { return None };
    let mut relation = relation.clone();
    match (method.name, method.arguments) {
        ("def" | "into" | "from_alias" | "fk_name" | "skip_fk", _) => {}
        ("rev", []) => relation = relation.reversed(),
        ("from", [columns]) => relation.from_columns = names(columns),
        ("to", [columns]) => relation.to_columns = names(columns),
        ("on_condition" | "condition_type", [_]) => relation.has_condition = true,
        ("on_delete", [_]) => relation.on_delete = action_in(method),
        ("on_update", [_]) => relation.on_update = action_in(method),
        _ => return None,
    }
    Some(Value::Route(vec![relation]))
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
