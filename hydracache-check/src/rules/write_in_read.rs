//! `write_in_read`: a cached function writes or advances a sequence, which a hit skips.

use super::{Failure, Run, join};
use crate::exceptions::Allowed;
use crate::source::FunctionId;

pub(super) const LABEL: &str = "writes only on a miss";

pub(super) fn items(run: &Run) -> Vec<String> {
    writers(run).into_iter().map(|id| run.name(id)).collect()
}

/// Only the fix mode asks, because a loader may well create the row that it misses.
pub(super) fn failures<'a>(run: &Run<'a>) -> Vec<Failure<'a>> {
    let writers = writers(run);
    if writers.is_empty() || !run.plan.mode.changes_files() {
        return Vec::new();
    }
    let names: Vec<_> = writers.iter().map(|&id| run.name(id)).collect();
    let text = format!(
        "a hit skips the write in `{}`\n  \
         fix: remove `#[cached]`, and cache only a part that does not write\n  \
         or, if it should run only on a miss: add `{}` to the check",
        names.join("`, `"),
        join(names.iter().map(|name| format!(".allow_pair({name:?}, {name:?}, \"why\")")), "")
    );
    vec![run.at_function(writers[0], text)]
}

fn writers(run: &Run) -> Vec<FunctionId> {
    run.program.reads.keys().copied().filter(|&id| is_writer(run, id)).collect()
}

/// `insert into visits ..` or `nextval('numbers')` in a cached function.
fn is_writer(run: &Run, read: FunctionId) -> bool {
    run.program.reads[&read].body.iter().any(|&write| {
        let own = &run.program.effects[write];
        let mut changes = own.statements.iter().flat_map(|statement| &statement.changes);
        let answers = [read, write].map(|write| [Allowed::Pair { write, read }, Allowed::Write(write)]);
        (own.signs.advances_sequence || changes.any(|change| !run.exceptions.allows_change(change)))
            && !answers.as_flattened().iter().any(|answer| run.allows(answer))
            && !run.allows(&Allowed::Read(read))
    })
}
