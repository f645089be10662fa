//! What tells whether a function's writes are committed when it returns.

use std::collections::BTreeSet;
use std::ops::{Range, RangeInclusive};

use proc_macro2::{LineColumn, Span};

use crate::source::FunctionId;

#[derive(Clone, Debug, Default)]
pub(crate) struct Completion {
    pub(crate) transaction: Transaction,
    pub(crate) execution: Execution,
    /// Closures, `async` blocks and loops that may or may not be tasks.
    pub(crate) possible_tasks: Vec<Task>,
    /// It has a worker's loop outside any task, so it may never return.
    pub(crate) has_worker_loop: bool,
    /// It is `async`, and its error has a `Box<dyn Error>` without `Send`.
    pub(crate) has_local_error: bool,
    /// It takes a closure or a future.
    pub(crate) takes_code: bool,
    /// Its calls outside tasks, in the order in which they run.
    pub(crate) steps: Vec<Step>,
    /// The steps of each loop.
    pub(crate) loops: Vec<Range<usize>>,
    /// The steps of each block that ends with a `return`.
    pub(crate) last_steps: Vec<Range<usize>>,
}

#[derive(Clone, Debug)]
pub(crate) enum Step {
    Begin,
    Commit,
    Query {
        line: usize,
    },
    Call {
        line: usize,
        callees: Vec<FunctionId>,
    },
    /// It waits for something other than the database, in a call with this name.
    Wait(String),
}

/// Some of a function's calls.
#[derive(Clone, Debug, Default)]
pub(crate) struct Calls(Vec<Call>);

#[derive(Clone, Debug)]
struct Call {
    name: String,
    at: LineColumn,
    /// Empty if only its name is known.
    callees: Vec<FunctionId>,
}

impl Calls {
    pub(crate) fn add(&mut self, name: &str, at: Span) {
        self.0.push(Call { name: name.to_owned(), at: at.start(), callees: Vec::new() });
    }

    pub(crate) fn resolve(&mut self, name: &str, at: Span, callees: &[FunctionId]) {
        for call in self.0.iter_mut().filter(|call| call.name == name && call.at == at.start()) {
            call.callees.extend(callees);
        }
    }

    pub(crate) fn include(&self, callee: FunctionId, name: &str) -> bool {
        self.0
            .iter()
            .any(|call| call.callees.contains(&callee) || (call.callees.is_empty() && call.name == name))
    }
}

/// A spawned task that its function does not wait for, a stored closure, or a worker's loop. An invalidation
/// at the function's return would come too early, or never.
#[derive(Clone, Debug)]
#[allow(clippy::struct_excessive_bools, reason = "they are independent facts of a task")]
pub(crate) struct Task {
    pub(crate) lines: RangeInclusive<usize>,
    pub(crate) callees: BTreeSet<FunctionId>,
    pub(crate) has_invalidation: bool,
    /// It sends a statement, whose text may be outside its lines.
    pub(crate) sends_statement: bool,
    /// It commits a transaction that was begun outside it.
    pub(crate) commits: bool,
    /// It is in a group such as a `JoinSet`, for which only a caller can wait.
    pub(crate) is_left_to_caller: bool,
}

/// Whether a function runs its own statements.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Execution {
    #[default]
    Runs,
    /// None of its calls is known to run a statement, so it may only prepare one.
    Unknown,
    /// It is a constant or an ORM's hook, or it returns a query.
    ByCaller,
    ReturnsClosure,
    /// It prepares a statement, which its result or `self` may keep for any function to run.
    Stores,
    /// It returns a stream, an iterator or a writer, or it returns a future and is not `async`.
    Lazy,
}

/// A function's part in a database transaction.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "a function may have any combination of these")]
pub(crate) struct Transaction {
    pub(crate) takes: Connection,
    pub(crate) begins: bool,
    pub(crate) commits: bool,
    pub(crate) is_returned: bool,
    /// It takes a single connection out of a pool.
    pub(crate) acquires: bool,
    pub(crate) prepares_statement: bool,
    pub(crate) of_db_cache: Option<DbCacheTransaction>,
    /// The calls that get the transaction which it commits.
    pub(crate) lent_to: Calls,
    /// The calls that get the connection which it takes.
    pub(crate) passed_to: Calls,
    /// The positions of the parameters that have a connection.
    pub(crate) connections_at: BTreeSet<usize>,
    pub(crate) has_connection_in_receiver: bool,
    /// It runs a query on a `&mut` of a parameter whose type is not known as a connection.
    pub(crate) runs_on_handle: bool,
    /// The name of each call that gets such a `&mut`, and the position of that argument.
    pub(crate) handles_lent_to: BTreeSet<(String, usize)>,
    pub(crate) shared: Shared,
    /// It mentions `CommitHook`, with which a blocking write invalidates at Diesel's commit.
    pub(crate) installs_hook: bool,
}

/// What a value contains, at any depth. A later variant is more likely to be in a transaction.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Connection {
    /// Nothing, or a pool.
    #[default]
    None,
    /// A pool or a connection, such as `impl Executor`.
    Generic,
    Single,
    Transaction,
}

/// A transaction that invalidates at its commit, and the variable that holds it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum DbCacheTransaction {
    Argument(String),
    Begun(String),
}

/// The signs of a transaction that a layer shares with a handler. A number is the position of a parameter.
#[derive(Clone, Debug, Default)]
pub(crate) struct Shared {
    /// The parameters that a layer may have made, and whose types show no database.
    pub(crate) unknown: BTreeSet<usize>,
    pub(crate) queries: Vec<QueryOn>,
    /// Each parameter that it passes on, with the callee's name and parameter.
    pub(crate) lends: BTreeSet<(usize, String, usize)>,
    /// It has a call such as `extensions.get()`.
    pub(crate) looks_up: bool,
    /// Such a call asks for a transaction, or it uses a task-local variable with one.
    pub(crate) finds_transaction: bool,
}

impl Shared {
    /// Stands for any parameter of one of the function's closures.
    pub(crate) const OF_CLOSURE: usize = usize::MAX;
}

/// A call that may run a query on a parameter.
#[derive(Clone, Debug)]
pub(crate) struct QueryOn {
    pub(crate) parameter: usize,
    pub(crate) method: String,
    /// Its lines, if it counts only with a statement in them.
    pub(crate) lines: Option<RangeInclusive<usize>>,
}
