//! `early_invalidation`: a helper invalidates, but its caller commits later. `comparison/coverage.rs` decides
//! that.

use std::collections::BTreeSet;

use super::Run;
use crate::comparison::Finding;

/// `#[invalidates(..)] fn fill(connection: &mut Connection)`, called between `begin` and `commit`.
pub(crate) fn notes(run: &Run, finding: &Finding) -> Vec<String> {
    let too_early: BTreeSet<_> = finding.gaps.iter().filter_map(|gap| gap.too_early).collect();
    let names = too_early.into_iter().map(|early| run.quoted(early));
    names
        .map(|name| format!("{name} invalidates before the commit, so a read can cache the old row again [early_invalidation]"))
        .collect()
}
