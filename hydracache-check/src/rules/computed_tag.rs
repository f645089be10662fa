//! `computed_tag`: a read has a tag whose text is known only at run time.

use super::{Failure, Run};
use crate::exceptions::Allowed;

/// `#[cached(tags = [Tag::entity("stock", id)])]`
pub(super) fn failures<'a>(run: &Run<'a>) -> Vec<Failure<'a>> {
    let mut failures = Vec::new();
    for (&id, read) in &run.program.reads {
        if !read.uses.is_empty() && read.has_computed_tag() && !run.allows(&Allowed::Read(id)) {
            let name = run.name(id);
            let text = format!(
                "`{name}` has a computed tag, so no write was compared with it\n  \
                 fix: write its tags as templates, or add `.allow_read({name:?}, \"why\")`"
            );
            failures.push(run.at_function(id, text));
        }
    }
    failures
}
