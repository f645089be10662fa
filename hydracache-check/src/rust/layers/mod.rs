//! Finds the signs of a transaction that a layer shares with a handler, and commits after that handler.
//!
//! The handler either gets it as an argument of an unknown type, or looks it up in the request.

mod request_data;

use syn::spanned::Spanned;
use syn::{Expr, ExprMethodCall, FnArg, GenericArgument, Type};

use self::request_data::{ends_with_lookup, is_lookup};
use super::arguments::{sqlx_name, start_of};
use super::scope::{Scope, Types, Variable, has_type};
use super::strings::function_called_by;
use super::task_locals::TaskLocal;
use crate::model::completion::{Connection, QueryOn, Shared};
use crate::model::effects::Names;
use crate::source::{ModuleId, Searchable, last_word, line_of, name_of, ungrouped};
use crate::vocabulary::drivers;

/// Follows the parameters of one function to the queries that run on them.
pub(super) struct Sharing<'a> {
    scope: &'a Scope<'a>,
    /// Each variable, with the position of the parameter that it refers to. A later one shadows an earlier
    /// one.
    pub(super) variables: Vec<(String, Option<usize>)>,
    /// The variables with a query of sqlx.
    queries: Names,
    found: Shared,
}

impl<'a> Sharing<'a> {
    /// `scope` must have only the parameters.
    pub(super) fn of(scope: &'a Scope<'a>) -> Self {
        let mut variables = Vec::new();
        for (position, input) in scope.function.inputs().enumerate() {
            let declared = match input {
                FnArg::Typed(typed) => typed.pat.declared_variables(),
                FnArg::Receiver(_) => vec!["self".to_owned()],
            };
            variables.extend(declared.into_iter().map(|name| (name, Some(position))));
        }
        Self { scope, variables, queries: Names::new(), found: Shared::default() }
    }

    pub(super) fn add_let(&mut self, pattern: &syn::Pat, value: &Expr) {
        let module = self.scope.function.module;
        let mut parameter = self.parameter_in(value);
        if let syn::Pat::Type(typed) = pattern {
            if ends_with_lookup(value) {
                self.add_lookup(module, &typed.ty);
            }
            parameter = parameter.filter(|_| !self.is_plain(&self.scope.types_in(module, &typed.ty)));
        }
        let declared = pattern.declared_variables();
        if self.is_query(value) {
            self.queries.extend(declared.iter().cloned());
        }
        self.variables.extend(declared.into_iter().map(|name| (name, parameter)));
    }

    /// A route may be a closure, as in `|work, id| rename(work, id)`.
    pub(super) fn add_closure(&mut self, closure: &syn::ExprClosure) {
        let inputs = closure.inputs.iter().flat_map(Searchable::declared_variables);
        self.variables.extend(inputs.map(|name| (name, Some(Shared::OF_CLOSURE))));
    }

    pub(super) fn add_path(&mut self, path: &syn::Path) {
        for TaskLocal { name, module, declared } in &self.scope.index.known.task_locals {
            if path.segments.last().is_some_and(|last| last.ident == *name) {
                self.add_lookup(*module, declared);
            }
        }
    }

    /// The arguments begin with the receiver.
    pub(super) fn add_call<'e>(&mut self, name: &str, arguments: impl Iterator<Item = &'e Expr>) {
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
        let has_one = call.args.len() == 1;
        let executes_argument = name == "execute" && has_one && (self.is_query(first) || is_statement(first));
        if has_one && drivers::runs_sqlx_query(name) && self.is_query(&call.receiver) {
            // `query(..).execute(db)`
            self.add_query(name, first, None);
        } else if drivers::runs_on_receiver(name, call.args.len()) || executes_argument {
            self.add_query(name, &call.receiver, None);
        } else if has_one
            && (name.starts_with("exec") || matches!(name, "delete" | "insert" | "save" | "update"))
        {
            // SeaORM's `user.insert(db)` looks like `files.insert(name)`.
            self.add_query(name, first, Some(call));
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
            Expr::MethodCall(call) if call.method == "map" || call.method == "try_map" => {
                self.is_query(&call.receiver)
            }
            Expr::MethodCall(call) => name_of(&call.method).starts_with("build"),
            Expr::If(choice) => last_in(&choice.then_branch).is_some_and(|last| self.is_query(last)),
            Expr::Match(choice) => choice.arms.iter().any(|arm| self.is_query(&arm.body)),
            start => {
                sqlx_name(start).is_some() || function_called_by(start).is_some_and(|name| name == "raw_sql")
            }
        }
    }

    fn add_lookup(&mut self, module: ModuleId, wanted: &Type) {
        let types = self.scope.types_in(module, wanted);
        self.found.finds_transaction |= self.scope.connection_in(&types) == Connection::Transaction;
    }

    /// The parameter in `&work`, `&mut *work.0.lock().await` or `Posts::new(work)`.
    fn parameter_in(&self, expr: &Expr) -> Option<usize> {
        let expr = ungrouped(expr);
        match expr {
            Expr::Path(path) => {
                let name = name_of(path.path.get_ident()?);
                self.variables.iter().rfind(|(own, _)| *own == name)?.1
            }
            // These open a new connection, as in `Conn::new(options).await`.
            Expr::Await(future) if matches!(*future.base, Expr::Call(_)) => None,
            Expr::MethodCall(call) if call.method == "connect" => None,
            Expr::Reference(syn::ExprReference { expr: inner, .. })
            | Expr::Unary(syn::ExprUnary { expr: inner, .. })
            | Expr::Try(syn::ExprTry { expr: inner, .. })
            | Expr::Await(syn::ExprAwait { base: inner, .. })
            | Expr::Field(syn::ExprField { base: inner, .. }) => self.parameter_in(inner),
            // `app.state::<Pool>()` gives something else.
            Expr::MethodCall(call)
                if call.turbofish.is_none() && (call.args.is_empty() || call.method == "expect") =>
            {
                let is_own = || self.scope.index.has_name(&name_of(&call.method));
                self.parameter_in(&call.receiver)
                    .filter(|_| !is_own() || !self.is_plain(&self.scope.types_of(expr)))
            }
            // Of several fields, another one may be the connection.
            Expr::Struct(built) if built.fields.len() == 1 => self.parameter_in(&built.fields[0].expr),
            Expr::Call(call) if call.args.len() == 1 => {
                self.parameter_in(&call.args[0]).filter(|_| self.only_wraps(expr))
            }
            _ => None,
        }
    }

    /// Whether the call is like `Posts::new(work)`. `Store::open(path)` makes its own connection, and so does
    /// a `new` whose type shows one.
    fn only_wraps(&self, call: &Expr) -> bool {
        let is_constructor = |name: String| name == "new" || name.starts_with(char::is_uppercase);
        function_called_by(call).is_some_and(is_constructor)
            && !self.shows_database(&self.scope.types_of(call))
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
        let Some(FnArg::Typed(typed)) = scope.function.inputs().nth(position) else { return false };
        // A framework passes each argument by value.
        let Type::Path(named) = &*typed.ty else { return false };
        if matches!(
            &*last_word(&named.path),
            "Data" | "State" | "Form" | "Json" | "Path" | "Query" | "String" | "Uuid" | "i32" | "i64" | "u64"
        ) {
            return false;
        }
        !self.shows_database(&scope.types_in(scope.function.module, &typed.ty))
    }

    fn shows_database(&self, types: &Types) -> bool {
        self.scope.connection_in(types) != Connection::None || self.shows_pool(types)
    }

    /// Whether the types show a pool or a connection that is not a transaction.
    fn is_plain(&self, types: &Types) -> bool {
        self.scope.connection_in(types) == Connection::Single || self.shows_pool(types)
    }

    fn shows_pool(&self, types: &Types) -> bool {
        self.scope.index.known.pools.search(self.scope, types, is_pool)
    }

    fn has_pool(&self, position: usize) -> bool {
        let is_its_variable = |variable: &&Variable| {
            let declared = self.variables.iter().find(|(name, _)| *name == variable.name);
            declared.is_some_and(|(_, own)| *own == Some(position))
        };
        let mut variables = self.scope.variables.iter().filter(is_its_variable);
        variables.any(|variable| self.shows_pool(&variable.types))
    }
}

/// A `Client` and deadpool's `Object` are one connection, but not a transaction.
fn is_pool(_: &Scope, types: &Types) -> bool {
    has_type(types, |name| drivers::is_pool(name) || matches!(name, "Client" | "Object"))
}

/// Whether it is SQL in a string, or a call such as `Statement::from_string(..)` of SeaORM.
fn is_statement(argument: &Expr) -> bool {
    let is_constructor = |name: String| drivers::makes_sea_orm_statement(&name);
    matches!(argument, Expr::Lit(_)) || function_called_by(argument).is_some_and(is_constructor)
}

fn last_in(block: &syn::Block) -> Option<&Expr> {
    if let syn::Stmt::Expr(last, _) = block.stmts.last()? { Some(last) } else { None }
}
