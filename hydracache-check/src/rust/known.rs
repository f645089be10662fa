//! The answers that all bodies share. `fields.rs` and `closures.rs` find them.

use std::cell::RefCell;

use foldhash::HashMap;

use super::task_locals::TaskLocal;
use crate::model::completion::Connection;
use crate::source::{FunctionId, ItemPath};

/// What has been found out about types and callees, for all bodies.
#[derive(Default)]
pub(super) struct Known {
    pub(super) connections: Fields<Connection>,
    pub(super) pools: Fields<bool>,
    pub(super) local_errors: Fields<bool>,
    pub(super) prepared_statements: Fields<bool>,
    pub(super) task_locals: Vec<TaskLocal>,
    pub(super) parameters: Parameters,
}

/// The greatest answer to one question among the fields of each type. Most functions share a few types.
#[derive(Default)]
pub(super) struct Fields<Answer>(pub(super) RefCell<HashMap<ItemPath, Answer>>);

/// What happens to a value, in case it is a closure or a future. The worst of its uses counts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fate {
    /// It is called or awaited.
    Finishes,
    Unknown,
    /// It runs in a task of a `JoinSet` or a scope, which the function may wait for.
    Spawned,
    /// The value of a statement, such as the handle of a task.
    Dropped,
    Returned,
    /// It runs in a task of a group that the rest of the function does not use.
    LeftToCaller,
    /// It is stored, or runs in a task.
    Outlives,
}

impl Fate {
    pub(super) fn is_apart(self) -> bool {
        matches!(self, Self::Spawned | Self::LeftToCaller | Self::Outlives)
    }
}

/// What each function does with the closures and futures that it takes. `None` for any other parameter.
#[derive(Default)]
pub(super) struct Parameters(pub(super) RefCell<HashMap<FunctionId, Vec<Option<Fate>>>>);
