//! `read_without_query`: no query was found in a cached function, so no write was compared with it.

use super::Run;

pub(super) const LABEL: &str = "no query found";

/// `#[cached] fn rates() -> Rates { http::get(URL) }`
pub(super) fn items(run: &Run) -> Vec<String> {
    run.program.reads.keys().filter(|&&id| !run.program.has_query(id)).map(|&id| run.name(id)).collect()
}
