//! `cargo xtask`: the test command of the workspace, its checks, and other tasks for developers.

mod build_time;
mod cli;
mod comments;
mod compatibility;
mod dependencies;
mod features;
mod layers;
mod licences;
mod prove;
mod public_api;
mod release;
mod servers;
mod soak;
mod suite;
mod upgrade;
mod workspace;

use std::process::ExitCode;

use cli::{Parsed, USAGE_ERROR};

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match cli::parse(&arguments) {
        Ok(Parsed::Help(text)) => {
            println!("{text}");
            ExitCode::SUCCESS
        }
        Ok(Parsed::Run(task, flags)) => match (task.run)(&flags) {
            Ok(()) => ExitCode::SUCCESS,
            Err(error) => {
                eprintln!("error: {error:#}");
                ExitCode::FAILURE
            }
        },
        Err(message) => {
            eprintln!("error: {message}");
            ExitCode::from(USAGE_ERROR)
        }
    }
}
