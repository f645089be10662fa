//! Runs a test runner, shows its output at once, and counts the passed tests.

use std::io::{BufRead as _, BufReader, IsTerminal as _, Read, Write};
use std::process::{Command, Stdio};
use std::thread;

use anyhow::{Context as _, ensure};

use super::count::Results;
use crate::workspace;

/// Runs the command, copies both of its output streams line by line, and returns what they report.
pub(crate) fn run_tests(mut command: Command) -> anyhow::Result<Results> {
    let name = workspace::shown(&command);
    if std::io::stdout().is_terminal() {
        // The runner writes to a pipe and would otherwise use no colours.
        command.env("CARGO_TERM_COLOR", "always");
    }
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().with_context(|| format!("cannot start {name}"))?;
    let stdout = child.stdout.take().expect("the standard output is a pipe");
    let stderr = child.stderr.take().expect("the error output is a pipe");

    // Two readers: if nobody reads a pipe, it fills up and the child blocks.
    let (from_stdout, from_stderr) = thread::scope(|scope| {
        let other = scope.spawn(|| copy_counting(stderr, std::io::stderr()));
        let own = copy_counting(stdout, std::io::stdout());
        (own, other.join().expect("copying lines does not panic"))
    });
    let status = child.wait().with_context(|| format!("cannot wait for {name}"))?;
    ensure!(status.success(), "{name} ended with {status}");
    Ok(from_stdout?.and(from_stderr?))
}

/// Copies all bytes, line by line, and adds up the passed tests in the lines.
fn copy_counting(from: impl Read, mut to: impl Write) -> anyhow::Result<Results> {
    let mut from = BufReader::new(from);
    let mut line = Vec::new();
    let mut results = Results::default();
    while from.read_until(b'\n', &mut line)? > 0 {
        to.write_all(&line)?;
        to.flush()?;
        results.read(&String::from_utf8_lossy(&line));
        line.clear();
    }
    Ok(results)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_byte_is_copied_and_every_result_counts() {
        let output =
            b"running\ntest result: ok. 2 passed; 0 failed\n\xff\ntest result: ok. 3 passed; 0 failed";
        let mut copied = Vec::new();
        assert_eq!(copy_counting(&output[..], &mut copied).unwrap().passed, 5);
        assert_eq!(copied, output);
    }
}
