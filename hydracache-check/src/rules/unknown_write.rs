//! `unknown_write`: a write is not understood, and may change a cached table.
//!
//! The extractors record it as `Doubt::Write`.

use std::collections::BTreeSet;

use super::{Failure, Run};
use crate::exceptions::Allowed;
use crate::model::effects::Doubt;

/// `format!("delete from {table}")`
pub(super) fn failures<'a>(run: &Run<'a>) -> Vec<Failure<'a>> {
    let cached: BTreeSet<_> =
        run.program.reads.values().flat_map(|read| &read.uses).map(|used| &used.table).collect();
    let mut failures = Vec::new();
    for (id, statement) in run.program.statements() {
        for doubt in &statement.doubts {
            let Doubt::Write { what, tables } = doubt else { continue };
            let mut of_reads = tables.iter().filter(|table| cached.contains(table));
            let matters =
                tables.is_empty() || of_reads.any(|table| !run.allows(&Allowed::Table(table.clone())));
            if matters && !run.allows(&Allowed::Write(id)) {
                let name = run.name(id);
                let text = format!(
                    "`{name}` has a write that is not understood: {what}. None of its callers is checked\n  \
                     fix: check their invalidations yourself, and add `.allow_write({name:?}, \"why\")`"
                );
                failures.push(run.at_line(id, statement.line, text));
            }
        }
    }
    failures
}
