//! `invalid_exception`: an exception has no reason, or an unknown or ambiguous name. `exceptions.rs` resolves
//! them.

use super::{Failure, Run};

/// `.allow_column("users.vists", "why")`
pub(super) fn failures<'a>(run: &Run<'a>) -> Vec<Failure<'a>> {
    run.exceptions.errors().into_iter().map(Failure::of_program).collect()
}
