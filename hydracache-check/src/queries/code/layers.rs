//! Finds the signs of a transaction that a layer shares with a handler, and commits after that handler.
//!
//! The handler either gets it as an argument of an unknown type, or looks it up in the request.

use proc_macro2::TokenTree;
use syn::visit::Visit;
use syn::{Expr, ExprMethodCall, FnArg, GenericArgument, Item, Type};

use super::borrows::Declared;
use super::connections::{Connections, foreign_names};
use super::fields::Fields;
use super::handles::runs_query;
use super::scope::{Scope, Types, has_type};
use crate::queries::completion::{Connection, Shared};
use crate::queries::effects::Names;
use crate::source::{Source, last_word, name_of};

/// What is known about all functions.
#[derive(Default)]
pub(super) struct Layers {
    pools: Fields<bool>,
    /// The task-local variables that may contain a transaction.
    task_locals: Names,
}

impl Layers {
    pub(super) fn of(source: &Source) -> Self {
        let mut layers = Self::default();
        for item in source.modules.iter().flat_map(|module| &module.items) {
            if let Item::Macro(call) = item
                && matches!(&*last_word(&call.mac.path), "task_local" | "thread_local")
            {
                layers.add_task_locals(&call.mac);
            }
        }
        layers
    }

    fn add_task_locals(&mut self, call: &syn::Macro) {
        let tokens: Vec<_> = call.tokens.clone().into_iter().collect();
        for declaration in
            tokens.split(|token| matches!(token, TokenTree::Punct(end) if end.as_char() == ';'))
        {
            let mut words = declaration.iter().map(ToString::to_string).skip_while(|word| word != "static");
            if let Some(name) = words.nth(1)
                && words.any(|word| word.ends_with("Transaction") || word == "Tx" || word == "Txn")
            {
                self.task_locals.insert(name);
            }
        }
    }
}

/// Follows the parameters of one function to the queries that run on them.
pub(super) struct Sharing<'a> {
    scope: &'a Scope<'a>,
    layers: &'a Layers,
    connections: &'a Connections,
    /// Each variable, with the position of the parameter that it refers to. A later one shadows an earlier
    /// one.
    variables: Vec<(String, Option<usize>)>,
    found: Shared,
}

impl<'a> Sharing<'a> {
    /// `scope` must have only the parameters.
    pub(super) fn of(scope: &'a Scope<'a>, layers: &'a Layers, connections: &'a Connections) -> Self {
        let mut variables = Vec::new();
        for (position, input) in scope.function.signature.iter().flat_map(|own| &own.inputs).enumerate() {
            let mut declared = Declared::default();
            if let FnArg::Typed(typed) = input {
                declared.visit_pat(&typed.pat);
            }
            variables.extend(declared.0.into_iter().map(|name| (name, Some(position))));
        }
        Self { scope, layers, connections, variables, found: Shared::default() }
    }

    pub(super) fn add_let(&mut self, pattern: &syn::Pat, value: &Expr) {
        if let syn::Pat::Type(typed) = pattern
            && ends_with_lookup(value)
        {
            self.add_lookup(&typed.ty);
        }
        let parameter = self.parameter_in(value);
        let mut declared = Declared::default();
        declared.visit_pat(pattern);
        self.variables.extend(declared.0.into_iter().map(|name| (name, parameter)));
    }

    pub(super) fn add_path(&mut self, path: &syn::Path) {
        let is_meant = |name| path.segments.last().is_some_and(|last| last.ident == name);
        self.found.finds_transaction |= self.layers.task_locals.iter().any(is_meant);
    }

    /// `first` is the position of the first argument among the callee's parameters.
    pub(super) fn add_call<'e>(
        &mut self,
        name: &str,
        first: usize,
        arguments: impl Iterator<Item = &'e Expr>,
    ) {
        for (at, argument) in arguments.enumerate() {
            if let Some(parameter) = self.parameter_in(argument) {
                self.found.lends.insert((parameter, name.to_owned(), first + at));
            }
        }
    }

    pub(super) fn add_method_call(&mut self, name: &str, call: &ExprMethodCall) {
        if is_lookup(name) {
            self.found.looks_up = true;
            for argument in call.turbofish.iter().flat_map(|list| &list.args) {
                if let GenericArgument::Type(wanted) = argument {
                    self.add_lookup(wanted);
                }
            }
        }
        // As in `db.execute(sql)`.
        if name.starts_with("exec") || name.starts_with("query") || name == "batch_execute" {
            self.add_query(name, Some(&call.receiver));
        }
    }

    /// As in `query(..).execute(db).await` and `user.insert(db).await`.
    pub(super) fn add_awaited(&mut self, call: &ExprMethodCall) {
        let name = name_of(&call.method);
        let is_of_sea_orm =
            name.starts_with("exec") || matches!(&*name, "delete" | "insert" | "save" | "update");
        if call.args.len() == 1 && (is_of_sea_orm || runs_query(&name, &call.receiver)) {
            self.add_query(&name, call.args.first());
        }
    }

    fn add_query(&mut self, method: &str, executor: Option<&Expr>) {
        if let Some(parameter) = executor.and_then(|executor| self.parameter_in(executor)) {
            self.found.queries.insert((parameter, method.to_owned()));
        }
    }

    fn add_lookup(&mut self, wanted: &Type) {
        let types = self.scope.types_in(self.scope.function.module, wanted);
        self.found.finds_transaction |=
            self.connections.in_types(self.scope, &types) == Connection::Transaction;
    }

    /// The parameter in `&work`, `work.as_ref()` or `&mut *work.0.lock().await`.
    fn parameter_in(&self, expr: &Expr) -> Option<usize> {
        match expr {
            Expr::Path(path) => {
                let name = name_of(path.path.get_ident()?);
                self.variables.iter().rfind(|(own, _)| *own == name)?.1
            }
            Expr::Reference(syn::ExprReference { expr: inner, .. })
            | Expr::Unary(syn::ExprUnary { expr: inner, .. })
            | Expr::Paren(syn::ExprParen { expr: inner, .. })
            | Expr::Try(syn::ExprTry { expr: inner, .. })
            | Expr::Await(syn::ExprAwait { base: inner, .. })
            | Expr::Field(syn::ExprField { base: inner, .. }) => self.parameter_in(inner),
            // The receiver is cheaper to rule out than the method.
            Expr::MethodCall(call) => self.parameter_in(&call.receiver).filter(|_| keeps_connection(call)),
            _ => None,
        }
    }

    pub(super) fn finish(mut self) -> Shared {
        let Shared { queries, lends, .. } = &self.found;
        let mut used: Vec<_> =
            queries.iter().map(|query| query.0).chain(lends.iter().map(|lent| lent.0)).collect();
        used.dedup();
        self.found.unknown = used.into_iter().filter(|&position| self.is_unknown(position)).collect();
        self.found
    }

    /// Whether a layer may have made the parameter for one request, and its type shows no database.
    fn is_unknown(&self, position: usize) -> bool {
        let scope = self.scope;
        let input = scope.function.signature.as_ref().and_then(|own| own.inputs.iter().nth(position));
        let Some(FnArg::Typed(typed)) = input else { return false };
        // A framework passes each argument by value.
        let Type::Path(named) = &*typed.ty else { return false };
        if matches!(
            &*last_word(&named.path),
            "Data" | "State" | "Form" | "Json" | "Path" | "Query" | "String" | "Uuid" | "i32" | "i64" | "u64"
        ) {
            return false;
        }
        let types = scope.types_in(scope.function.module, &typed.ty);
        self.connections.in_types(scope, &types) == Connection::None
            && !self.layers.pools.search(scope, &types, has_pool)
    }
}

/// A `Client` is one connection, but not a transaction.
fn has_pool(scope: &Scope, types: &Types) -> bool {
    let fits =
        |name: &str| name.ends_with("Pool") || matches!(name, "Client" | "DatabaseConnection" | "DbConn");
    has_type(types, fits) && foreign_names(scope, types).any(fits)
}

fn keeps_connection(call: &ExprMethodCall) -> bool {
    let name = name_of(&call.method);
    ["as_", "borrow", "deref", "get_", "into_inner", "lock"].iter().any(|start| name.starts_with(start))
        || matches!(&*name, "clone" | "expect" | "read" | "unwrap" | "write")
}

/// The methods with which axum, actix-web, Salvo and async-graphql find a request's data by its type.
fn is_lookup(method: &str) -> bool {
    matches!(
        method,
        "data" | "data_opt" | "data_unchecked" | "get" | "get_mut" | "obtain" | "obtain_mut" | "remove"
    )
}

/// Whether it is a lookup such as `context.data()?`, perhaps followed by calls such as `unwrap`.
fn ends_with_lookup(expr: &Expr) -> bool {
    match expr {
        Expr::Try(inner) => ends_with_lookup(&inner.expr),
        Expr::MethodCall(call) => is_lookup(&name_of(&call.method)) || ends_with_lookup(&call.receiver),
        _ => false,
    }
}
