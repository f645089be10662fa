//! Counts the instructions of the lines that have a limit.

use super::case::{Who, measured_function};
use super::{CASES, install};
use crate::valgrind::{Limited, count_in};

/// Internal option: run one round of a line as a child process under valgrind.
pub(crate) const CHILD: &str = "count-shape";

pub(crate) fn count() -> Result<Vec<Limited>, String> {
    let mut lines = Vec::new();
    for case in &CASES {
        let Some(limit) = case.limit else { continue };
        let total = count_in(measured_function(), &[&format!("--{CHILD}"), case.name])?;
        let instructions = total / case.pattern.operations();
        lines.push(Limited { name: case.name.to_owned(), instructions, limit });
    }
    Ok(lines)
}

pub(crate) fn run_counted(name: &str) -> Result<(), String> {
    let case =
        CASES.iter().find(|case| case.name == name).ok_or_else(|| format!("there is no line `{name}`"))?;
    install();
    case.run([Who::Ours], 1);
    Ok(())
}
