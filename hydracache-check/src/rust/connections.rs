//! Finds the connections and transactions in a function's signature.

use syn::{Expr, Item};

use super::scope::{Scope, Types, Variable, has_type};
use crate::model::completion::Connection;
use crate::source::ungrouped;
use crate::vocabulary::drivers;

fn in_foreign_types(scope: &Scope, types: &Types) -> Connection {
    // Most types are ruled out by their names, without a lookup.
    if !has_type(types, |name| connection_named(name) != Connection::None) {
        return Connection::None;
    }
    foreign_names(scope, types).map(connection_named).max().unwrap_or_default()
}

/// Leaves out the program's own types, such as a payment that is called `Transaction`. A glob import also
/// gives foreign guesses for such a name.
pub(super) fn foreign_names<'t>(scope: &Scope, types: &'t Types) -> impl Iterator<Item = &'t str> {
    let mut own = Vec::new();
    for path in types {
        match scope.index.types.get(path) {
            None => {}
            // As in `type Transaction = sqlx::Transaction<'static, Postgres>`.
            Some((_, Item::Type(alias))) if is_named_like_target(alias) => {}
            Some(_) => own.extend(path.last()),
        }
    }
    types.iter().filter_map(|path| path.last()).filter(move |name| !own.contains(name)).map(String::as_str)
}

impl Scope<'_> {
    pub(super) fn connection_of(&self, parameter: &Variable) -> Connection {
        let mut types = parameter.types.clone();
        if parameter.name == "self" {
            // As in `impl<C: ConnectionTrait> Users<C>`.
            let generics = self.function.outer_generics.type_params();
            types.extend(generics.flat_map(|generic| self.resolve(&[generic.ident.to_string()])));
        }
        self.connection_in(&types)
    }

    /// What the types contain, at any depth.
    pub(super) fn connection_in(&self, types: &Types) -> Connection {
        self.index.known.connections.search(self, types, in_foreign_types)
    }

    /// Whether the expression is a parameter or its field. A method may give anything, such as a transaction.
    pub(super) fn is_from_parameter(&self, expr: &Expr) -> bool {
        match ungrouped(expr) {
            Expr::Reference(syn::ExprReference { expr: inner, mutability: None, .. })
            | Expr::Unary(syn::ExprUnary { expr: inner, .. })
            | Expr::Field(syn::ExprField { base: inner, .. }) => self.is_from_parameter(inner),
            Expr::MethodCall(call) => call.method == "clone" && self.is_from_parameter(&call.receiver),
            other => self.variable(other).is_some_and(|variable| variable.is_from_parameter),
        }
    }

    pub(super) fn is_pool(&self, expr: &Expr) -> bool {
        if !self.is_from_parameter(expr) {
            return false;
        }
        let types = self.types_of(expr);
        has_type(&types, drivers::is_pool)
            && foreign_names(self, &types).any(drivers::is_pool)
            && !has_type(&types, |name| connection_named(name) != Connection::None)
    }
}

fn is_named_like_target(alias: &syn::ItemType) -> bool {
    let syn::Type::Path(target) = &*alias.ty else { return false };
    target.path.segments.last().is_some_and(|last| last.ident == alias.ident)
}

fn connection_named(name: &str) -> Connection {
    match name {
        // SeaORM's pool.
        "DatabaseConnection" | "DbConn" => Connection::None,
        "Tx" | "Txn" | "Savepoint" | "Invalidations" => Connection::Transaction,
        "Acquire" | "ConnectionTrait" | "TransactionTrait" | "GenericClient" => Connection::Generic,
        _ if name.ends_with("Transaction") => Connection::Transaction,
        _ if name.ends_with("Connection") => Connection::Single,
        _ if name.ends_with("Executor") => Connection::Generic,
        _ => Connection::None,
    }
}

/// Whether the first type is a `DbCache` transaction. Inside an `Option`, it would not fit `at = commit(..)`.
pub(super) fn is_of_db_cache(scope: &Scope, types: &Types) -> bool {
    foreign_names(scope, types).next().is_some_and(|name| {
        matches!(name, "DbTransaction" | "SqlxTransaction" | "SeaOrmTransaction" | "Invalidations")
    })
}
