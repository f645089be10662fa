//! A figure that is higher than in the last release needs a reason.
//!
//! The workloads demand one only while they record a figure, so they miss an edit of the table.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::{Context as _, bail, ensure};

use crate::release::{PREVIOUS, PROGRAMS};
use crate::{history, workspace};

/// The table of figures, in the package of the workloads.
const TABLE: &str = "tests/workloads/figures.md";

struct Row<'a> {
    recorded: u64,
    reason: &'a str,
}

pub(super) fn check() -> anyhow::Result<()> {
    if !history::is_available_for("the figures of the last release")? {
        return Ok(());
    }
    let object = format!("{PREVIOUS}:{PROGRAMS}/{TABLE}");
    let mut show = workspace::command(Path::new("git"), &["show", &object]);
    let released = workspace::output(&mut show)?;
    let today = fs::read_to_string(workspace::root().join(PROGRAMS).join(TABLE))?;
    let rises = unexplained_rises(&released, &today)?;
    ensure!(
        rises.is_empty(),
        "these figures are higher than in {PREVIOUS}; give the reason in the last column of \
         {PROGRAMS}/{TABLE}:\n  {}",
        rises.join("\n  ")
    );
    Ok(())
}

fn unexplained_rises(released: &str, today: &str) -> anyhow::Result<Vec<String>> {
    let released = rows(released)?;
    let mut rises = Vec::new();
    for (name, row) in rows(today)? {
        if let Some(old) = released.get(&name)
            && row.recorded > old.recorded
            && row.reason.is_empty()
        {
            rises.push(format!("{name} has risen from {} to {}", old.recorded, row.recorded));
        }
    }
    Ok(rises)
}

/// The rows by their workload and figure.
fn rows(page: &str) -> anyhow::Result<BTreeMap<String, Row<'_>>> {
    let mut rows = BTreeMap::new();
    for line in page.lines().filter(|line| line.starts_with('|')).skip(2) {
        let cells: Vec<_> = line.split_terminator('|').skip(1).map(str::trim).collect();
        let [workload, figure, number, reason] = cells[..] else { bail!("`{line}` needs four cells") };
        let recorded = number.parse().with_context(|| format!("no figure in `{line}`"))?;
        rows.insert(format!("{workload}: `{figure}`"), Row { recorded, reason });
    }
    ensure!(!rows.is_empty(), "{PROGRAMS}/{TABLE} has no figures");
    Ok(rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_figure_above_that_of_the_last_release_has_a_reason() {
        check().unwrap();
    }

    #[test]
    fn only_a_higher_figure_without_a_reason_is_reported() {
        let released = "| head |\n|-|\n| a | loads | 5 | |\n| a | age | 5 | |\n| b | loads | 5 | |";
        let today = "| head |\n|-|\n| a | loads | 6 | |\n| a | age | 6 | a limit |\n| b | loads | 5 | |\n\
                     | new | loads | 9 | |";
        assert_eq!(unexplained_rises(released, today).unwrap(), ["a: `loads` has risen from 5 to 6"]);
    }
}
