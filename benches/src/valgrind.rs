//! Counts the instructions of a call, and compares them with limits. Unlike times, these hold on a busy
//! machine.

use std::env;
use std::process::{Command, Stdio};

use crate::number::whole;

/// The instructions of one operation, and the most that it may take.
pub(crate) struct Limited {
    pub(crate) name: String,
    pub(crate) instructions: u64,
    pub(crate) limit: u64,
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
pub(crate) fn count_in(function: &str, arguments: &[&str]) -> Result<u64, String> {
    // The size of a thread-local cache depends on the number of cores.
    let mut valgrind = Command::new("taskset");
    valgrind.args(["--cpu-list", "0,1", "valgrind", &format!("--toggle-collect={function}")]);
    match count(valgrind, arguments)? {
        0 => Err(format!("valgrind has not found `{function}`; do not strip the program")),
        instructions => Ok(instructions),
    }
}

/// The instructions of this program with these arguments.
pub(crate) fn count(mut valgrind: Command, arguments: &[&str]) -> Result<u64, String> {
    valgrind.args(["--tool=callgrind", "--callgrind-out-file=/dev/null"]).stdout(Stdio::null());
    let output = env::current_exe().and_then(|program| valgrind.arg(program).args(arguments).output());
    let output = output.map_err(|error| format!("cannot run valgrind: {error}"))?;
    let report = String::from_utf8_lossy(&output.stderr);
    collected(&report).filter(|_| output.status.success()).ok_or_else(|| {
        eprintln!("{report}");
        format!("the run under valgrind has failed: {}", output.status)
    })
}

/// Reads the instruction count from callgrind's report.
fn collected(report: &str) -> Option<u64> {
    let (_, number) = report.lines().find_map(|line| line.split_once("Collected : "))?;
    number.trim().parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_count_is_read_from_the_report() {
        let report = "==7== \n==7== Events    : Ir\n==7== Collected : 4512345\n==7== \n==7== I   refs:      4,512,345\n";
        assert_eq!(collected(report), Some(4_512_345));
        assert_eq!(collected("==7== no count"), None);
    }
}
