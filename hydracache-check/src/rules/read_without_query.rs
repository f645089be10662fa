//! `read_without_query`: no query was found in a cached function, so no write was compared with it.

use std::collections::BTreeSet;

use super::Run;

pub(super) const LABEL: &str = "no query found";

/// `#[cached] fn rates() -> Rates { http::get(URL) }`
pub(super) fn items(run: &Run) -> BTreeSet<String> {
    let reads = run
        .program
        .reads
        .iter()
        .filter(|(_, read)| read.follows.iter().all(|id| run.program.reads[id].uses.is_empty()));
    reads.map(|(&id, _)| run.name(id)).collect()
}
