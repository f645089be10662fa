//! Finds the signs of a transaction that a layer shares with a handler, and commits after that handler.
//!
//! The handler either gets it as an argument of an unknown type, or looks it up in the request.

use proc_macro2::TokenTree;
use syn::parse::ParseStream;
use syn::spanned::Spanned;
use syn::visit::Visit;
use syn::{Expr, ExprMethodCall, FnArg, GenericArgument, Ident, Item, Token, Type};

use super::bindings::{sqlx_name, start_of};
use super::borrows::{Declared, is_constructor};
use super::connections::Connections;
use super::fields::Fields;
use super::scope::{Scope, Types, Variable, has_type};
use super::strings::function_called_by;
use crate::queries::completion::{Connection, QueryOn, Shared};
use crate::queries::effects::Names;
use crate::source::{ModuleId, Source, last_word, line_of, name_of};

/// What is known about all functions.
#[derive(Default)]
pub(super) struct Layers {
    pools: Fields<bool>,
    /// The name, module and type of each task-local variable.
    task_locals: Vec<(Ident, ModuleId, Type)>,
}

impl Layers {
    pub(super) fn of(source: &Source) -> Self {
        let mut layers = Self::default();
        for (id, module) in source.modules.iter().enumerate() {
            for item in &module.items {
                if let Item::Macro(call) = item
                    && matches!(&*last_word(&call.mac.path), "task_local" | "thread_local")
                {
                    // An error only means that the rest has another syntax.
                    let _ = call.mac.parse_body_with(|input: ParseStream| layers.add_task_locals(id, input));
                }
            }
        }
        layers
    }

    fn add_task_locals(&mut self, module: ModuleId, input: ParseStream) -> syn::Result<()> {
        while !input.is_empty() {
            if matches!(input.parse()?, TokenTree::Ident(word) if word == "static") {
                let name = input.parse()?;
                input.parse::<Token![:]>()?;
                self.task_locals.push((name, module, input.parse()?));
            }
        }
        Ok(())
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
    /// The variables with a query of sqlx.
    queries: Names,
    found: Shared,
}

impl<'a> Sharing<'a> {
    /// `scope` must have only the parameters.
    pub(super) fn of(scope: &'a Scope<'a>, layers: &'a Layers, connections: &'a Connections) -> Self {
        let mut variables = Vec::new();
        for (position, input) in scope.function.signature.iter().flat_map(|own| &own.inputs).enumerate() {
            let mut declared = Declared::default();
            match input {
                FnArg::Typed(typed) => declared.visit_pat(&typed.pat),
                FnArg::Receiver(_) => declared.0.push("self".to_owned()),
            }
            variables.extend(declared.0.into_iter().map(|name| (name, Some(position))));
        }
        Self { scope, layers, connections, variables, queries: Names::new(), found: Shared::default() }
    }

    pub(super) fn add_let(&mut self, pattern: &syn::Pat, value: &Expr) {
        if let syn::Pat::Type(typed) = pattern
            && ends_with_lookup(value)
        {
            self.add_lookup(self.scope.function.module, &typed.ty);
        }
        let parameter = self.parameter_in(value);
        let mut declared = Declared::default();
        declared.visit_pat(pattern);
        if matches!(value, Expr::If(_) | Expr::Match(_)) || self.is_query(value) {
            self.queries.extend(declared.0.iter().cloned());
        }
        self.variables.extend(declared.0.into_iter().map(|name| (name, parameter)));
    }

    pub(super) fn add_path(&mut self, path: &syn::Path) {
        for (name, module, declared) in &self.layers.task_locals {
            if path.segments.last().is_some_and(|last| last.ident == *name) {
                self.add_lookup(*module, declared);
            }
        }
    }

    /// The arguments begin with the receiver.
    pub(super) fn add_call<'e>(&mut self, name: &str, arguments: impl Iterator<Item = &'e Expr>) {
        // Most calls are of other crates.
        if !self.scope.index.has_name(name) {
            return;
        }
        for (position, argument) in arguments.enumerate() {
            if let Some(parameter) = self.parameter_in(argument) {
                self.found.lends.insert((parameter, name.to_owned(), position));
            }
        }
    }

    pub(super) fn add_method_call(&mut self, name: &str, call: &ExprMethodCall) {
        if is_lookup(call) {
            self.found.looks_up = true;
            for argument in call.turbofish.iter().flat_map(|list| &list.args) {
                if let GenericArgument::Type(wanted) = argument {
                    self.add_lookup(self.scope.function.module, wanted);
                }
            }
        }
        let Some(first) = call.args.first() else { return };
        match (name, call.args.len()) {
            // `query(..).execute(db)`
            ("execute" | "fetch" | "fetch_all" | "fetch_one" | "fetch_optional", 1)
                if self.is_query(&call.receiver) =>
            {
                self.add_query(name, first, None);
            }
            // `db.execute(sql, parameters)`
            ("batch_execute" | "execute_raw" | "execute_unprepared", 1)
            | ("exec_drop" | "execute" | "query" | "query_one" | "query_opt", 2) => {
                self.add_query(name, &call.receiver, None);
            }
            ("execute", 1) if self.is_query(first) || is_statement(first) => {
                self.add_query(name, &call.receiver, None)
            }
            // SeaORM's `user.insert(db)` looks like `files.insert(name)`.
            ("delete" | "insert" | "save" | "update", 1) => self.add_query(name, first, Some(call)),
            (_, 1) if name.starts_with("exec") => self.add_query(name, first, Some(call)),
            _ => {}
        }
    }

    /// `doubtful` is the call, if only a statement in its lines shows that it is a query.
    fn add_query(&mut self, method: &str, executor: &Expr, doubtful: Option<&ExprMethodCall>) {
        if let Some(parameter) = self.parameter_in(executor)
            && !self.has_pool(parameter)
        {
            let lines = doubtful.map(|call| line_of(call.receiver.span())..=line_of(call.method.span()));
            self.found.queries.push(QueryOn { parameter, method: method.to_owned(), lines });
        }
    }

    /// Whether it is a query of sqlx.
    fn is_query(&self, expr: &Expr) -> bool {
        match start_of(expr) {
            Expr::Path(variable) => self.queries.contains(&last_word(&variable.path)),
            Expr::MethodCall(call) => name_of(&call.method).starts_with("build"),
            start => {
                sqlx_name(start).is_some() || function_called_by(start).is_some_and(|name| name == "raw_sql")
            }
        }
    }

    fn add_lookup(&mut self, module: ModuleId, wanted: &Type) {
        let types = self.scope.types_in(module, wanted);
        self.found.finds_transaction |=
            self.connections.in_types(self.scope, &types) == Connection::Transaction;
    }

    /// The parameter in `&work`, `&mut *work.0.lock().await` or `Posts::new(work)`.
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
            // `app.state::<Pool>()` gives something else.
            Expr::MethodCall(call)
                if call.turbofish.is_none() && (call.args.is_empty() || call.method == "expect") =>
            {
                self.parameter_in(&call.receiver)
            }
            // Of several fields, another one may be the connection.
            Expr::Struct(built) if built.fields.len() == 1 => self.parameter_in(&built.fields[0].expr),
            Expr::Call(call) if call.args.len() == 1 && is_constructor(call) => {
                self.parameter_in(&call.args[0])
            }
            _ => None,
        }
    }

    pub(super) fn finish(mut self) -> Shared {
        let Shared { queries, lends, .. } = &self.found;
        let mut used: Vec<_> =
            queries.iter().map(|query| query.parameter).chain(lends.iter().map(|lent| lent.0)).collect();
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
            && !self.layers.pools.search(scope, &types, is_pool)
    }

    fn has_pool(&self, position: usize) -> bool {
        let is_its_variable = |variable: &&Variable| {
            let declared = self.variables.iter().find(|(name, _)| *name == variable.name);
            declared.is_some_and(|(_, own)| *own == Some(position))
        };
        let mut variables = self.scope.variables.iter().filter(is_its_variable);
        variables.any(|variable| self.layers.pools.search(self.scope, &variable.types, is_pool))
    }
}

/// A `Client` and deadpool's `Object` are one connection, but not a transaction.
fn is_pool(_: &Scope, types: &Types) -> bool {
    has_type(types, |name| {
        name.ends_with("Pool") || matches!(name, "Client" | "DatabaseConnection" | "DbConn" | "Object")
    })
}

/// Whether it is SQL in a string, or a call such as `Statement::from_string(..)` of SeaORM.
fn is_statement(argument: &Expr) -> bool {
    let is_constructor = |name: String| name == "from_string" || name == "from_sql_and_values";
    matches!(argument, Expr::Lit(_)) || function_called_by(argument).is_some_and(is_constructor)
}

/// The methods with which axum, actix-web, Salvo and async-graphql find a request's data by its type.
fn is_lookup(call: &ExprMethodCall) -> bool {
    const METHODS: [&str; 10] = [
        "data",
        "data_opt",
        "data_unchecked",
        "extract",
        "extract_parts",
        "get",
        "get_mut",
        "obtain",
        "obtain_mut",
        "remove",
    ];
    call.args.is_empty() && METHODS.iter().any(|name| call.method == name)
}

/// Whether it is a lookup such as `context.data()?`, perhaps followed by calls such as `unwrap`.
fn ends_with_lookup(expr: &Expr) -> bool {
    match expr {
        Expr::Try(syn::ExprTry { expr: inner, .. }) | Expr::Await(syn::ExprAwait { base: inner, .. }) => {
            ends_with_lookup(inner)
        }
        Expr::MethodCall(call) => is_lookup(call) || ends_with_lookup(&call.receiver),
        _ => false,
    }
}
