//! Stores the argument that each expression holds, for the bindings of the ORMs.

use syn::Expr;

use super::declared_types::{derives, element_of};
use crate::model::bindings::{Operand, Operands, Row, Type, Value};
use crate::rust::scope::Scope;

/// The derives with which an ORM takes values from a struct's fields.
const DERIVES: [&str; 5] = ["AsChangeset", "DeriveEntityModel", "DeriveModel", "Identifiable", "Insertable"];

impl Scope<'_> {
    pub(in crate::rust) fn add_operand(&self, expr: &Expr, operands: &mut Operands) {
        if self.index.has_orm
            && let Some(value) = self.value_of(expr)
        {
            operands.insert(expr, Operand { row: self.row_of(&value), value });
        }
    }

    /// The type and the fields of a struct, or of each struct in a list.
    fn row_of(&self, value: &Value) -> Option<Row> {
        let value = element_of(value.clone()).unwrap_or_else(|| value.clone());
        let (_, declared) = self.struct_of(&value.of_type)?;
        let Type::Struct(path, ..) = &value.of_type else { return None };
        DERIVES.iter().any(|name| derives(declared, name)).then(|| (path.clone(), self.fields_of(&value)))
    }
}
