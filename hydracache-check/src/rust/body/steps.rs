//! Records the order of a body's queries, commits and waits.

use proc_macro2::Ident;

use super::Body;
use crate::model::completion::Step;
use crate::rust::tasks::Tracking;
use crate::source::line_of;
use crate::vocabulary::drivers;

impl Body<'_> {
    /// For a call of another crate's function or method.
    pub(super) fn add_foreign_step(&mut self, name: &str, at: &Ident, call: ForeignCall) {
        let is_query =
            drivers::waits_for_database(name) && (call.is_awaited || !drivers::makes_statement(name));
        if is_query && (!call.is_awaited || self.tracking != Tracking::Direct) {
            self.pending_queries += 1;
        }
        let step = if name == "commit" || (call.has_closure && drivers::begins_transaction(name)) {
            Step::Commit
        } else if drivers::opens_transaction(name) {
            Step::Begin
        } else if is_query || call.wraps_query {
            Step::Query { line: line_of(at.span()) }
        } else if blocks(name, call.arguments) || (call.is_awaited && !is_brief(name, call)) {
            Step::Wait(name.to_owned())
        } else {
            return;
        };
        self.effects.completion.steps.push(step);
    }

    pub(super) fn in_loop(&mut self, visit: impl FnOnce(&mut Self)) {
        let first = self.effects.completion.steps.len();
        self.in_scope(visit);
        let completion = &mut self.effects.completion;
        completion.loops.push(first..completion.steps.len());
    }
}

#[derive(Clone, Copy)]
pub(super) struct ForeignCall {
    pub(super) arguments: usize,
    pub(super) has_closure: bool,
    pub(super) is_awaited: bool,
    /// Its receiver or an argument has a query, as in `db.call(|db| db.execute(..))`.
    pub(super) wraps_query: bool,
}

/// Whether it waits for a timer, a channel, a thread, a process or an HTTP request, even without `.await`.
fn blocks(name: &str, arguments: usize) -> bool {
    matches!(
        (name, arguments),
        ("sleep" | "recv_timeout", 1)
            | (
                "blocking_recv" | "call" | "join" | "output" | "recv" | "send" | "wait" | "wait_with_output",
                0
            )
    )
}

/// Locks, the cache's own methods, and the combinators that only wait for the calls inside them.
fn is_brief(name: &str, call: ForeignCall) -> bool {
    match name {
        // That of a pool takes no URL.
        "get" => return call.arguments == 0,
        // The closure may call a helper with queries.
        "block" | "spawn_blocking" => return call.has_closure,
        _ => {}
    }
    drivers::manages_connection(name)
        || name.starts_with("invalidate")
        || matches!(name, "lock" | "read" | "write" | "yield_now" | "put" | "remove" | "flush" | "drain")
        || matches!(
            name,
            "boxed" | "instrument" | "pin" | "timeout" | "tracked" | "untracked" | "map_err" | "map_ok"
        )
        || matches!(name, "join" | "join_all" | "try_join" | "try_join_all" | "run")
        || matches!(name, "collect" | "next" | "try_collect" | "try_next" | "scope" | "and_then" | "map")
}
