//! Finds a function's part in a transaction. An invalidation before the commit would not be a fix.

use syn::{Expr, ExprMethodCall, Item, Pat};

use super::scope::{Scope, Types, has_type};
use crate::queries::effects::Transaction;
use crate::source::name_of;

impl Scope<'_> {
    /// What the parameters and the return type say.
    pub(super) fn transaction_of_signature(&self) -> Transaction {
        let returns_query = !self.function.is_async()
            && has_type(&self.returned_types(), |name| {
                name == "str" || matches!(name, "Query" | "QueryAs" | "QueryBuilder")
            });
        if self.function.signature.is_none() || returns_query {
            return Transaction::Unfinished;
        }
        let mut found = Transaction::None;
        for parameter in &self.variables {
            if has_type(&parameter.types, |name| {
                matches!(name, "DbTransaction" | "SqlxTransaction" | "Invalidations")
            }) {
                return Transaction::OfDbCache(parameter.name.clone());
            }
            let types = self.foreign_types(&parameter.types);
            if has_type(&types, |name| name.ends_with("Transaction") || name == "QueryBuilder") {
                found = Transaction::Unfinished;
            } else if found == Transaction::None && has_type(&types, is_connection) {
                found = Transaction::Possible;
            }
        }
        found
    }

    /// Replaces the program's own types with those of their fields, as for a unit of work.
    fn foreign_types(&self, types: &Types) -> Types {
        let mut all = types.clone();
        for path in types {
            if let Some((module, Item::Struct(declared))) = self.index.types.get(path) {
                all.extend(declared.fields.iter().flat_map(|field| self.types_in(*module, &field.ty)));
            }
        }
        all.retain(|path| !self.index.types.contains_key(path));
        all
    }
}

fn is_connection(name: &str) -> bool {
    // SeaORM's `DatabaseConnection` is a pool.
    (name.ends_with("Connection") && name != "DatabaseConnection")
        || name.ends_with("Executor")
        || matches!(name, "Acquire" | "ConnectionTrait" | "GenericClient")
}

/// Whether the expression is `db.begin(&pool).await?`. The drivers' own `begin` takes no argument.
pub(super) fn begins_db_cache_transaction(expr: &Expr) -> bool {
    match expr {
        Expr::Try(inner) => begins_db_cache_transaction(&inner.expr),
        Expr::Await(inner) => begins_db_cache_transaction(&inner.base),
        Expr::MethodCall(call) if call.method == "begin" => call.args.len() == 1,
        Expr::MethodCall(call) => begins_db_cache_transaction(&call.receiver),
        _ => false,
    }
}

pub(super) fn transaction_of_call(call: &ExprMethodCall) -> Option<Transaction> {
    let method = name_of(&call.method);
    if method != "commit" && !method.split('_').any(|word| word == "transaction") {
        return None;
    }
    // With Diesel, it is `db.transaction(connection, |connection, tx| ..)`.
    if let Some(Expr::Closure(body)) = call.args.iter().nth(1)
        && let Some(Pat::Ident(variable)) = body.inputs.iter().nth(1)
    {
        return Some(Transaction::OfDbCache(name_of(&variable.ident)));
    }
    Some(Transaction::Commits)
}
