//! `no_safe_place`: no function is known to return right after the commit, so the fix mode writes no
//! attribute.
//!
//! `obstacle` in `comparison/placement.rs` decides that, and `own_loader` in `fix/refusals.rs` for a
//! helper of a cached function.

use super::Run;
use crate::comparison::Obstacle;
use crate::source::FunctionId;

/// `tokio::spawn(async move { query("delete from boats").execute(&pool).await })`
pub(crate) fn reason(run: &Run, write: FunctionId, obstacle: Obstacle) -> String {
    let name = run.quoted(write);
    let why = match obstacle {
        Obstacle::Task => {
            "the write runs in a task, a stored closure or a worker's loop, so it must be invalidated there"
                .to_owned()
        }
        Obstacle::PossibleTask => {
            format!("the write is in a closure, an `async` block or a loop that may not end with {name}")
        }
        Obstacle::MayNotReturn => format!("{name} has a worker's loop, so it may never return"),
        Obstacle::MayNotRun => format!("{name} has no call that is known to run a statement"),
        Obstacle::Lazy => format!(
            "{name} returns a future, a stream, an iterator or a writer, so it may return before the write"
        ),
        Obstacle::NotRun => format!("{name} leaves the statement to its caller, which was not found"),
        Obstacle::Prepared => {
            format!("{name} may keep a prepared statement, and the check cannot see what runs it")
        }
        Obstacle::Layer => {
            format!("the connection of {name} may be a transaction that a layer commits later")
        }
        Obstacle::NotCommitted => {
            format!("{name} has a transaction, and the caller that commits it was not found")
        }
        Obstacle::Main => format!("an attribute on {name} would invalidate only at the program's end"),
        Obstacle::Cached => format!("{name} is cached, so an attribute would also invalidate on each hit"),
        Obstacle::BeginsWithDbCache => {
            format!("{name} begins a `DbCache` transaction, whose outbox an attribute would bypass")
        }
    };
    format!("{why} [no_safe_place]")
}

/// `ensure_row(db, user).await?` in a cached function that then reads that row.
pub(crate) fn reason_in_loader(run: &Run, write: FunctionId, read: FunctionId) -> String {
    format!(
        "{} calls {} and reads its table, so an attribute may invalidate each of those loads [no_safe_place]",
        run.quoted(read),
        run.quoted(write)
    )
}

/// `own` is the attribute for the function called `name`, and `plain` that for any other.
pub(crate) fn fix(obstacle: Obstacle, name: &str, own: &str, plain: &str) -> String {
    match obstacle {
        Obstacle::PossibleTask | Obstacle::MayNotRun => {
            format!(
                "if {name} returns right after the write, add {own} to it. Otherwise move the write to a new function"
            )
        }
        Obstacle::NotRun => format!("add {plain} to each function that runs the statement of {name}"),
        Obstacle::Prepared => {
            format!("prepare the statement in the function that runs it, and add {plain} to that function")
        }
        Obstacle::Layer => {
            format!(
                "if it is not a transaction, add {own} to {name}. Otherwise it also needs \
                `at = commit(list)` and a `CommitList`: see \"A layer that commits\" in the manual"
            )
        }
        Obstacle::NotCommitted => format!("add {plain} to the function that calls {name} and commits"),
        Obstacle::Cached => format!(
            "if few loads write, add {plain} to a new function that {name} calls to write and commit. \
            Otherwise remove its `#[cached]`"
        ),
        _ => format!("add {plain} to a new function that {name} calls to write and commit"),
    }
}
