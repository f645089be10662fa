//! Records the calls in a body.

use std::collections::BTreeSet;
use std::{mem, ptr};

use syn::visit::{self, Visit};
use syn::{Expr, ExprCall, ExprMethodCall, Ident};

use super::handed_on::is_wrapper;
use super::{Body, MESSAGES};
use crate::model::completion::Step;
use crate::model::effects::Invalidation;
use crate::rust::callees::{Callees, Usage};
use crate::rust::tasks::{Tracking, is_spawn};
use crate::source::{
    FunctionId, FunctionKind, is_written_out, last_word, line_of, name_of, ungrouped, words,
};
use crate::tokens;
use crate::vocabulary::drivers::{self, begins_transaction};
use crate::vocabulary::signs;

impl Body<'_> {
    /// For a call whose arguments are not known.
    pub(super) fn add_callees(&mut self, callees: &[FunctionId]) {
        self.add_call(callees, &[], Usage::Awaited);
    }

    fn add_call(&mut self, callees: &[FunctionId], arguments: &[&Expr], usage: Usage) {
        if callees.is_empty() {
            return;
        }
        let held =
            |argument| self.scope.value_of(argument).or_else(|| self.scope.returned_after_call(argument));
        let values: Vec<_> = arguments.iter().copied().map(held).collect();
        let pools: BTreeSet<_> =
            (0..arguments.len()).filter(|&at| self.scope.is_pool(arguments[at])).collect();
        for &callee in callees {
            self.effects.calls.entry(callee).or_default().push(values.clone());
            self.effects.pools.entry(callee).or_insert_with(|| pools.clone()).retain(|at| pools.contains(at));
            let is_future = self.scope.index.function(callee).is_async() && usage != Usage::Awaited;
            match self.tracking {
                Tracking::Untracked if self.is_detached => {
                    *self.effects.detached.entry(callee).or_default() += 1;
                }
                Tracking::Untracked => drop(self.effects.untracked.insert(callee)),
                Tracking::Direct if !is_future => {}
                Tracking::Direct | Tracking::Deferred => drop(self.effects.deferred.insert(callee)),
                Tracking::Tracked => {}
            }
        }
        self.effects.callees.extend(callees);
    }

    /// Call it after the arguments, because they run first. `pending` is the count from before them.
    fn finish_call(
        &mut self,
        at: &Ident,
        callees: &[FunctionId],
        arguments: &[&Expr],
        usage: Usage,
        pending: usize,
    ) {
        let name = name_of(at);
        if callees.is_empty() {
            self.add_foreign_step(at, arguments, usage, pending);
            self.add_signs_of_arguments(&name, arguments);
            return;
        }
        if let [callee] = callees
            && is_written_out(at)
        {
            self.effects.only_callees.insert(at.span().start(), *callee);
        }
        let wraps_query = self.wraps_query(usage, pending);
        let completion = &mut self.effects.completion;
        completion.transaction.lent_to.resolve(&name, at.span(), callees);
        completion.transaction.passed_to.resolve(&name, at.span(), callees);
        let line = line_of(at.span());
        completion.steps.push(if wraps_query {
            Step::Query { line }
        } else {
            Step::Call { line, callees: callees.to_vec() }
        });
    }

    fn add_signs_of_arguments(&mut self, name: &str, arguments: &[&Expr]) {
        let Some(first) = arguments.first() else { return };
        if is_spawn(name) {
            let is_variable = self.scope.variable(ungrouped(first)).is_some();
            self.effects.signs.spawns_value |= is_variable || self.effects.completion.takes_code;
        }
        // A single word is not read as SQL, but `Expr::cust("current_date")` shows that it is.
        if (name == "sql" || name.starts_with("cust"))
            && let Some(text) = self.scope.text_of(first)
            && let Some(clock) =
                tokens::statements(&text).first().and_then(|sql| signs::clock_in_sql(&sql.words(), &text))
        {
            self.effects.signs.clock.get_or_insert(clock);
        }
    }

    /// For a path that is not one of the program's functions or variables.
    fn add_signs_of_path(&mut self, path: &[String], call: Option<&ExprCall>) {
        let is_called = call.is_some();
        let found = &mut self.effects.signs;
        if signs::is_clock_in_code(path, is_called) {
            found.clock.get_or_insert_with(|| path[path.len().saturating_sub(2)..].join("::"));
        }
        found.takes_advisory_lock |= path.iter().any(|word| word == "PgAdvisoryLock");
        found.advances_sequence |= path.last().is_some_and(|name| name == "nextval");
        found.spawns_value |= !is_called && path.last().is_some_and(|name| is_spawn(name));
    }

    fn add_handle_call(&mut self, functions: &[FunctionId], method: &str) {
        if matches!(method, "invalidate" | "clear" | "put" | "expire" | "refresh") {
            self.effects.invalidations.extend(functions.iter().copied().map(Invalidation::Function));
        }
        if matches!(method, "fetch" | "one" | "peek" | "find" | "refresh" | "uncached") {
            self.add_callees(functions);
        }
        if method == "uncached" {
            self.effects.untracked.extend(functions);
        }
    }

    /// A constant, or a function that is used as a value.
    pub(super) fn visit_mention(&mut self, path: &syn::Path) {
        let path = words(path);
        let found = self.scope.functions_at(&path, None);
        if found.is_empty() && !self.scope.is_opaque {
            self.add_signs_of_path(&path, None);
        }
        for id in found {
            if self.scope.index.function(id).kind == FunctionKind::Function {
                self.effects.passed.insert(id);
            } else {
                self.add_callees(&[id]);
            }
        }
    }

    pub(super) fn visit_call(&mut self, call: &ExprCall, usage: Usage) {
        let (Expr::Path(callee), None) = (&*call.func, self.scope.variable(&call.func)) else {
            return visit::visit_expr_call(self, call);
        };
        let path = words(&callee.path);
        let (Some((name, parent)), Some(last)) = (path.split_last(), callee.path.segments.last()) else {
            return;
        };
        let arguments = Vec::from_iter(&call.args);
        let mut callees = self.scope.functions_at(&path, Some(arguments.len()));
        self.add_call(&callees, &arguments, usage);
        let handles = self.scope.handles_at(parent);
        self.add_handle_call(&handles, name);
        callees.extend(handles);
        if callees.is_empty() {
            self.add_signs_of_path(&path, Some(call));
        }

        let inside = self.scope.tracking_in(&path).unwrap_or(self.tracking);
        let outside = mem::replace(&mut self.tracking, inside);
        let was_detached = self.is_detached;
        self.is_detached |= self.dropped_spawn.take_if(|own| ptr::eq(*own, call)).is_some();
        let before = self.strings.texts.len();
        let pending = self.pending_queries;
        let visit = if is_wrapper(name) { Self::visit_expr } else { Self::visit_handed_on };
        call.args.iter().for_each(|argument| visit(self, argument));
        self.tracking = outside;
        self.is_detached = was_detached;
        if name == "sql_query" {
            self.strings.note_sql_query(before);
        }
        self.finish_call(&last.ident, &callees, &arguments, usage, pending);
    }

    pub(super) fn visit_method_call(&mut self, call: &ExprMethodCall, usage: Usage) {
        let pending = self.pending_queries;
        self.visit_expr(&call.receiver);
        let name = name_of(&call.method);
        self.strings.continue_sql_query(call, &self.scope);
        self.has_begun |= begins_transaction(&name);
        let callees = self.scope.callees_of(call, usage);
        let runs_argument = drivers::runs_argument(&name) && !matches!(callees, Callees::Known(_));
        let callees = self.add_method_call(call, callees, usage);

        let outside = self.tracking;
        if callees.is_empty() && is_spawn(&name) && outside != Tracking::Untracked {
            // A group of tasks collects results, but a task on a runtime's handle often only warms the cache.
            let may_be_detached = usage != Usage::Awaited
                && self.scope.is_runtime_handle(&call.receiver)
                && !self.closures.is_awaited(call, &self.scope);
            self.effects.signs.spawns_value |= may_be_detached;
            self.tracking = if may_be_detached { Tracking::Deferred } else { Tracking::Untracked };
        }
        for argument in &call.args {
            match &*name {
                _ if !runs_argument && self.is_query(argument) => self.visit_handed_on(argument),
                "push" | "push_str" | "push_unseparated" => self.append(&call.receiver, argument),
                "for_each" | "map" | "try_for_each" if matches!(argument, Expr::Closure(_)) => {
                    self.elements = self.scope.list_of(&call.receiver);
                    self.visit_expr(argument);
                }
                name if MESSAGES.contains(&name) => self.visit_holes(argument),
                _ => self.visit_expr(argument),
            }
        }
        self.tracking = outside;
        self.finish_call(&call.method, &callees, &Vec::from_iter(&call.args), usage, pending);
        let has_closure = matches!(call.args.last(), Some(Expr::Closure(_)));
        if name == "commit" || (has_closure && begins_transaction(&name)) {
            self.has_begun = false;
        }
    }

    /// Returns the program's functions that the call may mean.
    fn add_method_call(&mut self, call: &ExprMethodCall, callees: Callees, usage: Usage) -> Vec<FunctionId> {
        let name = &*name_of(&call.method);
        let handles = self.scope.handles_of(&call.receiver);
        match callees {
            _ if !handles.is_empty() => {
                self.add_handle_call(&handles, name);
                handles
            }
            Callees::Known(callees) => {
                let arguments: Vec<_> = [&*call.receiver].into_iter().chain(&call.args).collect();
                self.add_call(&callees, &arguments, usage);
                callees
            }
            Callees::Ambiguous(callees) => {
                self.effects.ambiguous.insert((name.to_owned(), call.args.len() + 1));
                // Without `.await`, such a call is rather that of a collection or a row.
                let index = self.scope.index;
                let fits = |id: &FunctionId| usage == Usage::Awaited || !index.function(*id).is_async();
                self.effects.possible_callees.extend(callees.iter().copied().filter(fits));
                callees
            }
            Callees::Foreign => {
                self.effects.invalidations.extend(self.scope.invalidations_of(call));
                self.effects.possible_callees.extend(self.scope.namesakes_of(call, name, usage));
                let is_since_epoch =
                    matches!(&*call.receiver, Expr::Path(start) if last_word(&start.path) == "UNIX_EPOCH");
                if call.args.is_empty() && (name == "now" || (name == "elapsed" && is_since_epoch)) {
                    self.effects.signs.clock.get_or_insert_with(|| format!("{name}()"));
                }
                Vec::new()
            }
        }
    }
}
