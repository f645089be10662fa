//! `unknown_helper_table`: a call gives a generic helper a table that the check cannot tell.
//!
//! `orm/generic_helpers.rs` decides that. An exception for the helper leaves the caller to the summary.

use super::{Failure, Run};
use crate::exceptions::Allowed;
use crate::model::effects::Doubt;
use crate::source::FunctionId;

/// `discard(other::load())`, with `fn discard<R: ModelTrait>(row: R)`.
pub(super) fn failures<'a>(run: &Run<'a>) -> Vec<Failure<'a>> {
    let mut failures = Vec::new();
    for (id, statement) in run.program.statements() {
        let [Doubt::UnknownArgument { helpers }] = &statement.doubts[..] else { continue };
        if ![id].iter().chain(helpers).any(|&function| run.allows(&Allowed::Write(function))) {
            let name = run.name(id);
            let text = format!(
                "`{name}` writes through `{}`, but the table that it passes is unknown\n  \
                 fix: pass a variable whose type is written out, or name the entity as a type argument\n  \
                 or: check its invalidations yourself, and add `.allow_write({name:?}, \"why\")`",
                run.name(helpers[0])
            );
            failures.push(run.at_line(id, statement.line, text));
        }
    }
    failures
}

/// The fix mode gives such a caller no attribute, because that would look complete.
pub(crate) fn reason(run: &Run, write: FunctionId) -> String {
    format!(
        "{} also gives a generic helper an unknown table, so add the tags for that write yourself [unknown_helper_table]",
        run.quoted(write)
    )
}
