//! Compares HydraCache with other caches and prints tables of results.
//!
//! - `rows`: one file per measurement. Start reading here.
//! - `contestants`: the compared caches, one file each.
//! - `rounds`: runs the contestants in turns and collects the times.
//! - `table`: formats the results as Markdown.

// `derive(KeySegment)` takes the last package named `hydracache` in the manifest. Only the tests need that
// one.
extern crate hydracache as public_hydracache;

mod allocator;
mod arguments;
mod chart;
mod contestant;
mod contestants;
mod machine;
mod number;
mod readme;
mod redis_server;
mod rounds;
mod rows;
mod table;
mod valgrind;
mod workload;
mod zipf;

use std::env;
use std::process::{self, ExitCode, Stdio};

use crate::arguments::Command;
use crate::rounds::Effort;
use crate::rows::Row;

fn main() -> ExitCode {
    match run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}

fn run() -> Result<(), String> {
    match arguments::parse(env::args_os().skip(1)).map_err(|error| error.to_string())? {
        Command::Help => print!("{}", arguments::help()),
        Command::Chart => chart::write()?,
        Command::Limits => {
            let mut lines = rows::shapes::limits::count()?;
            lines.extend(rows::blocking::limits::count()?);
            valgrind::check(&lines)?;
        }
        Command::CountedShape(name) => rows::shapes::limits::run_counted(&name)?,
        Command::BlockingSample { case, library } => rows::blocking::print_sample(&case, &library)?,
        Command::Counted { contestant, operations } => {
            rows::instructions::run_counted(&contestant, operations)?;
        }
        Command::Writer(settings) => {
            rows::writes::run_writer(&settings).map_err(|error| error.to_string())?;
        }
        Command::Replica(settings) => rows::replicas::serve(&settings).map_err(|error| error.to_string())?,
        Command::Section { row, effort } => {
            let section = (row.measure)(effort);
            print!("{section}");
            section.check()?;
        }
        Command::Table { rows, effort, write } => {
            if write {
                machine::wait_until_idle()?;
            }
            let report = report(&rows, effort)?;
            if write {
                readme::write(&report, rows.len() == rows::ROWS.len())?;
                chart::write()?;
            }
        }
    }
    Ok(())
}

/// Measures each row in a child process and prints its section immediately.
fn report(rows: &[Row], effort: Effort) -> Result<String, String> {
    let mut report = format!("Measured on {}\n", machine::description());
    if effort.quick {
        report.push_str("\nMeasured with `--quick`: rough figures only.\n");
    }
    println!("{report}");
    for row in rows {
        eprintln!("measuring {} …", row.about);
        let section = section(row, effort).map_err(|error| format!("{}: {error}", row.name))?;
        report.push('\n');
        report.push_str(&section);
    }
    Ok(report)
}

fn section(row: &Row, effort: Effort) -> Result<String, String> {
    let program = env::current_exe().map_err(|error| error.to_string())?;
    let mut child = process::Command::new(program);
    child.args([&format!("--{}", arguments::SECTION), "--only", row.name]);
    if effort.quick {
        child.arg("--quick");
    }
    let output = child.stderr(Stdio::inherit()).output().map_err(|error| error.to_string())?;
    let section = String::from_utf8(output.stdout).map_err(|error| error.to_string())?;
    print!("{section}");
    if !output.status.success() {
        return Err(format!("the child process failed: {}", output.status));
    }
    Ok(section)
}
