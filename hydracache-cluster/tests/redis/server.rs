//! Servers that belong to one test.

use std::cell::RefCell;
use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use hydracache_cluster::RedisTier;
use hydracache_runtime::Marker;
use tempfile::TempDir;
use test_tools::ports;
use test_tools::servers::{self, Required};
use test_tools::wait::until_blocking;

thread_local! {
    /// The program of the servers that this thread starts, if it is not the one in `PATH`.
    static PROGRAM: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Runs a test with Redis, and then with Valkey. `cargo xtask test` leaves that repetition to the soak.
pub(crate) fn on_both_servers(test: impl Fn()) {
    let _turn = crate::turn();
    test();
    if std::env::var_os("HYDRACACHE_ONLY_REDIS").is_some() {
        return;
    }
    let Some(valkey) = servers::server("HYDRACACHE_TEST_VALKEY") else { return };
    println!("on Valkey:");
    PROGRAM.set(Some(valkey));
    test();
    PROGRAM.set(None);
}

/// A server of one test. Dropping it kills the process.
pub(crate) struct Server {
    process: Child,
    pub(crate) port: u16,
    pub(crate) folder: TempDir,
    arguments: Vec<String>,
}

/// A port that nobody uses.
pub(crate) fn free_port() -> u16 {
    ports::free_address().port()
}

impl Server {
    /// Starts a server. `None` if there is no program for it, which `cargo xtask test` does not allow.
    pub(crate) fn start() -> Option<Self> {
        Self::with(tempfile::tempdir().unwrap(), &[])
    }

    /// As [`start`](Self::start), with a version that is too old for a bus.
    pub(crate) fn redis_6() -> Option<Self> {
        let usual = PROGRAM.replace(Some(servers::server("HYDRACACHE_TEST_REDIS_6")?));
        let server = Self::start();
        PROGRAM.set(usual);
        server
    }

    /// As [`start`](Self::start), with extra arguments and the folder of the server.
    pub(crate) fn with(folder: TempDir, arguments: &[&str]) -> Option<Self> {
        let arguments: Vec<String> = arguments.iter().map(|argument| (*argument).to_owned()).collect();
        let port = free_port();
        match spawn(port, &folder, &arguments) {
            Some(process) => {
                let server = Self { process, port, folder, arguments };
                server.wait();
                Some(server)
            }
            None => {
                servers::missing("redis-server in `PATH`", Required::ByXtask);
                None
            }
        }
    }

    fn wait(&self) {
        until_blocking("the server starts", || self.try_command(&["PING"]).is_some());
    }

    pub(crate) fn url(&self) -> String {
        format!("redis://127.0.0.1:{}", self.port)
    }

    pub(crate) fn tier(&self) -> RedisTier {
        RedisTier::connect(self.url())
    }

    /// Starts a replica, and waits until it has the data.
    pub(crate) fn replica(&self) -> Self {
        let replica = Self::start().unwrap();
        replica.command(&["REPLICAOF", "127.0.0.1", &self.port.to_string()]);
        replica.until(&["INFO", "replication"], "master_link_status:up");
        replica
    }

    /// Starts a Sentinel that watches the primary on this port as `main`.
    pub(crate) fn sentinel(primary: u16) -> Self {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(
            folder.path().join("sentinel.conf"),
            format!("sentinel monitor main 127.0.0.1 {primary} 1\n"),
        )
        .unwrap();
        Self::with(folder, &["sentinel.conf", "--sentinel"]).unwrap()
    }

    pub(crate) fn set(&self, setting: &str, value: &str) {
        assert_eq!(self.command(&["CONFIG", "SET", setting, value]), "+OK\r\n");
    }

    /// A field of `INFO`.
    pub(crate) fn info(&self, field: &str) -> String {
        let info = self.command(&["INFO"]);
        info.lines().find_map(|line| line.strip_prefix(field)?.strip_prefix(':')).unwrap().to_owned()
    }

    pub(crate) fn kill(&mut self) {
        self.process.kill().unwrap();
        self.process.wait().unwrap();
    }

    /// Starts the server again after [`kill`](Self::kill), with the data that it has saved.
    pub(crate) fn restart(&mut self) {
        self.process = spawn(self.port, &self.folder, &self.arguments).expect("it has started before");
        self.wait();
    }

    pub(crate) fn freeze(&self) {
        self.signal("-STOP");
    }

    pub(crate) fn thaw(&self) {
        self.signal("-CONT");
    }

    fn signal(&self, signal: &str) {
        let sent = Command::new("kill").args([signal, &self.process.id().to_string()]).status().unwrap();
        assert!(sent.success());
    }

    /// The answer to a command, as the server sends it.
    pub(crate) fn command(&self, words: &[&str]) -> String {
        self.try_command(words).expect("the server answers")
    }

    /// Repeats a command until its answer contains `text`.
    pub(crate) fn until(&self, words: &[&str], text: &str) {
        let has_text = || self.try_command(words).is_some_and(|answer| answer.contains(text));
        until_blocking(&format!("{words:?} returns `{text}`"), has_text);
    }

    /// `None` if the server closes the connection, or is not ready.
    pub(crate) fn try_command(&self, words: &[&str]) -> Option<String> {
        let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, self.port)).ok()?;
        stream.set_read_timeout(Some(Duration::from_secs(10))).ok()?;
        let mut text = format!("*{}\r\n", words.len());
        text.extend(words.iter().map(|word| format!("${}\r\n{word}\r\n", word.len())));
        stream.write_all(text.as_bytes()).ok()?;
        let mut answer = vec![0; 1 << 16];
        let length = stream.read(&mut answer).ok().filter(|length| *length > 0)?;
        Some(String::from_utf8_lossy(&answer[..length]).into_owned())
            .filter(|answer| !answer.starts_with("-LOADING"))
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // Both fail only if the process has already exited.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

fn spawn(port: u16, folder: &TempDir, arguments: &[String]) -> Option<Child> {
    ["redis-server", "valkey-server"].iter().find_map(|program| {
        let mut command = Command::new(PROGRAM.with_borrow(Clone::clone).as_deref().unwrap_or(program));
        // A first argument can be the name of a file with settings.
        command.args(arguments).args(["--bind", "127.0.0.1", "--port", &port.to_string()]);
        if !arguments.iter().any(|argument| argument == "--sentinel") {
            command.args(["--save", "", "--appendonly", "no", "--repl-diskless-sync-delay", "0"]);
        }
        command.current_dir(folder.path()).stdin(Stdio::null()).stdout(Stdio::null());
        command.spawn().ok()
    })
}

/// How often the server has run a command.
pub(crate) fn calls(server: &Server, command: &str) -> u64 {
    statistic(server, command, "calls=")
}

/// How often the server has refused to run a command.
pub(crate) fn rejected_calls(server: &Server, command: &str) -> u64 {
    statistic(server, command, "rejected_calls=")
}

fn statistic(server: &Server, command: &str, label: &str) -> u64 {
    let all = server.command(&["INFO", "commandstats"]);
    let Some((_, rest)) = all.split_once(&format!("cmdstat_{command}:")) else { return 0 };
    rest.split(',').find_map(|field| field.strip_prefix(label)).unwrap().parse().unwrap()
}

/// A prefix that no other test has.
pub(crate) fn unique() -> String {
    format!("{:?}", Marker::random())
}
