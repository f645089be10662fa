//! Words why the fix mode has given a read a coarse tag.

use std::collections::{BTreeMap, BTreeSet};

use super::join;
use crate::comparison::{Loss, Reason};
use crate::program::Program;
use crate::source::FunctionId;

const ADVICE: &str = "tags by hand pay off for those of these reads that have the most loads: \
    see `docs/guide/service.md` in the manual";

/// Empty if no read is reloaded completely. Otherwise it begins with an empty line.
pub(crate) fn losses(program: &Program, all: &[Loss]) -> String {
    let name = |id: FunctionId| format!("`{}`", program.names.shortest(id));
    let mut by_read = BTreeMap::<_, Vec<_>>::new();
    for loss in all {
        by_read.entry(loss.read).or_default().push(loss);
    }
    let mut lines = Vec::new();
    for (read, losses) in by_read {
        let writes: BTreeSet<_> = losses.iter().map(|loss| name(loss.write)).collect();
        lines.push(format!("{} reloads all its entries after {}", name(read), join(writes, ", ")));
        let places: BTreeSet<_> = losses
            .iter()
            .map(|loss| (program.file_of(loss.place.0), loss.place.1, name(loss.place.0), words_for(loss)))
            .collect();
        lines.extend(
            places.into_iter().map(|(file, line, who, what)| format!("  {file}:{line}: {who} {what}")),
        );
    }
    if lines.is_empty() { String::new() } else { format!("\n\n{}\n{ADVICE}", join(lines, "\n")) }
}

fn words_for(Loss { table, reason, .. }: &Loss) -> String {
    match reason {
        Reason::Binds(code) => {
            format!(
                "binds `{}`, which is not an argument",
                code.split_whitespace().collect::<Vec<_>>().join(" ")
            )
        }
        Reason::Inexact(column) => {
            format!("has a value for `{table}.{column}` that a tag may spell differently")
        }
        Reason::NotInKey(column) => {
            format!("selects by `{table}.{column}`, but its key does not have that value")
        }
        Reason::NotSelected => format!("does not select the rows of `{table}` by an argument"),
        Reason::NotReturned(key) => format!("does not return `{table}.{key}` for each row of a plain query"),
        Reason::Indirect(cause) => format!("changes `{table}` through {cause}"),
        Reason::NotPassed(column) => {
            format!("passes on a value for `{table}.{column}` that is not an argument")
        }
        Reason::OtherType(column) => format!("has another type for `{table}.{column}` than the read"),
        Reason::UnknownOld(column) => format!("sets `{table}.{column}` without knowing the old value"),
        Reason::Unknown(column) => format!("does not know `{table}.{column}` of its rows"),
    }
}
