//! Starts `disk-user`, and talks to it.

use std::io::{BufRead as _, BufReader, Lines, Write as _};
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};

/// The command line of an emulator, for a kernel that cannot start the programs of another processor.
const EMULATOR: &str = "HYDRACACHE_TEST_EMULATOR";

/// A running `disk-user`. Dropping it lets it return from `main`.
pub(crate) struct Process {
    child: Child,
    answers: Lines<BufReader<ChildStdout>>,
}

pub(crate) fn command() -> Command {
    let emulator = std::env::var(EMULATOR).unwrap_or_default();
    let mut words = emulator.split_whitespace().chain([env!("CARGO_BIN_EXE_disk-user")]);
    let mut command = Command::new(words.next().unwrap());
    command.args(words);
    command
}

impl Process {
    /// A process whose loads return `source`.
    pub(crate) fn start(folder: impl AsRef<Path>, source: &str) -> Self {
        Self::of(command().arg(folder.as_ref()), source)
    }

    pub(crate) fn of(command: &mut Command, source: &str) -> Self {
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let answers = BufReader::new(child.stdout.take().unwrap()).lines();
        let mut process = Self { child, answers };
        process.ask(&format!("source {source}"));
        process
    }

    pub(crate) fn send(&mut self, line: &str) {
        writeln!(self.child.stdin.as_mut().unwrap(), "{line}").unwrap();
    }

    pub(crate) fn answer(&mut self) -> String {
        self.answers.next().expect("the process has exited").unwrap()
    }

    pub(crate) fn ask(&mut self, line: &str) -> String {
        self.send(line);
        self.answer()
    }

    pub(crate) fn read(&mut self, name: impl std::fmt::Display) -> String {
        self.ask(&format!("read {name}"))
    }

    pub(crate) fn kill(mut self) {
        self.child.kill().unwrap();
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // `wait` closes the input first.
        self.child.wait().unwrap();
    }
}
