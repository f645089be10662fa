//! Runs a migration on what the source shows, and records its statements in order.
//!
//! Unlike the walk of a query, it enters each helper with its arguments. Migrations often build their keys in
//! a helper or a loop, and a later statement may undo an earlier one.

use std::cell::OnceCell;
use std::collections::HashSet;
use std::mem;

use syn::visit::{self, Visit};
use syn::{Expr, FnArg, Lit, Pat, Stmt};

use super::builders::Builder;
use super::terms::Term;
use crate::model::effects::Names;
use crate::orm::catalog::Catalog;
use crate::source::{
    Function, FunctionId, Unreadable, last_word, macro_contents, name_of, read_text, ungrouped, words,
};

/// A migration that fills its tables may call much of the program, and that code may be recursive.
const MAX_CALLS: usize = 10_000;
const MAX_DEPTH: usize = 16;

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Runs {
    Certainly,
    Possibly,
}

#[derive(Default)]
pub(super) struct History {
    pub(super) scripts: Vec<String>,
    /// The table and the name of each key that a builder drops.
    pub(super) dropped_keys: Vec<(String, String)>,
    pub(super) computed_columns: Names,
    pub(super) maybe_computed_columns: Names,
    pub(super) unreadable: Vec<Unreadable>,
}

pub(super) struct Walk<'a> {
    pub(super) history: History,
    pub(super) visited: HashSet<FunctionId>,
    pub(super) catalog: &'a Catalog<'a>,
    pub(super) builders: Vec<Builder>,
    pub(super) has_computing_string: OnceCell<bool>,
    /// The running function comes last.
    stack: Vec<&'a Function>,
    pub(super) variables: Vec<(String, Term)>,
    calls: usize,
    /// How many branches are around the current statement. There a drop may not run, so it does not count.
    branches: usize,
    /// Whether the same holds for the rest of the migration, as after a `return`.
    may_have_ended: bool,
    /// How many early exits the running function has had.
    returns: usize,
}

impl<'a> Walk<'a> {
    pub(super) fn new(catalog: &'a Catalog<'a>) -> Self {
        Self {
            history: History::default(),
            visited: HashSet::new(),
            catalog,
            builders: Vec::new(),
            has_computing_string: OnceCell::new(),
            stack: Vec::new(),
            variables: Vec::new(),
            calls: 0,
            branches: 0,
            may_have_ended: false,
            returns: 0,
        }
    }

    pub(super) fn run(&mut self, function: FunctionId, runs: Runs) {
        self.calls = 0;
        self.may_have_ended = runs == Runs::Possibly;
        self.enter(function, Vec::new());
        // The walk has lost track of these, but they were built to be run.
        self.may_have_ended = true;
        for id in 0..self.builders.len() {
            if self.builders[id].is_pending {
                self.execute(&Term::Builder(id));
            }
        }
        self.builders.clear();
    }

    pub(super) fn enter(&mut self, id: FunctionId, arguments: Vec<Term>) -> Term {
        self.calls += 1;
        if self.calls > MAX_CALLS || self.stack.len() == MAX_DEPTH {
            return Term::Unknown;
        }
        let function = &self.catalog.source.functions[id];
        self.visited.insert(id);
        self.stack.push(function);
        let outer = mem::take(&mut self.variables);
        let mut arguments = arguments.into_iter();
        for input in function.inputs() {
            let argument = arguments.next().unwrap_or_default();
            if let FnArg::Typed(parameter) = input {
                self.bind(&parameter.pat, &argument);
            }
        }
        let returns = self.returns;
        let result = self.block(&function.body.stmts);
        self.variables = outer;
        self.stack.pop();
        // Another `return` may give another name or action.
        if mem::replace(&mut self.returns, returns) == returns { result } else { Term::Unknown }
    }

    pub(super) fn function(&self) -> &'a Function {
        self.stack[self.stack.len() - 1]
    }

    pub(super) fn is_certain(&self) -> bool {
        self.branches == 0 && !self.may_have_ended
    }

    fn block(&mut self, statements: &[Stmt]) -> Term {
        let outer = self.variables.len();
        let mut last = Term::Unknown;
        for statement in statements {
            last = Term::Unknown;
            match statement {
                Stmt::Expr(expr, _) => last = self.term(expr),
                Stmt::Macro(call) => last = self.macro_call(&call.mac),
                Stmt::Local(local) => {
                    let value = local.init.as_ref().map_or_default(|init| self.term(&init.expr));
                    if let Some((_, otherwise)) = local.init.as_ref().and_then(|init| init.diverge.as_ref()) {
                        self.visit_expr(otherwise);
                    }
                    self.bind(&local.pat, &value);
                }
                Stmt::Item(_) => {}
            }
        }
        self.variables.truncate(outer);
        last
    }

    fn bind(&mut self, pattern: &Pat, value: &Term) {
        match (pattern, value) {
            // Code that the walk does not follow may change a mutable name or list.
            (Pat::Ident(name), _) if name.mutability.is_none() || matches!(value, Term::Builder(_)) => {
                self.variables.push((name_of(&name.ident), value.clone()));
            }
            (Pat::Type(syn::PatType { pat, .. }) | Pat::Reference(syn::PatReference { pat, .. }), _) => {
                self.bind(pat, value);
            }
            (Pat::Tuple(tuple), Term::List(parts)) if parts.len() == tuple.elems.len() => {
                tuple.elems.iter().zip(parts).for_each(|(element, part)| self.bind(element, part));
            }
            _ => self.visit_pat(pattern),
        }
    }

    pub(super) fn term(&mut self, expr: &Expr) -> Term {
        let expr = ungrouped(expr);
        match expr {
            Expr::Lit(syn::ExprLit { lit: Lit::Str(text), .. }) => self.string(text.value()),
            Expr::Path(path) => self.path(&words(&path.path)),
            Expr::Call(call) => self.call(call),
            Expr::MethodCall(call) => self.method_call(call),
            Expr::Macro(call) => self.macro_call(&call.mac),
            Expr::Reference(syn::ExprReference { expr, .. })
            | Expr::Await(syn::ExprAwait { base: expr, .. })
            | Expr::Try(syn::ExprTry { expr, .. })
            | Expr::Unary(syn::ExprUnary { expr, .. }) => self.term(expr),
            Expr::Block(inner) => self.block(&inner.block.stmts),
            Expr::Tuple(syn::ExprTuple { elems, .. }) | Expr::Array(syn::ExprArray { elems, .. }) => {
                Term::List(elems.iter().map(|element| self.term(element)).collect())
            }
            Expr::ForLoop(each) => self.each(each),
            _ => self.branch(expr),
        }
    }

    /// Any other expression, whose parts may not run.
    fn branch(&mut self, expr: &Expr) -> Term {
        let outer = self.variables.len();
        self.branches += 1;
        visit::visit_expr(self, expr);
        self.branches -= 1;
        self.variables.truncate(outer);
        if matches!(expr, Expr::Return(_) | Expr::Break(_) | Expr::Continue(_)) {
            self.may_have_ended = true;
            self.returns += 1;
        }
        Term::Unknown
    }

    fn each(&mut self, each: &syn::ExprForLoop) -> Term {
        let (elements, branches) = match self.term(&each.expr) {
            Term::List(elements) => (elements, 0),
            _ => (vec![Term::Unknown], 1),
        };
        let outer = self.variables.len();
        self.branches += branches;
        for element in &elements {
            self.bind(&each.pat, element);
            self.block(&each.body.stmts);
            self.variables.truncate(outer);
        }
        self.branches -= branches;
        Term::Unknown
    }

    /// A string may be SQL that adds a key which a builder drops, or the reverse.
    fn string(&mut self, text: String) -> Term {
        if self.is_certain() || !text.to_lowercase().contains("drop ") {
            self.history.scripts.push(text.clone());
        }
        Term::Name(text)
    }

    fn macro_call(&mut self, call: &syn::Macro) -> Term {
        let code = macro_contents(call).0;
        let parts: Vec<_> = code.iter().map(|part| self.block(std::slice::from_ref(part))).collect();
        match (&*last_word(&call.path), &parts[..]) {
            ("vec", _) => Term::List(parts),
            ("include_str", [Term::Name(name)]) => {
                let file = &self.catalog.source.files[self.function().file];
                read_text(&file.path.with_file_name(name)).map_or(Term::Unknown, |text| self.string(text))
            }
            _ => Term::Unknown,
        }
    }
}

/// Reaches the parts of the expressions that have no rule.
impl Visit<'_> for Walk<'_> {
    fn visit_expr(&mut self, expr: &Expr) {
        self.term(expr);
    }

    fn visit_block(&mut self, block: &syn::Block) {
        self.block(&block.stmts);
    }

    fn visit_pat_ident(&mut self, variable: &syn::PatIdent) {
        self.variables.push((name_of(&variable.ident), Term::Unknown));
    }
}
