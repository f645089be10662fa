//! `unreadable_source`: a file or a part of the schema does not parse. `source/` and `schema/` collect those.

use super::{Failure, Run};
use crate::source::Unreadable;

/// `create trigger t after update on songs begin delete from picks;` without its `end`.
pub(super) fn failures<'a>(run: &Run<'a>) -> Vec<Failure<'a>> {
    let all = run.program.source.unreadable.iter().chain(&run.program.schema.unreadable);
    all.map(|Unreadable { file, line, what }| {
        Failure::at(
            file,
            *line,
            format!("{what}\n  fix: correct it if wrong, or add `.skip_path({file:?}, \"why\")`"),
        )
    })
    .collect()
}
