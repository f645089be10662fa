//! `placeholder_in_tag`: a tag still has the text of a fix, so it matches no value.

use super::{Failure, Run};
use crate::comparison::UNKNOWN_ID;
use crate::source::FunctionId;

/// `tags = ["session:<the row's id>"]`
pub(super) fn failures<'a>(run: &Run<'a>) -> Vec<Failure<'a>> {
    let mut tags: Vec<(FunctionId, &str)> = Vec::new();
    for (&id, write) in &run.program.attributes.writes {
        tags.extend(write.tags.iter().map(|tag| (id, &**tag)));
    }
    for (&id, read) in &run.program.reads {
        tags.extend(read.links.tags().into_iter().flatten().map(|tag| (id, tag)));
    }
    let mut failures = Vec::new();
    for (id, tag) in tags.into_iter().filter(|(_, tag)| tag.contains(UNKNOWN_ID)) {
        let text = format!(
            "`{}` has the tag `{tag}`, which has no id\n  \
             fix: replace the part in angle brackets with a placeholder, such as `{{id}}`",
            run.name(id)
        );
        failures.push(run.at_function(id, text));
    }
    failures
}
