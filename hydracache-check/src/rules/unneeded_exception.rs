//! `unneeded_exception`: an exception allows nothing. Each other rule must have run before this one.

use std::collections::BTreeSet;

use super::Run;

pub(super) const LABEL: &str = "not needed";

/// `.allow_table("badges", "why")`, if no write changes `badges`.
pub(super) fn items(run: &Run) -> BTreeSet<String> {
    run.exceptions.unneeded()
}
