//! `unproved_id`: a tag has another argument than its statement binds, but both may be equal.
//!
//! `comparison/ids/wrong_ids.rs` decides that.

use super::Run;

pub(super) const LABEL: &str = "ids taken for equal";

/// `tags = ["balance:{id}"]` on a function that binds `account.id`.
pub(super) fn items(run: &Run) -> Vec<String> {
    let ids = run.program.unproved_ids.borrow();
    ids.iter().map(|(id, tag, bound)| format!("{} (`{tag}` and `{bound}`)", run.name(*id))).collect()
}
