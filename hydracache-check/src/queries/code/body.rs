//! Walks one function's body, and collects its effects.

use std::mem;

use syn::spanned::Spanned;
use syn::visit::{self, Visit};
use syn::{BinOp, Expr, ExprCall, ExprMethodCall, Pat, Stmt};

use super::bindings::Runs;
use super::calls::{Callees, Usage};
use super::closures::{Closures, Fate};
use super::completion::{self, Known};
use super::index::Index;
use super::scope::{Scope, Types};
use super::strings::{Strings, is_builder};
use super::tasks::{is_worker_loop, may_be_worker_loop, sends_statement};
use super::text::{arguments, without_conversions};
use super::transactions::begins_transaction;
use crate::queries::completion::Connection;
use crate::queries::effects::{Effects, Invalidation, Task};
use crate::schema::Schema;
use crate::source::{FunctionId, FunctionKind, last_word, macro_contents, name_of, words};

/// The macros and methods whose strings are for people, as in `.context("delete from users")`.
const MESSAGES: [&str; 17] = [
    "anyhow",
    "bail",
    "context",
    "debug",
    "ensure",
    "eprintln",
    "error",
    "expect",
    "eyre",
    "info",
    "info_span",
    "panic",
    "println",
    "trace",
    "warn",
    "with_context",
    "wrap_err",
];

pub(super) fn read(index: &Index, id: FunctionId, schema: &Schema, known: &Known) -> Effects {
    let function = index.function(id);
    if function.is_migration() {
        return Effects::default();
    }
    let mut scope = Scope::new(index, function);
    scope.declare_parameters();
    scope.hold_arguments();
    let shared = index.source.cached_option(function, "entries");
    let effects = Effects {
        completion: completion::read(&scope, known),
        shares_entries_of: shared.and_then(|path| scope.functions_at(&words(&path), None).pop()),
        ..Effects::default()
    };
    let closures = Closures::new(&known.parameters);
    let mut body = Body {
        scope,
        effects,
        closures,
        strings: Strings::default(),
        runs: Runs::of(id),
        is_untracked: false,
        has_begun: false,
    };
    body.visit_block(&function.body);
    Effects { statements: body.strings.into_statements(body.runs, &body.scope, schema), ..body.effects }
}

struct Body<'a> {
    scope: Scope<'a>,
    effects: Effects,
    closures: Closures<'a>,
    strings: Strings,
    runs: Runs,
    is_untracked: bool,
    /// Whether it has begun a transaction, and not yet committed it.
    has_begun: bool,
}

impl Body<'_> {
    /// If the expression is a string, adds it and returns its index.
    fn add_string(&mut self, expr: &Expr) -> Option<usize> {
        let text = self.scope.text_of(expr)?;
        self.visit_holes(expr);
        let at = self.strings.add(expr, text);
        self.strings.set_variants(at, self.scope.variants_of(expr));
        Some(at)
    }

    /// Visits the parts of an expression that are not in its text.
    fn visit_holes(&mut self, expr: &Expr) {
        match without_conversions(expr) {
            Expr::Closure(closure) if closure.inputs.is_empty() => self.visit_holes(&closure.body),
            _ if self.scope.text_of(expr).is_none() => self.visit_expr(expr),
            Expr::Macro(call) => arguments(&call.mac).iter().for_each(|part| self.visit_holes(part)),
            Expr::MethodCall(joined) => {
                if let Expr::Array(parts) = &*joined.receiver {
                    parts.elems.iter().for_each(|part| self.visit_holes(part));
                }
            }
            Expr::Binary(sum) => {
                self.visit_holes(&sum.left);
                self.visit_holes(&sum.right);
            }
            _ => {}
        }
    }

    fn append(&mut self, receiver: &Expr, piece: &Expr) {
        self.strings.append(receiver, piece, self.scope.text_of(piece), &mut self.scope);
        self.visit_holes(piece);
    }

    /// For a call whose arguments are not known.
    fn add_callees(&mut self, callees: &[FunctionId]) {
        self.add_call(callees, []);
    }

    fn add_call<'e>(&mut self, callees: &[FunctionId], arguments: impl IntoIterator<Item = &'e Expr>) {
        if callees.is_empty() {
            return;
        }
        let values: Vec<_> = arguments.into_iter().map(|argument| self.scope.value_of(argument)).collect();
        for &callee in callees {
            self.effects.calls.entry(callee).or_default().push(values.clone());
        }
        self.effects.callees.extend(callees);
        if self.is_untracked {
            self.effects.untracked.extend(callees);
        }
    }

    fn add_handle_call(&mut self, functions: &[FunctionId], method: &str) {
        if matches!(method, "invalidate" | "clear" | "put" | "expire" | "refresh") {
            self.effects.invalidations.extend(functions.iter().copied().map(Invalidation::Function));
        }
        if matches!(method, "fetch" | "one" | "get_many" | "peek" | "find" | "refresh" | "uncached") {
            self.add_callees(functions);
        }
        if method == "uncached" {
            self.effects.untracked.extend(functions);
        }
    }

    /// A constant, or a function that is used as a value.
    fn visit_mention(&mut self, path: &syn::Path) {
        for id in self.scope.functions_at(&words(path), None) {
            if self.scope.index.function(id).kind == FunctionKind::Function {
                self.effects.passed.insert(id);
            } else {
                self.add_callees(&[id]);
            }
        }
    }

    fn visit_call(&mut self, call: &ExprCall) {
        let (Expr::Path(callee), None) = (&*call.func, self.scope.variable(&call.func)) else {
            return visit::visit_expr_call(self, call);
        };
        let path = words(&callee.path);
        let Some((name, parent)) = path.split_last() else { return };
        self.add_call(&self.scope.functions_at(&path, Some(call.args.len())), &call.args);
        self.add_handle_call(&self.scope.handles_at(parent), name);

        let is_untracked = self.scope.hides_reads(&path).unwrap_or(self.is_untracked);
        let outside = mem::replace(&mut self.is_untracked, is_untracked);
        let before = self.strings.len();
        call.args.iter().for_each(|argument| self.visit_expr(argument));
        self.is_untracked = outside;
        if name == "sql_query" {
            self.strings.note_sql_query(before);
        }
    }

    fn visit_method_call(&mut self, call: &ExprMethodCall, usage: Usage) {
        self.visit_expr(&call.receiver);
        let name = name_of(&call.method);
        self.strings.continue_sql_query(call, &self.scope);
        self.has_begun |= begins_transaction(&name);
        let handles = self.scope.handles_of(&call.receiver);
        match self.scope.callees_of(call, usage) {
            _ if !handles.is_empty() => self.add_handle_call(&handles, &name),
            Callees::Known(callees) => {
                self.add_call(&callees, [&*call.receiver].into_iter().chain(&call.args))
            }
            Callees::Ambiguous => drop(self.effects.ambiguous.insert((name.clone(), call.args.len() + 1))),
            Callees::Foreign => self.effects.invalidations.extend(self.scope.invalidations_of(call)),
        }
        for argument in &call.args {
            match &*name {
                "push" | "push_str" | "push_unseparated" => self.append(&call.receiver, argument),
                name if MESSAGES.contains(&name) => self.visit_holes(argument),
                _ => self.visit_expr(argument),
            }
        }
        let has_closure = matches!(call.args.last(), Some(Expr::Closure(_)));
        if name == "commit" || (has_closure && begins_transaction(&name)) {
            self.has_begun = false;
        }
    }

    fn visit_used(&mut self, expr: &Expr, usage: Usage) {
        // A loop inside a transaction changes nothing before the commit.
        let is_in_transaction =
            self.has_begun || self.effects.completion.transaction.takes == Connection::Transaction;
        let fate = self.closures.fate_of(expr, &self.scope);
        if self.scope.detaches(expr, matches!(usage, Usage::Consumed)) || fate == Fate::Outlives {
            self.visit_task(expr);
        } else if !is_in_transaction && is_worker_loop(expr) {
            self.visit_task(expr);
            self.effects.completion.has_worker_loop = true;
        } else if fate == Fate::Unknown || (!is_in_transaction && may_be_worker_loop(expr)) {
            let task = self.task_of(expr);
            self.effects.completion.possible_tasks.push(task);
        } else {
            self.visit_parts(expr, usage);
        }
    }

    fn visit_task(&mut self, expr: &Expr) {
        let task = self.task_of(expr);
        self.effects.tasks.push(task);
    }

    fn task_of(&mut self, expr: &Expr) -> Task {
        let outside = mem::take(&mut self.effects.callees);
        let invalidations = self.effects.invalidations.len();
        let has_worker_loop = self.effects.completion.has_worker_loop;
        self.visit_parts(expr, Usage::Other);
        self.effects.completion.has_worker_loop = has_worker_loop;
        let span = expr.span();
        let task = Task {
            lines: span.start().line..=span.end().line,
            callees: self.effects.callees.clone(),
            has_invalidation: self.effects.invalidations.len() > invalidations,
            sends_statement: sends_statement(expr),
        };
        self.effects.callees.extend(outside);
        task
    }

    fn visit_parts(&mut self, expr: &Expr, usage: Usage) {
        self.runs.add(expr, usage, &self.scope);
        // A variable's string was added where it was declared.
        let is_variable = self.scope.variable(without_conversions(expr)).is_some() && !is_builder(expr);
        if !is_variable && self.add_string(expr).is_some() {
            return;
        }
        match expr {
            Expr::Path(path) if !is_variable => self.visit_mention(&path.path),
            Expr::Call(call) => self.visit_call(call),
            Expr::MethodCall(call) => self.visit_method_call(call, usage),
            Expr::Await(future) => self.visit_used(&future.base, Usage::Awaited),
            Expr::Try(result) => self.visit_used(&result.expr, Usage::Consumed),
            Expr::Binary(sum) if matches!(sum.op, BinOp::AddAssign(_)) => self.append(&sum.left, &sum.right),
            Expr::Reference(lent) if is_variable && lent.mutability.is_some() => {
                self.append(expr, &lent.expr);
            }
            Expr::Assign(new) if self.strings.built_by(&new.left, &self.scope).is_some() => {
                self.append(&new.left, &new.right);
            }
            Expr::Let(binding) => self.visit_let(&binding.pat, &binding.expr),
            Expr::If(choice) => {
                self.in_scope(|body| {
                    body.visit_expr(&choice.cond);
                    body.visit_block(&choice.then_branch);
                });
                choice.else_branch.iter().for_each(|(_, otherwise)| self.visit_expr(otherwise));
            }
            Expr::Match(choice) => {
                self.visit_expr(&choice.expr);
                choice.arms.iter().for_each(|arm| self.visit_arm_of(&choice.expr, arm));
            }
            Expr::While(_) => self.in_scope(|body| visit::visit_expr(body, expr)),
            Expr::ForLoop(each) => self.in_scope(|body| {
                body.visit_binding(&each.pat, &each.expr);
                body.visit_block(&each.body);
            }),
            Expr::Closure(closure) => self.in_scope(|body| {
                closure.inputs.iter().for_each(|input| body.scope.declare(input, &Types::new()));
                body.visit_expr(&closure.body);
            }),
            _ => visit::visit_expr(self, expr),
        }
    }

    fn visit_let(&mut self, pattern: &Pat, value: &Expr) {
        let first = self.scope.variables.len();
        let held = self.scope.held_by(pattern, value);
        let prepared = self.scope.prepared_in(value);
        self.visit_binding(pattern, value);
        self.scope.hold(held, first);
        self.runs.add_let(pattern, prepared, &mut self.scope, first);
    }

    fn visit_arm_of(&mut self, matched: &Expr, arm: &syn::Arm) {
        self.in_scope(|body| {
            let first = body.scope.variables.len();
            let held = body.scope.held_by(&arm.pat, matched);
            body.scope.declare(&arm.pat, &Types::new());
            body.scope.hold(held, first);
            visit::visit_arm(body, arm);
        });
    }

    fn visit_binding(&mut self, pattern: &Pat, value: &Expr) {
        if self.scope.detaches(value, matches!(pattern, Pat::Wild(_))) {
            return self.visit_task(value);
        }
        let mut builds = self.add_string(value);
        if builds.is_none() {
            self.visit_expr(value);
        }
        if matches!(value, Expr::MethodCall(call) if call.method == "separated") {
            builds = self.strings.built_by(value, &self.scope);
        }
        let text = self.scope.text_of(value);
        let variants = self.scope.variants_of(value);
        let tags = self.scope.tags_of(value);
        self.scope.declare(pattern, &self.scope.types_of(value));

        let untyped = if let Pat::Type(typed) = pattern { &typed.pat } else { pattern };
        let (Pat::Ident(declared), Some(variable)) = (untyped, self.scope.variables.last_mut()) else {
            return;
        };
        if declared.mutability.is_some() {
            variable.builds = builds;
        } else {
            variable.text = text;
            variable.variants = variants;
            variable.tags = tags;
        }
    }

    fn in_scope(&mut self, visit: impl FnOnce(&mut Self)) {
        let outside = self.scope.variables.len();
        visit(self);
        self.scope.variables.truncate(outside);
    }
}

impl Visit<'_> for Body<'_> {
    fn visit_attribute(&mut self, _: &syn::Attribute) {}

    fn visit_expr(&mut self, expr: &Expr) {
        self.visit_used(expr, Usage::Other);
    }

    fn visit_block(&mut self, block: &syn::Block) {
        self.in_scope(|body| visit::visit_block(body, block));
    }

    fn visit_stmt(&mut self, statement: &Stmt) {
        match statement {
            Stmt::Expr(expr, Some(_)) => self.visit_used(expr, Usage::Consumed),
            Stmt::Local(syn::Local { pat, init: None, .. }) => self.scope.declare(pat, &Types::new()),
            Stmt::Local(syn::Local { pat, init: Some(init), .. }) => {
                if let Some((_, otherwise)) = &init.diverge {
                    self.visit_expr(otherwise);
                }
                self.visit_let(pat, &init.expr);
            }
            _ => visit::visit_stmt(self, statement),
        }
    }

    fn visit_macro(&mut self, call: &syn::Macro) {
        let name = last_word(&call.path);
        self.add_callees(self.scope.index.macros(&name));
        let is_write = matches!(&*name, "write" | "writeln");
        if is_write
            && let [target, format @ ..] = &arguments(call)[..]
            && let Some(template) = format.first()
        {
            self.strings.append(target, template, self.scope.formatted(format), &mut self.scope);
        }
        let (code, unread) = macro_contents(call);
        // A syntax of its own may declare variables, as that of `select!` does.
        let was_opaque = self.scope.is_opaque;
        self.scope.is_opaque |= !unread.is_empty();
        for statement in code {
            match &statement {
                Stmt::Expr(expr, _) if is_write || MESSAGES.contains(&&*name) => self.visit_holes(expr),
                _ => self.visit_stmt(&statement),
            }
        }
        self.scope.is_opaque = was_opaque;
    }
}
