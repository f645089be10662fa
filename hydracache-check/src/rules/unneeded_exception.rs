//! `unneeded_exception`: an exception allows nothing. Each other rule must have run before this one.

use super::Run;

pub(super) const LABEL: &str = "not needed";

/// `.allow_table("badges", "why")`, if no write changes `badges`.
pub(super) fn items(run: &Run) -> Vec<String> {
    run.exceptions.unneeded().map(|subject| format!("`{subject}`")).collect()
}
