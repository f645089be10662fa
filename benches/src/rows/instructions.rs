//! Instructions per operation, counted by valgrind.
//!
//! The program runs itself as a child process with `n` and with `2 n` operations, and divides the difference
//! by `n`.

use std::process::{Command, Stdio};

use crate::contestants::{self, checked, ours};
use crate::number::{as_f64, short};
use crate::rounds::Effort;
use crate::table::Section;
use crate::valgrind::count;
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
    fn the_child_rejects_unknown_contestants() {
        assert_eq!(run_counted(contestants::QUICK_CACHE_HIT, 10), Ok(()));
        assert!(run_counted("nobody", 10).is_err());
    }
}
