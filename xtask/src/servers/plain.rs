//! Runs one Redis or NATS server. They need no preparation.

use std::fs::File;
use std::io::{Read as _, Write as _};
use std::net::{Ipv4Addr, TcpStream};
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};

use super::folder::Folder;
use super::program::{Process, first_of, kill_on_drop};
use super::{port, program};

/// What is particular to one kind of server.
pub(super) struct Plain {
    /// The first program that exists is used.
    programs: &'static [&'static str],
    arguments: &'static [&'static str],
    /// Sent after connecting.
    request: &'static [u8],
    /// The first bytes that a ready server then sends.
    answer: &'static [u8],
    /// The scheme of its URL.
    scheme: &'static str,
}

/// Redis and Valkey speak the same protocol. The server writes no files, because nobody needs the data after
/// the tests.
pub(super) const REDIS: Plain = Plain {
    programs: &["redis-server", "valkey-server"],
    arguments: &["--bind", "127.0.0.1", "--save", "", "--appendonly", "no"],
    request: b"PING\r\n",
    answer: b"+PONG",
    scheme: "redis",
};

pub(super) const NATS: Plain = Plain {
    programs: &["nats-server"],
    arguments: &["--addr", "127.0.0.1", "--jetstream", "--store_dir", "."],
    request: b"",
    answer: b"INFO ",
    scheme: "nats",
};

/// The time limit for the start of the server.
const START_TIMEOUT: Duration = Duration::from_secs(60);

/// The pause between two attempts to connect.
const PAUSE: Duration = Duration::from_millis(10);

/// A running server. Dropping it stops the process, then deletes the folder.
pub(super) struct Running {
    _process: Process,
    _folder: Folder,
}

impl Plain {
    pub(super) fn is_installed(&self) -> bool {
        first_of(self.programs).is_some()
    }

    /// Starts a server on a free port and waits until it answers. Returns it with its URL.
    pub(super) fn start(&self) -> anyhow::Result<(Running, String)> {
        let server = first_of(self.programs).with_context(|| format!("cannot find {}", self.programs[0]))?;
        let folder = Folder::owned_by(None)?;
        let (process, port) = port::on_free_one(|port| Ok((self.listen(&server, &folder, port)?, port)))?;
        let url = format!("{}://127.0.0.1:{port}", self.scheme);
        Ok((Running { _process: process, _folder: folder }, url))
    }

    /// Starts the server on this port and waits until it answers.
    fn listen(&self, server: &Path, folder: &Folder, port: u16) -> anyhow::Result<Process> {
        let path = folder.log(port);
        let log = File::create(&path).with_context(|| format!("cannot write {}", path.display()))?;
        let mut command = program::command(server, folder.path());
        command.args(self.arguments).args(["--port", &port.to_string()]);
        command.stdout(log.try_clone()?).stderr(log);
        let child = command.spawn().with_context(|| format!("cannot start {}", server.display()))?;
        let mut process = kill_on_drop(child);
        let started = Instant::now();
        while !self.is_ready(port) {
            if let Some(status) = process.try_wait()? {
                bail!("it ended with {status}; {}", folder.end_of_log(port));
            }
            if started.elapsed() > START_TIMEOUT {
                let seconds = START_TIMEOUT.as_secs();
                bail!("it does not answer after {seconds} s; {}", folder.end_of_log(port));
            }
            thread::sleep(PAUSE);
        }
        Ok(process)
    }

    /// Whether a server on this port answers.
    fn is_ready(&self, port: u16) -> bool {
        let mut answer = vec![0; self.answer.len()];
        TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_ok_and(|mut stream| {
            stream.set_read_timeout(Some(Duration::from_secs(1))).is_ok()
                && stream.write_all(self.request).is_ok()
                && stream.read_exact(&mut answer).is_ok()
                && answer == self.answer
        })
    }
}
