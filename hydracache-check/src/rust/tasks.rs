//! Recognizes code that runs apart from its function: in a spawned task, or in a worker's loop.
//!
//! It also knows what the functions of other crates do with a closure.

use syn::{Expr, Pat, Stmt};

use super::callees::Usage;
use super::scope::{Scope, has_type};
use super::strings::root_of;
use crate::source::{
    FunctionId, Macros, Node, Searchable, called_name, called_path, last_word, name_of, untyped, words,
    wrapped_in,
};
use crate::vocabulary::drivers::{self, begins_transaction};

const SPAWNS: [&str; 3] = ["spawn", "spawn_blocking", "spawn_local"];

/// Whether the cache sees the cached calls in a part of a body.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Tracking {
    Direct,
    /// In a closure or an `async` block, which other code may spawn.
    Deferred,
    Tracked,
    Untracked,
}

/// The methods of a `JoinSet`, a scope or a runtime that start a task.
pub(super) fn is_spawn(name: &str) -> bool {
    SPAWNS.contains(&name) || matches!(name, "spawn_on" | "spawn_scoped")
}

impl Scope<'_> {
    /// Whether the expression starts a task whose handle is dropped or returned.
    pub(super) fn detaches(&self, expr: &Expr, usage: Usage) -> bool {
        let Some(path) = called_path(expr).map(words) else { return false };
        path.last().is_some_and(|name| SPAWNS.contains(&&**name))
            && self.functions_at(&path, None).is_empty()
            && (usage == Usage::Consumed || has_type(&self.returned_types(), |name| name == "JoinHandle"))
    }

    pub(super) fn is_runtime_handle(&self, expr: &Expr) -> bool {
        matches!(expr, Expr::MethodCall(call) if call.method == "handle")
            || has_type(&self.types_of(expr), |name| name == "Handle")
    }

    /// Whether the function has a `JoinSet`, which spawns each future that is collected into it.
    pub(super) fn has_join_set(&self) -> bool {
        let is_join_set = |node: Node| {
            let types = match node {
                Node::Type(written) => self.types_in(self.function.module, written),
                Node::Expr(expr @ (Expr::Call(_) | Expr::Field(_))) => self.types_of(expr),
                Node::Expr(expr @ Expr::Struct(built)) => {
                    let own = self.types_of(expr);
                    built.fields.iter().flat_map(|field| self.types_of_field(&own, &field.member)).collect()
                }
                _ => return false,
            };
            has_type(&types, |name| name == "JoinSet")
        };
        self.function.signature.iter().any(|own| own.any_node(Macros::Skipped, is_join_set))
            || self.function.body.any_node(Macros::Skipped, is_join_set)
    }

    /// Whether the code may send a statement whose text is elsewhere.
    pub(super) fn may_send_statement(&self, code: &Expr) -> bool {
        code.any_node(Macros::Parsed, |node| {
            let Node::Expr(expr) = node else { return false };
            let Some(name) = called_name(expr).map(name_of) else { return false };
            if !drivers::sends_statement(&name) {
                return false;
            }
            let own = match (expr, called_path(expr)) {
                (Expr::MethodCall(call), _) => {
                    self.methods_of(&self.types_of(&call.receiver), &name, call.args.len() + 1)
                }
                (_, path) => self.functions_at(&path.map_or_default(words), None),
            };
            own.is_empty() || own.into_iter().any(|id| self.may_run_given_text(id))
        })
    }

    /// Tells `execute_sql(sql)` from a function that only has a driver's name, such as `fetch_preview(id)`.
    fn may_run_given_text(&self, callee: FunctionId) -> bool {
        let mut scope = Scope::new(self.index, self.index.function(callee));
        scope.declare_parameters();
        let body = &scope.function.body;
        let is_text = |name: &str| name == "String" || is_query_type(name);
        let takes_text = scope.variables.iter().any(|parameter| has_type(&parameter.types, is_text));
        let has_own_text = body.any_node(Macros::Parsed, |node| matches!(node, Node::Text(_)));
        (takes_text || !has_own_text) && has_call(body, |name| drivers::may_run_statement(name, false))
    }

    /// What this function does to the cached calls in its arguments. `None` if it makes no difference.
    pub(super) fn tracking_in(&self, path: &[String]) -> Option<Tracking> {
        match &**path.last()? {
            "untracked" | "untracked_sync" => Some(Tracking::Untracked),
            "tracked" | "tracked_sync" => Some(Tracking::Tracked),
            name if SPAWNS.contains(&name) || name == "block" => {
                // The guesses for glob imports come first.
                let resolved = self.resolve(path).pop()?;
                match &*resolved[0] {
                    "std" | "tokio" | "actix_web" | "actix_rt" | "rayon" => Some(Tracking::Untracked),
                    "hydracache" => Some(Tracking::Tracked),
                    _ => None,
                }
            }
            _ => None,
        }
    }
}

/// The call in `spawn(..);`, `let _task = spawn(..);` or `drop(spawn(..));`. Nothing can await that task.
pub(super) fn dropped_spawn(statement: &Stmt) -> Option<&syn::ExprCall> {
    let value = match statement {
        Stmt::Expr(expr, Some(_)) => wrapped_in(expr, "drop").unwrap_or(expr),
        Stmt::Local(syn::Local { pat, init: Some(init), .. }) => match untyped(pat) {
            Pat::Wild(_) => &init.expr,
            Pat::Ident(unused) if name_of(&unused.ident).starts_with('_') => &init.expr,
            _ => return None,
        },
        _ => return None,
    };
    let Expr::Call(call) = value else { return None };
    is_spawn(&name_of(called_name(value)?)).then_some(call)
}

/// Whether it is a loop that ends only with an error or with its channel. One with another exit may be a
/// retry.
pub(super) fn is_worker_loop(expr: &Expr) -> bool {
    let receives = |node: Node| matches!(node, Node::Expr(Expr::MethodCall(call)) if call.method == "recv");
    let is_endless = match expr {
        Expr::Loop(_) => true,
        Expr::While(each) => each.cond.any_node(Macros::Parsed, receives),
        _ => false,
    };
    let leaves = |node: Node| matches!(node, Node::Expr(Expr::Break(_) | Expr::Return(_)));
    let ticks = |node: Node| matches!(node, Node::Expr(Expr::MethodCall(call)) if call.method == "tick");
    let waits = || expr.any_node(Macros::Parsed, |node| receives(node) || ticks(node));
    is_endless && (!expr.any_node(Macros::Parsed, leaves) || (waits() && !has_own_exit(expr)))
}

/// `return Err(..)`, the `break` of an inner loop, and the `return` of a closure do not count.
fn has_own_exit(outer: &Expr) -> bool {
    let exits = |code: &Expr, is_loop: bool| {
        code.find_all(Macros::Parsed, |node| match node {
            Node::Expr(Expr::Break(own)) if !is_loop || ends(code, own) => Some(own.break_token.span.start()),
            Node::Expr(Expr::Return(own)) if !is_loop => {
                let error = own.expr.as_deref().and_then(|value| wrapped_in(value, "Err"));
                error.is_none().then(|| own.return_token.span.start())
            }
            _ => None,
        })
    };
    let inner = outer.find_all(Macros::Parsed, |node| match node {
        Node::Expr(own) if std::ptr::eq(own, outer) => None,
        Node::Expr(own @ (Expr::Loop(_) | Expr::While(_) | Expr::ForLoop(_) | Expr::Block(_))) => {
            Some(exits(own, true))
        }
        Node::Expr(own @ (Expr::Closure(_) | Expr::Async(_))) => Some(exits(own, false)),
        _ => None,
    });
    exits(outer, false).iter().any(|exit| !inner.iter().any(|own| own.contains(exit)))
}

/// Whether a `break` inside a loop or a block goes no further than its end.
fn ends(code: &Expr, exit: &syn::ExprBreak) -> bool {
    let label = match code {
        Expr::Loop(own) => &own.label,
        Expr::While(own) => &own.label,
        Expr::ForLoop(own) => &own.label,
        Expr::Block(own) => &own.label,
        _ => &None,
    };
    match &exit.label {
        Some(name) => label.as_ref().is_some_and(|label| label.name.ident == name.ident),
        None => !matches!(code, Expr::Block(_)),
    }
}

/// Whether it is a loop that may wait for something other than the database, as for a socket.
pub(super) fn may_be_worker_loop(expr: &Expr) -> bool {
    const WAITS: [&str; 9] =
        ["accept", "changed", "incoming", "next_line", "notified", "recv", "recv_timeout", "sleep", "tick"];
    let waits = |name: &str| WAITS.contains(&name);
    match expr {
        Expr::Loop(_) => has_call(expr, |name| waits(name) || name == "next"),
        Expr::While(each) => is_awaited(&each.cond) || has_call(expr, waits),
        Expr::ForLoop(each) => is_channel(&each.expr) || has_call(expr, waits),
        _ => false,
    }
}

fn is_awaited(condition: &Expr) -> bool {
    match condition {
        Expr::Let(binding) => is_awaited(&binding.expr),
        Expr::Try(inner) => is_awaited(&inner.expr),
        other => matches!(other, Expr::Await(_)),
    }
}

fn is_channel(list: &Expr) -> bool {
    let Expr::Path(root) = root_of(list) else { return false };
    matches!(last_word(&root.path).rsplit('_').next(), Some("rx" | "receiver"))
}

/// Whether it commits a transaction that was begun outside it.
pub(super) fn commits_outer_transaction(expr: &Expr) -> bool {
    has_call(expr, |name| name == "commit") && !has_call(expr, begins_transaction)
}

/// Whether the code calls a function or a method whose name fits.
pub(super) fn has_call(code: &impl Searchable, fits: impl Fn(&str) -> bool) -> bool {
    let is_fitting = |expr: &Expr| called_name(expr).is_some_and(|name| fits(&name_of(name)));
    code.any_node(Macros::Parsed, |node| matches!(node, Node::Expr(expr) if is_fitting(expr)))
}

pub(super) fn is_closure_type(name: &str) -> bool {
    matches!(name.trim_start_matches("Async"), "Fn" | "FnMut" | "FnOnce")
}

pub(super) fn is_future_type(name: &str) -> bool {
    name.ends_with("Future")
}

pub(super) fn is_query_type(name: &str) -> bool {
    matches!(name, "str" | "Query" | "QueryAs" | "QueryScalar" | "QueryBuilder" | "RawSql" | "SqlQuery")
        || name.ends_with("Statement")
}

/// What another crate's function does with a closure or a future.
#[derive(Clone, Copy)]
pub(super) enum Runner {
    /// Returns it inside another value.
    Wraps,
    /// Calls the closure. If that returns a future, the call must be awaited.
    Calls,
    /// Finishes it before it returns.
    Blocks,
    RunsIfAwaited,
    Spawns,
    /// Spawns it on a variable, such as a `JoinSet`.
    SpawnsInGroup,
    /// Stores it as the handler of a route.
    Routes,
    Unknown,
}

pub(super) fn runner_named(name: &str, arguments: usize) -> Runner {
    match name {
        "new" | "pin" | "Some" | "Ok" | "AssertUnwindSafe" | "tracked" | "tracked_sync" | "untracked"
            if arguments == 1 =>
        {
            Runner::Wraps
        }
        "all"
        | "and_then"
        | "any"
        | "filter"
        | "filter_map"
        | "find_map"
        | "flat_map"
        | "fold"
        | "for_each"
        | "for_each_concurrent"
        | "inspect"
        | "inspect_err"
        | "map"
        | "map_err"
        | "map_or"
        | "map_or_else"
        | "ok_or_else"
        | "or_else"
        | "then"
        | "try_fold"
        | "try_for_each"
        | "try_for_each_concurrent"
        | "unwrap_or_else" => Runner::Calls,
        "block_in_place" | "block_on" | "catch_unwind" | "in_scope" | "untracked_sync" => Runner::Blocks,
        "block" | "call" | "interact" | "join" | "join_all" | "retry" | "run" | "scope" | "timeout"
        | "try_join" | "try_join_all" => Runner::RunsIfAwaited,
        "delete" | "fallback" | "get" | "patch" | "post" | "put" | "service_fn" | "to" if arguments == 1 => {
            Runner::Routes
        }
        _ if SPAWNS.contains(&name) => Runner::Spawns,
        _ if begins_transaction(name) => Runner::Blocks,
        _ => Runner::Unknown,
    }
}
