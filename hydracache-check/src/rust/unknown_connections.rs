//! Finds the parameters of an unknown type that a function uses as a connection.
//!
//! A pool is shared, so what a query borrows with `&mut` is a single connection or a transaction.

use std::collections::BTreeSet;

use syn::{Expr, FnArg, Type};

use super::arguments::{sqlx_name, start_of};
use super::borrows::variable_of;
use super::scope::{Scope, Variable, has_type};
use crate::model::effects::Names;
use crate::source::{lone_name, name_of, ungrouped};
use crate::vocabulary::drivers;

/// The variables in scope. A later one shadows an earlier one.
#[derive(Default)]
pub(super) struct Handles(pub(super) Vec<(String, Holds)>);

/// What a variable has of such a parameter.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Holds {
    Nothing,
    Value,
    Exclusive,
}

impl Handles {
    pub(super) fn add_parameter(&mut self, name: &str, scope: &Scope) {
        let is_exclusive =
            matches!(scope.type_of_parameter(name), Some(Type::Reference(lent)) if lent.mutability.is_some());
        self.0.push((name.to_owned(), if is_exclusive { Holds::Exclusive } else { Holds::Value }));
    }

    /// `Nothing` for `db.acquire().await?`, because that is a new connection.
    pub(super) fn held_by(&self, value: &Expr) -> Holds {
        if self.is_lent(value) { Holds::Exclusive } else { self.find(value) }
    }

    /// Whether it is an exclusive borrow of one, such as `&mut *work` or `work.as_mut()`.
    pub(super) fn is_lent(&self, expr: &Expr) -> bool {
        match ungrouped(expr) {
            Expr::Path(_) => self.find(expr) == Holds::Exclusive,
            Expr::Reference(lent) => lent.mutability.is_some() && self.is_part(&lent.expr),
            Expr::MethodCall(call) if call.method == "as_mut" || call.method == "deref_mut" => {
                self.is_part(&call.receiver)
            }
            _ => false,
        }
    }

    fn is_part(&self, expr: &Expr) -> bool {
        let expr = ungrouped(expr);
        match expr {
            Expr::Unary(syn::ExprUnary { expr: inner, .. })
            | Expr::Field(syn::ExprField { base: inner, .. }) => self.is_part(inner),
            _ => self.find(expr) != Holds::Nothing || self.is_lent(expr),
        }
    }

    fn find(&self, expr: &Expr) -> Holds {
        let Some(name) = lone_name(ungrouped(expr)).map(name_of) else { return Holds::Nothing };
        self.0.iter().rfind(|(own, _)| *own == name).map_or(Holds::Nothing, |(_, holds)| *holds)
    }
}

/// The positions of these parameters. Leaves out a `GenericClient`, whose usual argument is the driver's
/// plain `Client`.
pub(super) fn positions_of(connections: &Names, scope: &Scope) -> BTreeSet<usize> {
    let is_generic_client = |own: &&Variable| has_type(&own.types, |name| name == "GenericClient");
    let clients: Names =
        scope.variables.iter().filter(is_generic_client).map(|own| own.name.clone()).collect();
    let fits = |name: String| connections.contains(&name) && !clients.contains(&name);
    let has_connection =
        |input: &FnArg| matches!(input, FnArg::Typed(typed) if variable_of(&typed.pat).is_some_and(fits));
    let inputs = scope.function.inputs().enumerate();
    inputs.filter(|(_, input)| has_connection(input)).map(|(position, _)| position).collect()
}

/// Whether it is `query(..).execute(_)` of sqlx, perhaps through a variable or a builder.
pub(super) fn runs_query(method: &str, receiver: &Expr) -> bool {
    let may_be_query = match start_of(receiver) {
        Expr::Path(_) => true,
        Expr::MethodCall(call) => name_of(&call.method).starts_with("build"),
        start => sqlx_name(start).is_some(),
    };
    may_be_query && drivers::runs_sqlx_query(method)
}
