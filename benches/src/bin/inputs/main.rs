//! Each feature with a small and a large input, beside what a user would write without it.
//!
//! It is a program of its own, because the functions, entities and named caches of a program affect each
//! other's writes. Each line runs in a child process, with its own runtime.

// `derive(KeySegment)` takes the last package named `hydracache` in the manifest.
extern crate hydracache as public_hydracache;

mod calls;
mod case;
mod crowds;
mod keys;
mod limits;
mod lists;
mod results;
mod rows;
mod tiers;

#[path = "../../machine.rs"]
mod machine;
#[path = "../../number.rs"]
mod number;
#[allow(dead_code, reason = "the other program uses the rest")]
#[path = "../../redis_server.rs"]
mod redis_server;
#[path = "../../valgrind.rs"]
mod valgrind;

use std::env;
use std::process::{Command, ExitCode, Stdio};

use crate::case::Case;

const HELP: &str = "\
Times each feature with a small and a large input, beside its natural peer.

--only <text>                  measure only the cases whose name contains this text
--write                        wait for an idle machine, and update the table in results.md
--limits                       only count instructions with valgrind, and fail above their limits
--count <case> <size> <calls>  make only our calls of one case, for a profiler";

/// Internal option: measure one size of one case, and print its cells.
const CHILD: &str = "--line";

fn cases() -> impl Iterator<Item = &'static Case> {
    [calls::CASES, keys::CASES, lists::CASES, tiers::CASES, crowds::CASES].into_iter().flatten()
}

fn main() -> ExitCode {
    let arguments: Vec<_> = env::args().skip(1).collect();
    match run(&arguments.iter().map(String::as_str).collect::<Vec<_>>()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}

fn run(arguments: &[&str]) -> Result<(), String> {
    match *arguments {
        [] => _ = table("")?,
        ["--only", text] => _ = table(text)?,
        ["--write"] => {
            machine::wait_until_idle()?;
            let machine = machine::description();
            results::write(&format!("{}\nMeasured on {machine}", table("")?))?;
        }
        ["--limits"] => limits::check()?,
        [limits::CHILD, name, size, calls] => named(name)?.play(parsed(size)?, parsed(calls)?),
        [CHILD, name, size] => print!("{}", named(name)?.cells(parsed(size)?)),
        ["--help" | "-h"] => println!("{HELP}"),
        _ => return Err(HELP.to_owned()),
    }
    Ok(())
}

fn named(name: &str) -> Result<&'static Case, String> {
    cases().find(|case| case.name == name).ok_or_else(|| format!("there is no case `{name}`"))
}

fn parsed(number: &str) -> Result<u64, String> {
    number.replace(',', "").parse().map_err(|_| format!("`{number}` is not a number"))
}

/// Measures the cases whose name contains `text`, and prints each line at once.
fn table(text: &str) -> Result<String, String> {
    let mut table = "| case | peer | small | ns | × peer | large | ns | × peer |\n".to_owned();
    table.push_str("|---|---|--:|--:|--:|--:|--:|--:|\n");
    print!("{table}");
    for case in cases().filter(|case| case.name.contains(text)) {
        let [small, large] = case.sizes.map(|size| cells_in_child(case, size));
        let line = format!("| {} | {} | {} | {} |\n", case.name, case.peer, small?, large?);
        print!("{line}");
        table.push_str(&line);
    }
    Ok(table)
}

fn cells_in_child(case: &Case, size: u64) -> Result<String, String> {
    let mut child = Command::new(env::current_exe().map_err(|error| error.to_string())?);
    child.args([CHILD, case.name, &size.to_string()]).stderr(Stdio::inherit());
    let output = child.output().map_err(|error| error.to_string())?;
    if !output.status.success() {
        return Err(format!("{}, size {size}: the child process failed: {}", case.name, output.status));
    }
    String::from_utf8(output.stdout).map_err(|error| error.to_string())
}
