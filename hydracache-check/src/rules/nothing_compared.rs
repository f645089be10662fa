//! `nothing_compared`: no cached function has a query, so a passing test would mean nothing.

use super::{Failure, Run};

/// A test in a crate that links no `#[cached]` function.
pub(super) fn failures<'a>(run: &Run<'a>) -> Vec<Failure<'a>> {
    if run.has_cached_query() {
        return Vec::new();
    }
    vec![Failure::of_program(
        "no cached function has a query, so nothing was compared\n  fix: move the test to the crate that \
         links your `#[cached]` functions, or add `.directory(..)` with their source",
    )]
}
