//! `cargo xtask check-editor`: does rust-analyzer work as well on an annotated function as on a plain one?
//!
//! The files of `tests/editor` have the same function with each attribute, and without one. A probe that
//! fails on a plain function shows a change in rust-analyzer, and not in the macros.

mod coverage;
mod file;
mod probes;
mod server;
mod unreadable;

use std::path::PathBuf;
use std::process::{Command, ExitCode};

use anyhow::ensure;
use xtask_lib::servers::conda::RUST;
use xtask_lib::{Task, workspace};

use self::file::File;
use self::probes::PROBES;
use self::server::Server;

fn main() -> ExitCode {
    xtask_lib::main(|task| match task {
        Task::CheckEditor { only } => check(&only.unwrap_or_default()),
        Task::CheckCoverage => coverage::check(),
        Task::CheckUnreadable => unreadable::check(),
        other => other.refuse(),
    })
}

/// Runs the probes whose title contains `only`. A failure does not stop the others.
fn check(only: &str) -> anyhow::Result<()> {
    let probes: Vec<_> = PROBES.iter().filter(|probe| probe.title.contains(only)).collect();
    ensure!(!probes.is_empty(), "no probe has `{only}` in its title");
    prepare()?;
    workspace::run(tool("cargo", &["check", "--quiet"])?)?;
    let server = Server::start(tool("rust-analyzer", &[])?, &fixture())?;
    let mut failed = 0;
    for probe in &probes {
        let mut failures = Vec::new();
        for name in probe.files {
            let file = File::read(&server, source(name))?;
            if let Err(error) = (probe.run)(&file) {
                failures.push(format!("\n  {name}: {error:#}"));
            }
            file.show()?;
        }
        failed += usize::from(!failures.is_empty());
        println!(
            "{} {}{}",
            if failures.is_empty() { "ok    " } else { "FAILED" },
            probe.title,
            failures.concat()
        );
    }
    server.stop()?;
    ensure!(failed == 0, "{failed} of {} probes failed", probes.len());
    println!("check-editor: {} probes passed", probes.len());
    Ok(())
}

/// Installs the toolchain, and gives the fixture the versions of the workspace.
fn prepare() -> anyhow::Result<()> {
    RUST.install()?;
    std::fs::copy(workspace::root().join("Cargo.lock"), fixture().join("Cargo.lock"))?;
    Ok(())
}

/// A program of the toolchain, in the directory of the fixture.
fn tool(name: &str, arguments: &[&str]) -> anyhow::Result<Command> {
    let mut command = RUST.rust_tool(name, arguments, &target()?)?;
    command.current_dir(fixture());
    Ok(command)
}

fn target() -> anyhow::Result<PathBuf> {
    Ok(workspace::target()?.join("editor"))
}

fn fixture() -> PathBuf {
    workspace::root().join("tests/editor")
}

fn source(name: &str) -> PathBuf {
    fixture().join("src").join(name).with_extension("rs")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_probes_know_each_file_of_the_fixture() {
        let mut known: Vec<_> =
            probes::ALL.iter().chain(&["lib", "model"]).map(|name| source(name)).collect();
        known.sort();
        assert_eq!(workspace::files(&fixture().join("src"), "rs").unwrap(), known);
    }
}
