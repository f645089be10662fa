//! Instructions per operation, counted by valgrind.
//!
//! The program runs itself as a child process with `n` and with `2 n` operations, and divides the difference
//! by `n`.

use std::env;
use std::process::{Command, Stdio};

use crate::contestants::{self, checked, ours};
use crate::number::{as_f64, short};
use crate::rounds::Effort;
use crate::table::Section;
use crate::workload::SMALL_SET;

/// Internal option: run one contestant as a child process under valgrind.
pub(crate) const CHILD: &str = "count-instructions";

pub(crate) fn measure(effort: Effort) -> Section {
    let mut section = Section::new("Nested calls and the audit");
    if has_valgrind() {
        add_checked(&mut section, if effort.quick { 2_000 } else { 5_000 });
    } else {
        section.note("`valgrind` is not installed, so instructions were not counted.");
    }
    section
}

fn add_checked(section: &mut Section, operations: u64) {
    let plain = per_operation(ours::ASYNC, operations).ok();
    section.table(&["", "instructions", "× a plain hit"]);
    for spec in checked::ALL {
        // The audit takes few samples, so it needs a long run.
        let operations = if spec.name == checked::AUDITED { 100 * operations } else { operations };
        let counted = per_operation(spec.name, operations);
        if spec.name == checked::PAGE {
            let each = counted.map(|count| count / as_f64(checked::PARTS));
            section.line(line(&format!("{}, for each hit", spec.name), &each, plain));
        } else {
            section.line(line(spec.name, &counted, plain));
        }
    }
}

fn line(name: &str, counted: &Result<f64, String>, reference: Option<f64>) -> Vec<String> {
    let ratio = |count: f64| reference.map_or_else(String::new, |reference| short(count / reference));
    match counted {
        Ok(count) => vec![name.to_owned(), short(*count), ratio(*count)],
        Err(problem) => vec![name.to_owned(), problem.clone(), String::new()],
    }
}

fn has_valgrind() -> bool {
    let version =
        Command::new("valgrind").arg("--version").stdout(Stdio::null()).stderr(Stdio::null()).status();
    version.is_ok_and(|status| status.success())
}

/// Counts the instructions of one operation.
fn per_operation(name: &str, operations: u64) -> Result<f64, String> {
    let less = of_one_run(name, operations)?;
    let more = of_one_run(name, 2 * operations)?;
    Ok(as_f64(more.saturating_sub(less)) / as_f64(operations))
}

fn of_one_run(name: &str, operations: u64) -> Result<u64, String> {
    count(Command::new("valgrind"), &[&format!("--{CHILD}"), name, &operations.to_string()])
}

/// The instructions of this program with these arguments.
pub(super) fn count(mut valgrind: Command, arguments: &[&str]) -> Result<u64, String> {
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

/// Runs one contestant in the child process: a warm-up, then the given number of operations.
pub(crate) fn run_counted(name: &str, operations: u64) -> Result<(), String> {
    let all = [contestants::hits(), contestants::misses()].concat();
    let spec = all.iter().chain(checked::ALL).find(|spec| spec.name == name);
    let contestant = spec.ok_or_else(|| format!("there is no contestant `{name}`"))?.make(SMALL_SET);
    contestant.run(SMALL_SET);
    contestant.run(operations);
    Ok(())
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

    #[test]
    fn the_child_rejects_unknown_contestants() {
        assert_eq!(run_counted(contestants::QUICK_CACHE_HIT, 10), Ok(()));
        assert!(run_counted("nobody", 10).is_err());
    }
}
