//! `cargo xtask`: the test command of the workspace, its checks, and other tasks for developers.

mod build_time;
mod cli;
mod comments;
mod compatibility;
mod costs;
mod dependencies;
mod examples;
mod features;
mod layers;
mod licences;
mod links;
mod package;
mod platforms;
mod prove;
mod public_api;
mod readme;
mod release;
mod servers;
mod soak;
mod suite;
mod upgrade;
mod workloads;
mod workspace;

use std::process::ExitCode;

use clap::Parser as _;

fn main() -> ExitCode {
    match cli::Task::parse().run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}
