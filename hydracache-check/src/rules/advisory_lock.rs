//! `advisory_lock`: a sign of several processes. `vocabulary/signs.rs` recognizes it.

use super::Run;

pub(super) const LABEL: &str =
    "takes an advisory lock against other processes, and a read under it must not come from the cache";

/// `select pg_advisory_lock($1)`
pub(super) fn items(run: &Run) -> Vec<String> {
    let holders =
        (0..run.program.effects.len()).filter(|&id| run.program.effects[id].signs.takes_advisory_lock);
    holders.map(|id| run.name(id)).collect()
}
