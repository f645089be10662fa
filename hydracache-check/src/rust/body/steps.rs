//! Records the order of a body's queries, commits and waits.

use syn::{Expr, Ident};

use super::Body;
use crate::model::completion::Step;
use crate::rust::callees::Usage;
use crate::rust::tasks::Tracking;
use crate::source::{line_of, name_of, ungrouped};
use crate::vocabulary::drivers;

impl Body<'_> {
    /// For a call of another crate's function or method.
    pub(super) fn add_foreign_step(
        &mut self,
        at: &Ident,
        arguments: &[&Expr],
        usage: Usage,
        pending_before: usize,
    ) {
        let name = name_of(at);
        let is_awaited = usage == Usage::Awaited;
        let is_query = drivers::waits_for_database(&name) && (is_awaited || !drivers::makes_statement(&name));
        let runs_transaction = ends_with_closure(arguments) && drivers::begins_transaction(&name);
        // `select!` awaits its branches without `.await`.
        let waits_unawaited = blocks(&name, arguments.len()) || (self.scope.is_opaque && name == "tick");
        let step = if name == "commit" || runs_transaction {
            Step::Commit
        } else if drivers::opens_transaction(&name) {
            Step::Begin
        } else if is_query || self.wraps_query(usage, pending_before) {
            Step::Query { line: line_of(at.span()) }
        } else if waits_unawaited || (is_awaited && !is_brief(&name, arguments)) {
            Step::Wait(name)
        } else {
            return;
        };
        self.effects.completion.steps.push(step);
        if is_query && (!is_awaited || self.tracking != Tracking::Direct) {
            self.pending_queries += 1;
        }
    }

    /// Whether a call runs a query in its receiver or an argument, as `db.call(|db| db.execute(..))` does.
    pub(super) fn wraps_query(&self, usage: Usage, pending_before: usize) -> bool {
        self.pending_queries > pending_before && usage == Usage::Awaited
    }

    pub(super) fn in_loop(&mut self, visit: impl FnOnce(&mut Self)) {
        let first = self.effects.completion.steps.len();
        self.in_scope(visit);
        let completion = &mut self.effects.completion;
        completion.loops.push(first..completion.steps.len());
    }
}

fn ends_with_closure(arguments: &[&Expr]) -> bool {
    matches!(arguments.last().copied().map(ungrouped), Some(Expr::Closure(_)))
}

/// Whether it waits for a timer, a channel, a thread, a process or an HTTP request, even without `.await`.
fn blocks(name: &str, arguments: usize) -> bool {
    match name {
        "sleep" | "recv_timeout" => arguments == 1,
        "blocking_recv" | "call" | "join" | "output" | "recv" | "send" | "wait" | "wait_with_output" => {
            arguments == 0
        }
        _ => false,
    }
}

/// Locks, the cache's own methods, and the combinators that only wait for the calls inside them.
fn is_brief(name: &str, arguments: &[&Expr]) -> bool {
    match name {
        // That of a pool takes no URL.
        "get" => return arguments.is_empty(),
        // The closure may call a helper with queries.
        "block" | "spawn_blocking" => return ends_with_closure(arguments),
        _ => {}
    }
    drivers::manages_connection(name)
        || name.starts_with("invalidate")
        || matches!(name, "lock" | "read" | "write" | "yield_now" | "put" | "remove" | "flush" | "drain")
        || matches!(name, "boxed" | "instrument" | "pin" | "timeout" | "tracked" | "untracked")
        || matches!(name, "join" | "join_all" | "try_join" | "try_join_all" | "run" | "scope")
        || matches!(name, "collect" | "next" | "try_collect" | "try_next")
        || matches!(name, "and_then" | "map" | "map_err" | "map_ok")
}
