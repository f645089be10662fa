//! The call whose rows a function returns, as they are or mapped one to one.

use proc_macro2::LineColumn;

use super::bindings::{ELEMENT, Type, Value};

#[derive(Clone, Debug)]
pub(crate) struct Outcome {
    /// Where the name of the called method or function begins.
    pub(crate) at: LineColumn,
    /// The type of the call's rows. `Type::Other` if the function maps them, and does not say from what.
    pub(crate) row_type: Type,
    /// `result`, or `result.*` for a list, if the function returns each row whole.
    pub(crate) row: Option<Value>,
    /// Where the function's result has each field of a row, by that field's name or position.
    pub(crate) fields: Vec<(String, Value)>,
    /// Where the result has each field of the first struct, if a row is a tuple.
    pub(crate) fields_of_first: Vec<(String, Value)>,
    /// Whether the result is a `Vec` with one element for each row.
    pub(crate) is_list: bool,
    /// Whether a write's attribute can use the result: it is one row, and the function returns it whenever
    /// the call has committed.
    pub(crate) is_final: bool,
}

impl Outcome {
    pub(crate) fn field(&self, name: &str) -> Option<&Value> {
        self.fields.iter().find(|(own, _)| own == name).map(|(_, value)| value)
    }

    /// What this function returns for a part of its callee's result.
    pub(crate) fn pass_on(&self, inner: &Value) -> Option<Value> {
        let path = match &inner.path[1..] {
            [element, path @ ..] if element == ELEMENT && self.is_list => path,
            path if !self.is_list && !inner.is_in_list() => path,
            _ => return None,
        };
        match (&self.row, path) {
            (Some(row), _) => Some(row.clone().with_fields(path, inner)),
            (None, [field, rest @ ..]) => Some(self.field(field)?.clone().with_fields(rest, inner)),
            (None, []) => None,
        }
    }
}
