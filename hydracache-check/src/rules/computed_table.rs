//! `computed_table`: a read has a table whose name is known only at run time. `sql/fragment.rs` decides that.

use super::{Failure, Run};
use crate::exceptions::Allowed;
use crate::model::effects::Doubt;

/// `format!("select rate from {table}")` in a cached function.
pub(super) fn failures<'a>(run: &Run<'a>) -> Vec<Failure<'a>> {
    let mut failures = Vec::new();
    for (&id, read) in &run.program.reads {
        for &function in &read.body {
            for statement in &run.program.effects[function].statements {
                if statement.doubts.contains(&Doubt::ComputedTable) && !run.allows(&Allowed::Read(id)) {
                    let name = run.name(id);
                    let text = format!(
                        "`{name}` reads a table whose name is computed, so no write was compared with that query\n  \
                         fix: write one query for each table, or add `.allow_read({name:?}, \"why\")`"
                    );
                    failures.push(run.at_line(function, statement.line, text));
                }
            }
        }
    }
    failures
}
