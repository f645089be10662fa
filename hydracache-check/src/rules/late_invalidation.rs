//! `late_invalidation`: a write waits for other work after its commit. `program/waits.rs` decides that.
//!
//! `fix/refusals.rs` decides whether to ask.

use super::Run;
use crate::source::FunctionId;

pub(super) const LABEL: &str = "invalidates late";

/// `tx.commit().await?; mail().await` in a function with `#[invalidates]`.
pub(super) fn items(run: &Run) -> Vec<String> {
    let writes = run.program.attributes.writes.iter().filter(|(_, write)| !write.attributes.is_empty());
    let waits = writes.filter_map(|(&id, _)| Some((id, run.program.wait_after_commit(id)?)));
    waits.map(|(id, wait)| format!("{} (after `{wait}`)", run.name(id))).collect()
}

/// The fix mode asks this before it gives the write its first attribute.
pub(crate) fn reason(run: &Run, write: FunctionId) -> Option<String> {
    Some(format!(
        "{} waits for `{}` after its commit, so reads would stay stale until it returns [late_invalidation]",
        run.quoted(write),
        run.program.wait_after_commit(write)?
    ))
}

pub(crate) const FIX: &str =
    "fix: move the write and its commit to a new function, and run the fix mode again";
