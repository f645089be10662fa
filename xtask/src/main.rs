//! `cargo xtask`: the test command of the workspace, its checks, and other tasks for developers.

mod build_time;
mod cli;
mod compatibility;
mod costs;
mod dependencies;
mod editor;
mod features;
mod history;
mod layers;
mod libraries;
mod licences;
mod links;
mod mistakes;
mod package;
mod platforms;
mod prove;
mod public_api;
mod readme;
mod release;
mod runner;
mod servers;
mod soak;
mod suite;
mod upgrade;
mod workloads;
mod workspace;

use std::process::ExitCode;

use clap::Parser as _;

use crate::cli::{CommandLine, Task};

fn main() -> ExitCode {
    let line = CommandLine::parse();
    if line.install {
        servers::allow_sudo();
    }
    match run(line.task) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn run(task: Task) -> anyhow::Result<()> {
    match task {
        Task::Test { quick: true } => suite::run_quick(),
        Task::Test { quick: false } => suite::run(),
        Task::Soak { parts, times } => soak::run(&parts, times),
        Task::Prove { minutes, debug } => prove::run(minutes.as_deref(), debug),
        Task::Upgrade { commit, samples } => upgrade::run(commit.as_deref(), samples),
        Task::Workloads { commit, record } => workloads::run(commit.as_deref(), record),
        Task::Mistakes { only, record } => mistakes::run(&only.unwrap_or_default(), record),
        Task::FixMode { only } => mistakes::fix_mode::run(&only.unwrap_or_default()),
        Task::Edits { only } => mistakes::edits::run(&only.unwrap_or_default()),
        Task::Pairs { only, record } => mistakes::pairs::run(&only.unwrap_or_default(), record),
        Task::Models => suite::run_models(),
        Task::LintModels => suite::models::lint(),
        Task::Prepare => suite::prepare(),
        Task::Servers => servers::run(),
        Task::Keep { server } => servers::keep(server),
        Task::CheckDependencies => dependencies::check(),
        Task::CheckLayers => layers::check(),
        Task::CheckLicences => licences::check(),
        Task::CheckLinks => links::check(),
        Task::CheckCosts => costs::check(),
        Task::CheckReadme => readme::check(),
        Task::CheckPublicApi => public_api::check(),
        Task::CheckCompatibility { quick: true, .. } => compatibility::check_with_all_features(),
        Task::CheckCompatibility { record, .. } => compatibility::check(record),
        Task::CheckFeatures { quick: true } => features::check_main(),
        Task::CheckFeatures { quick: false } => features::check_all(),
        Task::CheckPlatforms { platforms } => platforms::check(&platforms),
        Task::CheckEditor { only } => editor::check(&only.unwrap_or_default()),
        Task::CheckCoverage => editor::coverage::check(),
        Task::CheckUnreadable => editor::unreadable::check(),
        Task::BuildTime { check: true, .. } => build_time::check(),
        Task::BuildTime { memoize: true, .. } => build_time::memoize::compare(),
        Task::BuildTime { .. } => build_time::run(),
        Task::Package { name, repository } => package::write(&name, repository.as_deref()),
    }
}
