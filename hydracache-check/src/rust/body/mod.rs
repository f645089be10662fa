//! Walks one function's body, and collects its effects.

mod calls;
mod detached;
mod handed_on;
mod steps;

use syn::visit::{self, Visit};
use syn::{BinOp, Expr, Pat, Stmt};

use super::arguments::{Runs, add_result, hides_result, outcome_of, returns_early, returns_option};
use super::callees::Usage;
use super::closures::Closures;
use super::execution;
use super::index::Index;
use super::scope::{List, Scope, Types};
use super::strings::{Strings, is_builder};
use super::tasks::{Tracking, dropped_spawn};
use super::text::{arguments, without_conversions};
use crate::model::effects::Effects;
use crate::schema::Schema;
use crate::source::{FunctionId, is_written_out, last_word, macro_contents, untyped, words};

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

/// Each step runs for all functions before the next one begins. Without optimisation, the code of all three
/// does not fit into the processor's caches.
pub(super) fn read_all(index: &Index, schema: &Schema) -> Vec<Effects> {
    let all = 0..index.source.functions.len();
    let mut bodies: Vec<_> = all.map(|id| Body::of(index, id)).collect();
    for body in bodies.iter_mut().flatten() {
        body.visit_block(&body.scope.function.body);
    }
    bodies.into_iter().map(|body| body.map_or_default(|body| body.into_effects(schema))).collect()
}

struct Body<'a> {
    scope: Scope<'a>,
    effects: Effects,
    closures: Closures,
    strings: Strings,
    runs: Runs<'a>,
    tracking: Tracking,
    /// The current statement's spawn, if the statement drops its handle.
    dropped_spawn: Option<*const syn::ExprCall>,
    /// Whether it is inside such a task.
    is_detached: bool,
    /// How many queries so far were in a closure or a future, which a call around them may run.
    pending_queries: usize,
    /// The list whose elements the next closure gets.
    elements: Option<List>,
    /// Whether it has begun a transaction, and not yet committed it.
    has_begun: bool,
}

impl<'a> Body<'a> {
    /// `None` for a migration.
    fn of(index: &'a Index<'a>, id: FunctionId) -> Option<Self> {
        let function = index.function(id);
        if function.is_migration() {
            return None;
        }
        let mut scope = Scope::new(index, function);
        scope.declare_parameters();
        scope.hold_arguments();
        let shared = index.source.cached_option(function, "entries");
        let (outcome, returned_call) = outcome_of(&scope).unzip();
        let effects = Effects {
            outcome,
            hides_result: hides_result(&scope),
            returns_option: returns_option(&scope),
            returns_early: index.has_orm && returns_early(&function.body.stmts),
            completion: execution::read(&scope),
            shares_entries_of: shared.and_then(|path| scope.functions_at(&words(&path), None).pop()),
            ..Effects::default()
        };
        Some(Self {
            scope,
            effects,
            closures: Closures::default(),
            strings: Strings::default(),
            runs: Runs::of(id, returned_call),
            tracking: Tracking::Direct,
            dropped_spawn: None,
            is_detached: false,
            pending_queries: 0,
            elements: None,
            has_begun: false,
        })
    }

    fn into_effects(mut self, schema: &Schema) -> Effects {
        if !self.runs.is_empty() {
            add_result(&self.scope, &mut self.runs, self.effects.outcome.as_ref());
            self.runs.bind(&mut self.strings.texts);
        }
        let Effects { deferred, passed, completion, .. } = &self.effects;
        let has_work = !deferred.is_empty() || !passed.is_empty() || completion.takes_code;
        self.effects.signs.spawns_value |= has_work && self.scope.has_join_set();
        self.strings.add_statements(&self.scope, schema, &mut self.effects);
        self.effects
    }

    /// If the expression is a string, adds it and returns its index.
    fn add_string(&mut self, expr: &Expr) -> Option<usize> {
        let text = self.scope.text_of(expr)?;
        self.visit_holes(expr);
        Some(self.strings.add(expr, text, self.scope.variants_of(expr)))
    }

    /// Visits the parts of an expression that are not in its text.
    fn visit_holes(&mut self, expr: &Expr) {
        match without_conversions(expr) {
            Expr::Closure(closure) if closure.inputs.is_empty() => self.visit_holes(&closure.body),
            Expr::Lit(_) => {}
            _ if self.scope.text_of(expr).is_none() => self.visit_expr(expr),
            Expr::Macro(call) => arguments(&call.mac).iter().for_each(|part| self.visit_holes(part)),
            Expr::MethodCall(joined) if let Expr::Array(parts) = &*joined.receiver => {
                parts.elems.iter().for_each(|part| self.visit_holes(part));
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

    fn visit_parts(&mut self, expr: &Expr, usage: Usage) {
        self.runs.add(expr, usage, &self.scope);
        self.scope.add_operand(expr, &mut self.effects.operands);
        // A variable's string was added where it was declared.
        let is_variable = self.scope.variable(without_conversions(expr)).is_some() && !is_builder(expr);
        if !is_variable && self.add_string(expr).is_some() {
            return;
        }
        match expr {
            Expr::Path(path) if !is_variable => self.visit_mention(&path.path),
            Expr::Call(call) => self.visit_call(call, usage),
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
            Expr::Assign(new) => self.visit_assignment(&new.left, &new.right),
            Expr::Struct(built) => {
                built.fields.iter().for_each(|field| self.visit_handed_on(&field.expr));
                built.rest.iter().for_each(|rest| self.visit_expr(rest));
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
            Expr::While(_) | Expr::Loop(_) => self.in_loop(|body| visit::visit_expr(body, expr)),
            Expr::ForLoop(each) => self.in_scope(|body| body.visit_for(each)),
            Expr::Closure(closure) => self.deferred(|body| body.visit_closure(closure)),
            Expr::Async(_) => self.deferred(|body| visit::visit_expr(body, expr)),
            _ => visit::visit_expr(self, expr),
        }
    }

    fn deferred(&mut self, visit: impl FnOnce(&mut Self)) {
        let outside = self.tracking;
        if outside == Tracking::Direct {
            self.tracking = Tracking::Deferred;
        }
        self.in_scope(visit);
        self.tracking = outside;
    }

    fn visit_closure(&mut self, closure: &syn::ExprClosure) {
        closure.inputs.iter().for_each(|input| self.scope.declare(input, &Types::new()));
        if let (Some(list), Some(input)) = (self.elements.take(), closure.inputs.first()) {
            self.scope.hold_elements(input, &list);
        }
        self.visit_handed_on(&closure.body);
    }

    fn visit_let(&mut self, pattern: &Pat, value: &Expr) {
        // These come first, because the new variables may hide those that the value uses.
        let first = self.scope.variables.len();
        let held = self.scope.held_by(pattern, value);
        let prepared = self.scope.prepared_in(value);
        let first_run = self.runs.noted;
        self.visit_binding(pattern, value);
        self.scope.hold(held, first);
        if let (Pat::Ident(name), [variable]) = (untyped(pattern), &mut self.scope.variables[first..]) {
            variable.prepared = prepared;
            if name.mutability.is_none() && is_written_out(&name.ident) {
                variable.query = self.runs.take_query(value, first_run);
            }
            self.runs.add_let(variable);
        }
    }

    fn visit_for(&mut self, each: &syn::ExprForLoop) {
        let first = self.scope.variables.len();
        let held = self.scope.held_in_loop(&each.pat, &each.expr);
        let list = self.scope.list_of(&each.expr);
        self.visit_binding(&each.pat, &each.expr);
        self.scope.hold(held, first);
        if let Some(list) = list {
            self.scope.variables[first..].iter_mut().for_each(|element| element.list = None);
            self.scope.hold_elements(&each.pat, &list);
        }
        self.in_loop(|body| body.visit_block(&each.body));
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
        let usage = if matches!(pattern, Pat::Wild(_)) { Usage::Consumed } else { Usage::Other };
        if self.scope.detaches(value, usage) {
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
        let list = self.scope.list_of(value);
        let is_from_parameter = self.scope.is_from_parameter(value);
        let tags = self.scope.tags_of(value);
        let has_query = self.is_query(value);
        let first = self.scope.variables.len();
        self.scope.declare(pattern, &self.scope.types_of(value));
        self.scope.variables[first..].iter_mut().for_each(|variable| variable.has_query = has_query);

        let (Pat::Ident(declared), Some(variable)) = (untyped(pattern), self.scope.variables.last_mut())
        else {
            return;
        };
        if declared.mutability.is_some() {
            variable.builds = builds;
        } else {
            variable.text = text;
            variable.variants = variants;
            variable.list = list;
            variable.tags = tags;
            variable.is_from_parameter = is_from_parameter;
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
        let first = self.effects.completion.steps.len();
        self.in_scope(|body| visit::visit_block(body, block));
        if matches!(block.stmts.last(), Some(Stmt::Expr(Expr::Return(_), _)))
            && self.tracking == Tracking::Direct
        {
            let completion = &mut self.effects.completion;
            completion.last_steps.push(first..completion.steps.len());
        }
    }

    fn visit_stmt(&mut self, statement: &Stmt) {
        self.dropped_spawn = dropped_spawn(statement).map(std::ptr::from_ref);
        match statement {
            Stmt::Expr(expr, Some(_)) => self.visit_used(expr, Usage::Consumed),
            Stmt::Local(syn::Local { pat, init: None, .. }) => self.scope.declare(pat, &Types::new()),
            Stmt::Local(syn::Local { attrs, pat, init: Some(init), .. }) => {
                if let Some((_, otherwise)) = &init.diverge {
                    self.visit_expr(otherwise);
                }
                let first = self.scope.variables.len();
                self.visit_let(pat, &init.expr);
                // With another `cfg`, the name means an earlier variable.
                let is_conditional = attrs.iter().any(|attribute| attribute.path().is_ident("cfg"));
                if is_conditional {
                    self.scope.variables[first..].iter_mut().for_each(|variable| variable.value = None);
                }
                if matches!(untyped(pat), Pat::Ident(own) if is_conditional || !is_written_out(&own.ident)) {
                    self.scope.keep_hidden_text();
                }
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
                Stmt::Expr(expr, _) if name == "vec" && self.is_query(expr) => self.visit_handed_on(expr),
                _ => self.visit_stmt(&statement),
            }
        }
        self.scope.is_opaque = was_opaque;
    }
}
