//! The questions that the walk asks each ORM.

use super::Flow;
use super::call_site::{Call, Method};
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

    /// The table that a generic helper changes if it gets this value.
    fn written_table(&self, flow: &mut Flow<'_>, given: &Value, verb: Verb) -> Option<TableId>;
}
