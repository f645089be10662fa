//! Methods of `Option`, `Result`, lists, iterators and pools, which pass their content on.
//!
//! A method that is not listed here gives an unknown value, because it may return another table's row.

use super::patterns::with_type;
use super::{Flow, Method};
use crate::orm::value::Value;
use crate::source::Adapter;

/// Apart from each [`Adapter`].
const KEEPING: &[&str] = &[
    "as_deref",
    "as_mut",
    "as_ref",
    "as_slice",
    "as_str",
    "borrow",
    "boxed",
    "chunks",
    "collect",
    "drain",
    "filter",
    "find",
    "first",
    "flatten",
    "get",
    "get_mut",
    "get_ref",
    "inspect",
    "into_inner",
    "iter_mut",
    "last",
    "next",
    "ok",
    "pop",
    "remove",
    "scope_boxed",
    "skip",
    "take",
    "to_vec",
    "transpose",
    "try_collect",
    "try_next",
    "unwrap_or_default",
];

/// Whether the method's closure takes the receiver's content.
pub(super) fn passes_content(name: &str) -> bool {
    is_mapping(name)
        || matches!(name, "for_each" | "try_for_each" | "inspect" | "filter" | "find" | "apply_if")
}

fn is_mapping(name: &str) -> bool {
    matches!(name, "map" | "and_then" | "filter_map" | "flat_map" | "find_map")
}

impl Flow<'_> {
    pub(super) fn adapter(&mut self, method: &Method<'_>) -> Option<Value> {
        let receiver = method.receiver.clone();
        Some(match (method.name, method.arguments) {
            (name, [Value::Closure(result)])
                if is_mapping(name) || matches!(name, "then" | "transaction" | "run" | "interact") =>
            {
                (**result).clone()
            }
            ("unwrap_or_else" | "or_else" | "apply_if", [.., Value::Closure(other)]) => {
                self.either(receiver, (**other).clone())
            }
            ("unwrap_or" | "chain", [other]) => self.either(receiver, other.clone()),
            ("then_some", [content]) => content.clone(),
            ("enumerate", []) => Value::Tuple(vec![Value::Unknown, receiver]),
            ("zip", [other]) => Value::Tuple(vec![receiver, other.clone()]),
            ("len" | "is_empty" | "is_some" | "is_none", []) => Value::Unknown,
            // What a map or another crate's container holds is unknown.
            ("get" | "get_mut" | "remove" | "iter" | "into_iter" | "into_inner", _)
                if matches!(receiver, Value::Foreign(_)) =>
            {
                Value::Unknown
            }
            (name, _) if Adapter::named(name).is_some() || KEEPING.contains(&name) => {
                with_type(receiver, method.output.clone().unwrap_or_default())
            }
            _ => return None,
        })
    }
}
