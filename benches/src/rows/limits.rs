//! Limits on the instructions of a call. Unlike times, they hold on a busy machine.

use std::process::Command;

use super::instructions::count;
use crate::number::whole;

/// The instructions of one operation, and the most that it may take.
pub(crate) struct Limited {
    pub(super) name: String,
    pub(super) instructions: u64,
    pub(super) limit: u64,
}

/// Prints the counts, and fails if one is above its limit.
pub(crate) fn check(lines: &[Limited]) -> Result<(), String> {
    println!("| | instructions | limit |\n|---|--:|--:|");
    let mut above = Vec::new();
    for Limited { name, instructions, limit } in lines {
        println!("| {name} | {} | {} |", whole(*instructions), whole(*limit));
        if instructions > limit {
            above.push(name.as_str());
        }
    }
    if above.is_empty() { Ok(()) } else { Err(format!("too many instructions: {}", above.join("; "))) }
}

/// The instructions inside `function`, when this program runs with these arguments.
pub(super) fn count_in(function: &str, arguments: &[&str]) -> Result<u64, String> {
    // The size of a thread-local cache depends on the number of cores.
    let mut valgrind = Command::new("taskset");
    valgrind.args(["--cpu-list", "0,1", "valgrind", &format!("--toggle-collect={function}")]);
    match count(valgrind, arguments)? {
        0 => Err(format!("valgrind has not found `{function}`; do not strip the program")),
        instructions => Ok(instructions),
    }
}
