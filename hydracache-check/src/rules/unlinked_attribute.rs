//! `unlinked_attribute`: the source has an attribute that the test's binary lacks, so its tags are unknown.

use super::{Failure, Run};
use crate::exceptions::Allowed;

/// `#[cached] fn user(..)` in a library that the test does not use.
pub(super) fn failures<'a>(run: &Run<'a>) -> Vec<Failure<'a>> {
    let mut failures = Vec::new();
    for (&id, &attribute) in &run.program.attributes.unlinked {
        let (allowed, exception) = match attribute {
            "cached" => (Allowed::Read(id), "allow_read"),
            _ => (Allowed::Write(id), "allow_write"),
        };
        if !run.allows(&allowed) {
            let name = run.name(id);
            let library = &run.program.source.functions[id].path[0];
            let text = format!(
                "`{name}` has `#[{attribute}]`, but is not linked into this test\n  \
                 fix: move the test to the binary, add `use {library} as _;` for a library, or run the test with its feature\n  \
                 or: add `.{exception}({name:?}, \"why\")`, which leaves it unchecked"
            );
            failures.push(run.at_function(id, text));
        }
    }
    failures
}
