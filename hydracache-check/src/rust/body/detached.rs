//! Records the parts of a body that run apart from their function.

use std::mem;

use syn::Expr;
use syn::spanned::Spanned;

use super::Body;
use crate::model::completion::{Connection, Task};
use crate::rust::callees::Usage;
use crate::rust::known::Fate;
use crate::rust::tasks::{commits_outer_transaction, is_worker_loop, may_be_worker_loop};

impl Body<'_> {
    pub(super) fn visit_used(&mut self, expr: &Expr, usage: Usage) {
        // A loop inside a transaction changes nothing before the commit.
        let is_in_transaction =
            self.has_begun || self.effects.completion.transaction.takes == Connection::Transaction;
        let is_awaited = usage == Usage::Awaited;
        let fate = if is_awaited { Fate::Finishes } else { self.closures.fate_of(expr, &self.scope) };
        if self.scope.detaches(expr, usage) || fate == Fate::Outlives {
            self.visit_task(expr);
        } else if !is_in_transaction && is_worker_loop(expr) {
            self.visit_task(expr);
            self.effects.completion.has_worker_loop = true;
        } else if fate != Fate::Finishes || (!is_in_transaction && may_be_worker_loop(expr)) {
            let task = Task { is_left_to_caller: fate == Fate::LeftToCaller, ..self.task_of(expr) };
            self.effects.completion.possible_tasks.push(task);
        } else {
            self.visit_parts(expr, usage);
        }
    }

    pub(super) fn visit_task(&mut self, expr: &Expr) {
        let steps = self.effects.completion.steps.len();
        let loops = self.effects.completion.loops.len();
        let task = self.task_of(expr);
        self.effects.completion.steps.truncate(steps);
        self.effects.completion.loops.truncate(loops);
        self.effects.completion.last_steps.retain(|block| block.end <= steps);
        self.effects.tasks.push(task);
    }

    pub(super) fn task_of(&mut self, expr: &Expr) -> Task {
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
            sends_statement: self.scope.may_send_statement(expr),
            commits: commits_outer_transaction(expr),
            is_left_to_caller: false,
        };
        self.effects.callees.extend(outside);
        task
    }
}
