//! Limits on the instructions of a call. Unlike times, they hold on a busy machine.

use std::process::Command;

use super::case::{Case, Who, measured_function};
use super::{CASES, install};
use crate::number::whole;
use crate::rows::instructions::count;

/// Internal option: run one round of a line as a child process under valgrind.
pub(crate) const CHILD: &str = "count-shape";

/// Prints the counts, and fails if one is above its limit.
pub(crate) fn check() -> Result<(), String> {
    println!("| | instructions | limit |\n|---|--:|--:|");
    let mut above = Vec::new();
    for (case, limit) in CASES.iter().filter_map(|case| Some((case, case.limit?))) {
        let instructions = instructions(case)?;
        println!("| {} | {} | {} |", case.name, whole(instructions), whole(limit));
        above.extend((instructions > limit).then_some(case.name));
    }
    if above.is_empty() { Ok(()) } else { Err(format!("too many instructions: {}", above.join("; "))) }
}

fn instructions(case: &Case) -> Result<u64, String> {
    // The size of a thread-local cache depends on the number of cores.
    let mut valgrind = Command::new("taskset");
    valgrind.args(["--cpu-list", "0,1", "valgrind", &format!("--toggle-collect={}", measured_function())]);
    match count(valgrind, &[&format!("--{CHILD}"), case.name])? / case.pattern.operations() {
        0 => Err(format!("valgrind has not found `{}`; do not strip the program", measured_function())),
        instructions => Ok(instructions),
    }
}

pub(crate) fn run_counted(name: &str) -> Result<(), String> {
    let case =
        CASES.iter().find(|case| case.name == name).ok_or_else(|| format!("there is no line `{name}`"))?;
    install();
    case.run([Who::Ours], 1);
    Ok(())
}
