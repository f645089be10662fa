//! Builds the test programs with a line for each. Cargo itself prints one line for a package, and is then
//! silent for minutes.

use std::io::BufReader;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::Instant;

use anyhow::{Context as _, ensure};
use cargo_metadata::Message;

use crate::workspace;

/// A compiled program with tests.
pub(crate) struct TestProgram {
    pub(crate) package: String,
    pub(crate) name: String,
    pub(crate) path: PathBuf,
}

/// Runs `cargo test` without running a test. `command` must have no `--` yet.
pub(crate) fn build(mut command: Command) -> anyhow::Result<Vec<TestProgram>> {
    let (name, began) = (workspace::shown(&command), Instant::now());
    let members = workspace::members(&workspace::root())?;
    command.args(["--no-run", "--message-format=json-render-diagnostics"]).stdout(Stdio::piped());
    let mut child = command.spawn().with_context(|| format!("cannot start {name}"))?;
    let mut programs = Vec::new();
    for message in Message::parse_stream(BufReader::new(child.stdout.take().expect("it is a pipe"))) {
        let Ok(Message::CompilerArtifact(built)) = message else { continue };
        let Some(path) = built.executable.filter(|_| built.profile.test) else { continue };
        let package = members.iter().find(|package| package.id == built.package_id);
        let package = package.context("cargo has built a test of another workspace")?.name.to_string();
        let (name, count, seconds) = (built.target.name, programs.len() + 1, began.elapsed().as_secs());
        if !built.fresh {
            println!("{:>12} test program {count}: {name} of {package}, after {seconds} s", "Built");
        }
        programs.push(TestProgram { package, name, path: path.into() });
    }
    let status = child.wait().with_context(|| format!("cannot wait for {name}"))?;
    ensure!(status.success(), "{name} ended with {status}");
    Ok(programs)
}
