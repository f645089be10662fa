//! The tasks of `cargo xtask`: the test command of the workspace, its checks, and other tasks for developers.
//!
//! Four test suites are programs beside what they test. xtask hands its command line to them, and they use
//! the public items of this library.

mod cli;
mod compatibility;
mod dependencies;
mod features;
mod history;
mod layers;
mod licences;
mod links;
mod package;
mod platforms;
mod prove;
mod public_api;
mod readme;
pub mod release;
mod runner;
pub mod servers;
mod soak;
mod suite;
mod workloads;
pub mod workspace;

use std::process::ExitCode;

use clap::Parser as _;

use crate::cli::CommandLine;
pub use crate::cli::Task;
pub use crate::suite::on_workspace;

/// The `main` of xtask and of each suite: reads the command line, and gives its task to `run`.
pub fn main(run: fn(Task) -> anyhow::Result<()>) -> ExitCode {
    let line = CommandLine::parse();
    if line.install {
        servers::allow_sudo();
    }
    let result = match line.task {
        // A program that starts servers runs itself as their keeper.
        Task::Keep { server } => servers::keep(server),
        task => run(task),
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}

/// Runs a task, or starts the suite that has it.
pub fn run(task: Task) -> anyhow::Result<()> {
    match task {
        Task::Test { quick: true } => suite::run_quick(),
        Task::Test { quick: false } => suite::run(),
        Task::Soak { parts, times } => soak::run(&parts, times),
        Task::Prove { minutes, debug } => prove::run(minutes.as_deref(), debug),
        Task::Workloads { commit, record } => workloads::run(commit.as_deref(), record),
        Task::Models => suite::run_models(),
        Task::LintModels => suite::models::lint(),
        Task::Prepare => suite::prepare(),
        Task::Servers => servers::run(),
        Task::Keep { .. } => task.refuse(),
        Task::CheckDependencies => dependencies::check(),
        Task::CheckLayers => layers::check(),
        Task::CheckLicences => licences::check(),
        Task::CheckLinks => links::check(),
        Task::CheckReadme => readme::check(),
        Task::CheckPublicApi => public_api::check(),
        Task::CheckCompatibility { quick: true, .. } => compatibility::check_with_all_features(),
        Task::CheckCompatibility { record, .. } => compatibility::check(record),
        Task::CheckFeatures { quick: true } => features::check_main(),
        Task::CheckFeatures { quick: false } => features::check_all(),
        Task::CheckPlatforms { platforms } => platforms::check(&platforms),
        Task::Package { name, repository } => package::write(&name, repository.as_deref()),
        Task::Mistakes { .. } | Task::FixMode { .. } | Task::Edits { .. } | Task::Pairs { .. } => {
            hand_over("hydracache-services-runner")
        }
        Task::CheckEditor { .. } | Task::CheckCoverage | Task::CheckUnreadable => {
            hand_over("hydracache-editor-probes")
        }
        Task::BuildTime { .. } | Task::CheckCosts => hand_over("hydracache-build-time"),
        Task::Upgrade { .. } => hand_over("hydracache-upgrade"),
    }
}

/// Runs the program of a package with our command line.
fn hand_over(package: &str) -> anyhow::Result<()> {
    let mut command = workspace::cargo(&["run", "--quiet", "--package", package, "--"]);
    command.args(std::env::args_os().skip(1));
    cfg_select! {
        // The suite replaces this process. As a child, it and its servers would survive a kill of xtask.
        unix => {
            let error = std::os::unix::process::CommandExt::exec(&mut command);
            anyhow::bail!("cannot start {}: {error}", workspace::shown(&command))
        }
        _ => workspace::run(command),
    }
}
