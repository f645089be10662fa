//! Follows rows and queries through one function.

mod call_graph;
mod call_site;
mod containers;
mod expressions;
mod generic_calls;
mod implicit_calls;
mod library;
mod macro_calls;
mod methods;
mod operators;
mod path_calls;
mod patterns;
mod raw_sql;

use syn::visit::Visit;
use syn::{FnArg, Stmt};

use self::call_graph::Callees;
pub(crate) use self::call_site::{Call, Connection, Method, Usage};
pub(crate) use self::library::Orm;
use super::catalog::{Catalog, Scope};
use super::findings::{Clause, Findings};
use super::trace::Trace;
use super::value::Value;
use crate::schema::Schema;
use crate::source::Function;

/// Limits how deep structs are followed into the structs that they embed.
const MAX_SCOPES: usize = 8;

pub(crate) struct Flow<'a> {
    pub(crate) catalog: &'a Catalog<'a>,
    pub(crate) schema: &'a Schema,
    pub(crate) scope: Scope<'a>,
    pub(crate) findings: Findings,
    pub(crate) callees: Callees,
    pub(super) trace: Trace,
    /// Whether the function, or one that it calls, has SQL in a string that a variable may hold.
    pub(crate) has_sql_strings: bool,
    pub(crate) function: &'a Function,
    pub(super) orms: &'a [&'a dyn Orm],
    /// A later variable shadows an earlier one.
    variables: Vec<(String, Value)>,
    clause: Clause,
    scopes: usize,
}

impl<'a> Flow<'a> {
    pub(crate) fn new(
        orms: &'a [&'a dyn Orm],
        catalog: &'a Catalog<'a>,
        schema: &'a Schema,
        function: &'a Function,
    ) -> Self {
        let mut findings = Findings::default();
        findings.line = function.line;
        Self {
            catalog,
            schema,
            scope: Scope::of_function(function),
            findings,
            callees: Callees::default(),
            trace: Trace::default(),
            has_sql_strings: false,
            orms,
            function,
            variables: Vec::new(),
            clause: Clause::Unknown,
            scopes: 0,
        }
    }

    /// Reads the function, and returns the value of its last expression.
    pub(crate) fn run(&mut self) -> Value {
        self.run_on(self.catalog.owner_of(self.function).unwrap_or_default())
    }

    /// Like `run`, with a given value for `self`.
    pub(crate) fn run_on(&mut self, receiver: Value) -> Value {
        self.variables.push(("self".to_owned(), receiver));
        for input in self.function.inputs() {
            if let FnArg::Typed(parameter) = input {
                self.bind(&parameter.pat, self.catalog.value_of_type(self.scope, &parameter.ty));
            }
        }
        self.block(&self.function.body.stmts)
    }

    /// Reads code that stands elsewhere, such as in a struct's attribute.
    pub(crate) fn in_scope<T>(
        &mut self,
        scope: Scope<'a>,
        read: impl FnOnce(&mut Self) -> Option<T>,
    ) -> Option<T> {
        if self.scopes == MAX_SCOPES {
            return None;
        }
        let outer_scope = std::mem::replace(&mut self.scope, scope);
        let outer_variables = std::mem::take(&mut self.variables);
        self.scopes += 1;
        let result = read(self);
        self.scopes -= 1;
        self.scope = outer_scope;
        self.variables = outer_variables;
        result
    }

    fn move_to(&mut self, span: proc_macro2::Span) {
        // Another scope may be in another file.
        if self.scopes == 0 {
            self.findings.line = crate::source::line_of(span);
        }
    }

    fn block(&mut self, statements: &[Stmt]) -> Value {
        self.scoped(|flow| {
            let mut last = Value::Nothing;
            for statement in statements {
                last = flow.statement(statement);
            }
            last
        })
    }

    fn statement(&mut self, statement: &Stmt) -> Value {
        match statement {
            Stmt::Expr(expr, None) => return self.value(expr),
            Stmt::Macro(call) => return self.macro_call(&call.mac),
            Stmt::Expr(syn::Expr::MethodCall(call), _) => _ = self.method_call(call, Usage::Discarded),
            Stmt::Expr(expr, _) => _ = self.value(expr),
            Stmt::Local(local) => self.local(local),
            // Only a macro call still contains items.
            Stmt::Item(item) => self.visit_item(item),
        }
        Value::Nothing
    }

    fn local(&mut self, local: &syn::Local) {
        let mut value = Value::Nothing;
        if let Some(init) = &local.init {
            value = self.value(&init.expr);
            if let Some((_, otherwise)) = &init.diverge {
                self.value(otherwise);
            }
        }
        self.bind(&local.pat, value);
    }
}
