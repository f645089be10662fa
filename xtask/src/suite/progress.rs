//! Builds the test programs with a line for each. Cargo itself prints one line for a package, and is then
//! silent for minutes.

use std::io::BufReader;
use std::process::{Command, Stdio};
use std::time::Instant;

use anyhow::{Context as _, ensure};
use cargo_metadata::Message;

use crate::workspace;

/// Runs `cargo test` without running a test. `command` must have no `--` yet.
pub(super) fn build(mut command: Command) -> anyhow::Result<()> {
    let (name, began) = (workspace::shown(&command), Instant::now());
    command.args(["--no-run", "--message-format=json-render-diagnostics"]).stdout(Stdio::piped());
    let mut child = command.spawn().with_context(|| format!("cannot start {name}"))?;
    let messages = Message::parse_stream(BufReader::new(child.stdout.take().expect("it is a pipe")));
    let programs = messages.filter_map(|message| match message {
        Ok(Message::CompilerArtifact(built)) if built.profile.test && !built.fresh => Some(built),
        _ => None,
    });
    for (count, built) in (1..).zip(programs) {
        let package = built.manifest_path.parent().and_then(|folder| folder.file_name()).unwrap_or_default();
        let seconds = began.elapsed().as_secs();
        println!(
            "{:>12} test program {count}: {} of {package}, after {seconds} s",
            "Built", built.target.name
        );
    }
    let status = child.wait().with_context(|| format!("cannot wait for {name}"))?;
    ensure!(status.success(), "{name} ended with {status}");
    Ok(())
}
