//! Tests `hydracache-check` on edited copies of the services. `tests/services/README.md` explains each task.

mod edits;
mod fix_mode;
mod libraries;
mod mistake;
mod mistakes;
mod pairs;
mod program;
mod service;
mod sources;

use std::process::ExitCode;

use xtask_lib::Task;

const SERVICES: &str = "tests/services";

fn main() -> ExitCode {
    xtask_lib::main(|task| match task {
        Task::Mistakes { only, record } => mistakes::run(&only.unwrap_or_default(), record),
        Task::FixMode { only } => fix_mode::run(&only.unwrap_or_default()),
        Task::Edits { only } => edits::run(&only.unwrap_or_default()),
        Task::Pairs { only, record } => pairs::run(&only.unwrap_or_default(), record),
        other => other.refuse(),
    })
}
