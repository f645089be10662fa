//! Collects what tells whether a function's writes are committed when it returns.

use super::closures::{Parameters, is_code};
use super::connections::Connections;
use super::scope::{Scope, Types, has_type};
use super::tasks::{is_closure_type, is_future_type, may_run_statements};
use super::transactions;
use crate::queries::completion::{Completion, Execution};
use crate::source::ItemPath;

/// What has been found out about types and callees, for all bodies.
#[derive(Default)]
pub(super) struct Known {
    connections: Connections,
    pub(super) parameters: Parameters,
}

/// `scope` must have only the parameters. The walk through the body adds the tasks and loops.
pub(super) fn read(scope: &Scope, known: &Known) -> Completion {
    let returned = scope.returned_types();
    Completion {
        transaction: transactions::read(scope, &returned, &known.connections),
        execution: execution(scope, &returned),
        possible_tasks: Vec::new(),
        has_worker_loop: false,
        has_local_error: has_local_error(scope, &returned),
        takes_code: scope.variables.iter().any(|parameter| has_type(&parameter.types, is_code)),
    }
}

fn execution(scope: &Scope, returned: &Types) -> Execution {
    let function = scope.function;
    let takes_builder =
        scope.variables.iter().any(|parameter| has_type(&parameter.types, |name| name == "QueryBuilder"));
    if function.signature.is_none() || takes_builder {
        Execution::ByCaller
    } else if has_type(returned, is_closure_type) {
        Execution::ReturnsClosure
    } else if !function.is_async() && has_type(returned, is_query_type) {
        Execution::ByCaller
    } else if !function.is_async() && has_type(returned, is_lazy_type) {
        Execution::Lazy
    } else if may_run_statements(function) {
        Execution::Runs
    } else {
        Execution::Unknown
    }
}

/// An attribute holds the error across an `await`, so the function's future would no longer be `Send`.
fn has_local_error(scope: &Scope, returned: &Types) -> bool {
    let is_trait = |path: &ItemPath| matches!(&path[..], [first, module, name] if (first == "std" || first == "core") && module == "error" && name == "Error");
    scope.function.is_async() && returned.iter().any(is_trait) && !has_type(returned, |name| name == "Send")
}

fn is_lazy_type(name: &str) -> bool {
    is_future_type(name) || name.ends_with("Stream") || name == "Iterator"
}

fn is_query_type(name: &str) -> bool {
    matches!(name, "str" | "Query" | "QueryAs" | "QueryScalar" | "QueryBuilder" | "RawSql" | "SqlQuery")
        || name.ends_with("Statement")
}
