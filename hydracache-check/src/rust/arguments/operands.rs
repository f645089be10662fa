//! Stores the argument that each expression holds, for the bindings of the ORMs.

use syn::Expr;

use super::declared_types::derives;
use crate::model::bindings::{ELEMENT, Operand, Operands, Row, Type, Value};
use crate::rust::scope::Scope;

/// The derives with which an ORM takes values from a struct's fields.
const DERIVES: [&str; 5] = ["AsChangeset", "DeriveEntityModel", "DeriveModel", "Identifiable", "Insertable"];

impl Scope<'_> {
    pub(in crate::rust) fn add_operand(&self, expr: &Expr, operands: &mut Operands) {
        if self.index.has_orm
            && let Some(value) = self.value_of(expr)
        {
            let row = self.row_of(value.clone());
            operands.insert(expr, Operand { value, row });
        }
    }

    /// The type and the fields of a struct, or of each struct in a list.
    fn row_of(&self, mut value: Value) -> Option<Row> {
        if let Type::List(element) = value.of_type {
            value.of_type = *element;
            value.path.push(ELEMENT.to_owned());
        }
        let (_, declared) = self.struct_of(&value.of_type)?;
        let Type::Struct(path, ..) = &value.of_type else { return None };
        DERIVES.iter().any(|name| derives(declared, name)).then(|| (path.clone(), self.fields_of(&value)))
    }
}
