//! The structs that a function changes, and then passes to a helper that saves them.

use std::ptr;

use syn::{Expr, FnArg, PatIdent, Stmt};

use super::held_values::is_shared_or_moved;
use super::last_writes::is_last;
use super::result_of_write::success_type;
use crate::model::bindings::{Conversion, RESULT, Type, Value};
use crate::rust::scope::Scope;
use crate::source::variables::{Variables, only_reads};
use crate::source::{arguments_of, is_written_out, lone_name, without_errors, wrapped_in};

impl Scope<'_> {
    /// What a `mut` variable holds, if it is a struct of which the function changes only some fields.
    pub(super) fn partly_held(&self, pattern: &PatIdent, mut value: Value) -> Option<Value> {
        let (Type::Struct(path, None), None) = (&value.of_type, pattern.by_ref) else { return None };
        let variables = Variables::of(self.function);
        let variable = variables.declared_as(&pattern.ident)?;
        let is_kept =
            variable.methods.iter().all(|name| only_reads(name) || self.has_reading_method(path, name));
        if !is_kept || variable.is_lent || !variable.later_values.is_empty() {
            return None;
        }
        value.changed.extend(variable.changed_fields.iter().map(|change| change.field.clone()));
        // As after any conversion, a tag by hand with another id is then only listed.
        value.conversion = value.conversion.max(Some(Conversion::Lossless));
        Some(value)
    }

    fn has_reading_method(&self, owner: &[String], name: &str) -> bool {
        let functions = self.index.source.functions.iter();
        let methods: Vec<_> =
            functions.filter(|own| own.name == name && own.owner.as_ref() == owner.last()).collect();
        let keeps = |input: &FnArg| matches!(input, FnArg::Receiver(own) if is_shared_or_moved(own));
        !methods.is_empty() && methods.iter().all(|method| method.inputs().next().is_some_and(keeps))
    }

    /// The result, if this is the argument `row` in a body that ends with `row.save(db)?; Ok(row)`.
    pub(in crate::rust) fn returned_after_call(&self, argument: &Expr) -> Option<Value> {
        let statements = &self.function.body.stmts[..];
        let [.., Stmt::Expr(call, Some(_)), Stmt::Expr(tail, None)] = statements else { return None };
        let name = lone_name(wrapped_in(tail, "Ok")?).filter(|name| is_written_out(name))?;
        let arguments = arguments_of(without_errors(call));
        let variable = match argument {
            Expr::Reference(syn::ExprReference { expr, mutability: None, .. }) => expr,
            other => other,
        };
        let is_returned = arguments.iter().any(|own| ptr::eq(*own, argument))
            && lone_name(variable).is_some_and(|own| own == name && is_written_out(own))
            && self.variables.iter().all(|own| own.name != RESULT)
            && is_last(statements, statements.len() - 2, &arguments);
        let of_type = self.type_of(self.function.module, success_type(self).filter(|_| is_returned)?)?;
        matches!(of_type, Type::Struct(..)).then(|| Value::result(of_type))
    }
}
