//! `possibly_stale`: a gap that the check is not sure of. `comparison/certainty.rs` decides that.

use super::Run;
use crate::comparison::Finding;

pub(crate) const NOTE: &str = "this is only possible, so only the fix mode asks [possibly_stale]";

pub(super) const LABEL: &str = "may be stale";

/// `delete from members`, if only a row-level policy of a cached table reads `members`.
pub(super) fn items(run: &Run) -> Vec<String> {
    let mut items = Vec::new();
    for finding in run.findings.iter().filter(|finding| is_only_listed(run, finding)) {
        let write = run.name(finding.function);
        let fix = if run.plan.refusals.of(finding).is_none() { "; the fix mode covers it" } else { "" };
        items.extend(
            finding.gaps.iter().map(|gap| format!("{} (after {write}{fix})", run.name(gap.concern.read))),
        );
    }
    items
}

/// A possible gap does not fail the test, unless the fix mode should cover it and has to ask first.
pub(super) fn is_only_listed(run: &Run, finding: &Finding) -> bool {
    let is_refused = !finding.written.is_empty() && run.plan.refusals.of(finding).is_some();
    finding.is_possible() && !(run.plan.mode.changes_files() && is_refused)
}
