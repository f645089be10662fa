//! The questions that the walk asks each ORM.

use super::Flow;
use super::call_site::{Call, Method};
use crate::orm::catalog::Catalog;
use crate::orm::value::{TableId, Value, Verb};
use crate::source::ItemPath;

/// An answer of `None` means that the syntax is not this ORM's.
pub(crate) trait Orm {
    /// `candidates` are the absolute paths that `written` may mean.
    fn path(&self, flow: &mut Flow<'_>, written: &[String], candidates: &[ItemPath]) -> Option<Value>;

    fn call(&self, flow: &mut Flow<'_>, call: &Call<'_>) -> Option<Value>;

    fn method(&self, flow: &mut Flow<'_>, method: &Method<'_>) -> Option<Value>;

    /// Whether the first argument is the receiver, as in `RunQueryDsl::execute(statement, connection)`.
    fn is_method_call(&self, call: &Call<'_>) -> bool;

    /// Whether the value's type stands for a table or its rows.
    fn has_table(&self, catalog: &Catalog<'_>, value: &Value) -> bool;

    /// The table that a generic helper changes if it gets this value.
    fn written_table(&self, flow: &mut Flow<'_>, given: &Value, verb: Verb) -> Option<TableId>;

    fn field(&self, _flow: &mut Flow<'_>, _owner: &Value, _name: &str) -> Option<Value> {
        None
    }

    /// `rest` is the value after `..`.
    fn struct_literal(
        &self,
        _flow: &mut Flow<'_>,
        _declared: &Value,
        _literal: &syn::ExprStruct,
        _rest: &Value,
    ) -> Option<Value> {
        None
    }

    fn macro_call(&self, _flow: &mut Flow<'_>, _call: &syn::Macro) -> Option<Value> {
        None
    }
}
