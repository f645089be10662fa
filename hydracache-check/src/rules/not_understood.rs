//! `not_understood`: the check has read only a part of a statement.

use super::Run;
use crate::model::effects::Doubt;
use crate::source::Unreadable;

pub(super) const LABEL: &str = "not understood";

/// A cached query in a vendor's syntax that `sqlparser` lacks.
pub(super) fn items(run: &Run) -> Vec<String> {
    let in_reads = run.functions_in_reads();
    let mut items = Vec::new();
    for Unreadable { file, line, what } in &run.program.schema.not_understood {
        items.push(format!("{file}:{line} ({what})"));
    }
    for (id, effects) in run.program.effects.iter().enumerate() {
        for doubt in effects.doubts() {
            let function = || run.name(id);
            items.push(match doubt {
                Doubt::Read { .. } | Doubt::UnparsedRead { .. } | Doubt::ComputedTable
                    if !in_reads.contains(&id) =>
                {
                    continue;
                }
                Doubt::ComputedTable => format!("{} (a table's name is computed)", function()),
                Doubt::UnknownArgument { helpers } => {
                    format!("{} (it gives `{}` an unknown table)", function(), run.name(helpers[0]))
                }
                Doubt::Trigger { name, what, .. } => format!("{name} ({what})"),
                Doubt::Read { what }
                | Doubt::UnparsedRead { what }
                | Doubt::Write { what, .. }
                | Doubt::Listed { what } => format!("{} ({what})", function()),
            });
        }
    }
    items
}
