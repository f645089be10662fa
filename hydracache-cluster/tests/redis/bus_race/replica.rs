//! The process of a replica, as the race sees it.

use std::io::{BufRead as _, BufReader, ErrorKind, Write as _};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use super::service;

/// The variable with the name of a planted bug.
pub(super) const BUG: &str = "BUS_RACE_BUG";

/// Longer than any fault, during which a paused replica does not answer.
const HUNG: Duration = Duration::from_secs(120);

#[derive(Clone)]
pub(super) enum Program {
    Right,
    WithBug(&'static str),
}

impl Program {
    fn command(&self) -> Command {
        let mut command = Command::new(std::env::current_exe().unwrap());
        command.args(["--exact", "bus_race::replica_process", "--nocapture"]);
        if let Self::WithBug(name) = self {
            command.env(BUG, name);
        }
        command
    }
}

#[derive(Clone, Copy)]
pub(super) struct Counts {
    pub(super) flushes: u64,
    pub(super) hits: u64,
    /// Invalidations of other replicas.
    pub(super) received: u64,
}

/// Dropping it kills the process.
pub(super) struct Replica {
    pub(super) program: Program,
    process: Child,
    address: String,
}

impl Replica {
    /// Does not wait until the replica has reached Redis.
    pub(super) fn start(program: Program, url: &str, directory: &Path) -> Self {
        let mut command = program.command();
        command.env(service::URL, url).env(service::DIRECTORY, directory);
        let mut process = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let mut lines = BufReader::new(process.stdout.as_mut().unwrap()).lines();
        let address = lines.find_map(|line| Some(line.unwrap().split_once(service::LISTENS)?.1.to_owned()));
        Self { program, process, address: address.expect("the replica starts") }
    }

    pub(super) fn connect(&self) -> Client {
        let socket = TcpStream::connect(&self.address).expect("the replica runs");
        socket.set_read_timeout(Some(HUNG)).unwrap();
        Client(BufReader::new(socket))
    }

    pub(super) fn counts(&self) -> Counts {
        let numbers = self.connect().ask("counts").expect("the replica answers");
        Counts { flushes: numbers[0], hits: numbers[1], received: numbers[2] }
    }

    pub(super) fn pause(&self) {
        self.signal("-STOP");
    }

    pub(super) fn resume(&self) {
        self.signal("-CONT");
    }

    fn signal(&self, signal: &str) {
        let sent = Command::new("kill").args([signal, &self.process.id().to_string()]).status().unwrap();
        assert!(sent.success());
    }
}

impl Drop for Replica {
    fn drop(&mut self) {
        // Both fail only if the process has already exited.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

pub(super) struct Client(BufReader<TcpStream>);

impl Client {
    /// `None` if the replica has closed the connection.
    pub(super) fn ask(&mut self, request: &str) -> Option<Vec<u64>> {
        self.ask_and(request, || {})
    }

    /// Asks the replica, with a step between the request and its answer.
    pub(super) fn ask_and(&mut self, request: &str, step: impl FnOnce()) -> Option<Vec<u64>> {
        self.0.get_mut().write_all(format!("{request}\n").as_bytes()).ok()?;
        step();
        let mut answer = String::new();
        match self.0.read_line(&mut answer) {
            Ok(0) => None,
            Ok(_) => Some(answer.split_whitespace().map(|number| number.parse().unwrap()).collect()),
            Err(error) if error.kind() == ErrorKind::ConnectionReset => None,
            Err(error) => panic!("the replica does not answer `{request}`: {error}"),
        }
    }
}
