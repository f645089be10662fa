//! Finds the connections and transactions in a function's signature.

use std::cell::RefCell;
use std::collections::{HashMap, HashSet};

use syn::Item;

use super::scope::{Scope, Types, Variable, has_type};
use crate::queries::completion::Connection;
use crate::source::ItemPath;

/// What each of the program's types contains. Most functions take the same few types.
#[derive(Default)]
pub(super) struct Connections(RefCell<HashMap<ItemPath, Connection>>);

impl Connections {
    pub(super) fn of_parameter(&self, scope: &Scope, parameter: &Variable) -> Connection {
        let mut types = parameter.types.clone();
        if parameter.name == "self" {
            // As in `impl<C: ConnectionTrait> Users<C>`.
            let generics = scope.function.outer_generics.type_params();
            types.extend(generics.flat_map(|generic| scope.resolve(&[generic.ident.to_string()])));
        }
        self.in_types(scope, &types)
    }

    pub(super) fn in_types(&self, scope: &Scope, types: &Types) -> Connection {
        let own = types.iter().filter(|path| path.len() > 1 && scope.index.types.contains_key(*path));
        own.map(|path| self.in_own_type(scope, path)).fold(in_foreign_types(scope, types), Ord::max)
    }

    fn in_own_type(&self, scope: &Scope, start: &ItemPath) -> Connection {
        if let Some(&known) = self.0.borrow().get(start) {
            return known;
        }
        let mut found = Connection::None;
        let mut seen = HashSet::new();
        let mut waiting = vec![start.clone()];
        while let Some(path) = waiting.pop() {
            if let Some(&known) = self.0.borrow().get(&path) {
                found = found.max(known);
            } else if seen.insert(path.clone()) {
                for types in types_of_fields(scope, &path) {
                    found = found.max(in_foreign_types(scope, &types));
                    waiting.extend(types);
                }
            }
        }
        self.0.borrow_mut().insert(start.clone(), found);
        found
    }
}

fn types_of_fields(scope: &Scope, path: &ItemPath) -> Vec<Types> {
    let Some(&(module, item)) = scope.index.types.get(path) else { return Vec::new() };
    let fields: Vec<_> = match item {
        Item::Struct(declared) => declared.fields.iter().collect(),
        Item::Enum(declared) => declared.variants.iter().flat_map(|variant| &variant.fields).collect(),
        _ => Vec::new(),
    };
    fields.iter().map(|field| scope.types_in(module, &field.ty)).collect()
}

fn in_foreign_types(scope: &Scope, types: &Types) -> Connection {
    // Most types are ruled out by their names, without a lookup.
    if !has_type(types, |name| connection_named(name) != Connection::None) {
        return Connection::None;
    }
    foreign_names(scope, types).map(connection_named).max().unwrap_or_default()
}

/// Leaves out the program's own types, such as a payment that is called `Transaction`. A glob import also
/// gives foreign guesses for such a name.
fn foreign_names<'t>(scope: &Scope, types: &'t Types) -> impl Iterator<Item = &'t str> {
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
