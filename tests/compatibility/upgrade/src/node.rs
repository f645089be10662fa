//! One running process. It answers each line of its input with one line.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Command, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::thread;
use std::time::Duration;

use anyhow::Context as _;
use xtask_lib::servers::{Process, kill_on_drop};

use crate::program::Program;

const ANSWER_WITHIN: Duration = Duration::from_secs(60);

/// Dropping it kills the process.
pub(super) struct Node {
    pub(super) name: String,
    /// Where the other nodes of a cluster reach it.
    pub(super) address: String,
    process: Process,
    answers: Receiver<String>,
}

impl Node {
    /// Starts a process, and waits until it is ready.
    pub(super) fn start(program: &Program, name: &str, arguments: &[&str]) -> anyhow::Result<Self> {
        let mut command = Command::new(&program.path);
        command.args(["serve", name]).args(arguments).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut process = kill_on_drop(command.spawn()?);
        let output = BufReader::new(process.stdout.take().expect("the standard output is a pipe"));
        let (sender, answers) = mpsc::channel();
        thread::spawn(move || output.lines().map_while(Result::ok).try_for_each(|line| sender.send(line)));
        let mut node = Self { name: name.to_owned(), address: String::new(), process, answers };
        node.address = node.ask("address")?;
        Ok(node)
    }

    pub(super) fn ask(&mut self, question: &str) -> anyhow::Result<String> {
        // If the process has exited, the missing answer says so.
        let _ = writeln!(self.process.stdin.as_ref().expect("the standard input is a pipe"), "{question}");
        let answer = self.answers.recv_timeout(ANSWER_WITHIN);
        answer.with_context(|| format!("the process `{}` does not answer `{question}`", self.name))
    }
}
