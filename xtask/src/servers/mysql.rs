//! Runs one MariaDB or MySQL server.

use std::fs::File;
use std::io::Read as _;
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};

use super::folder::Folder;
use super::program::{Process, first_of, kill_on_drop};
use super::{conda, port, program, user};

/// The user who runs the server if we are root and the user exists.
const USER: &str = "mysql";

/// A file with SQL that the server runs when it starts.
const INIT_FILE: &str = "first.sql";

const INIT_SQL: &str = "CREATE DATABASE IF NOT EXISTS test;
CREATE USER IF NOT EXISTS root@'127.0.0.1';
GRANT ALL ON *.* TO root@'127.0.0.1' WITH GRANT OPTION;
";

/// The time limit for the start of a server.
const START_TIMEOUT: Duration = Duration::from_secs(60);

/// The pause between two attempts to connect.
const PAUSE: Duration = Duration::from_millis(50);

/// A running server. Dropping it stops the process, then deletes the folder.
pub(super) struct Running {
    _process: Process,
    _folder: Folder,
}

/// Starts MariaDB on a free port and waits until it accepts connections. Returns it with its URL.
pub(super) fn start_mariadb() -> anyhow::Result<(Running, String)> {
    let programs = Programs::find().context("cannot find its programs")?;
    let user = user::is_root().then(|| if user::exists(USER) { USER } else { "root" });
    let folder = Folder::owned_by(user)?;
    let mut command = program::command(&programs.install, folder.path());
    program::run(command.args(install_arguments(folder.path(), user)))?;
    start(&programs.server, folder, user)
}

/// As [`start_mariadb`], for MySQL.
pub(super) fn start_mysql() -> anyhow::Result<(Running, String)> {
    let server = conda::MYSQL.program().context("cannot find its program")?;
    // Another user may not be able to read the target folder.
    let user = user::is_root().then_some("root");
    let folder = Folder::owned_by(user)?;
    let mut command = program::command(&server, folder.path());
    program::run(command.args(common_arguments(folder.path(), user)).arg("--initialize-insecure"))?;
    start(&server, folder, user)
}

fn start(server: &Path, folder: Folder, user: Option<&str>) -> anyhow::Result<(Running, String)> {
    folder.write(INIT_FILE, INIT_SQL)?;
    let (process, port) = port::on_free_one(|port| Ok((listen(server, &folder, user, port)?, port)))?;
    Ok((Running { _process: process, _folder: folder }, format!("mysql://root@127.0.0.1:{port}/test")))
}

/// Starts the server on this port and waits until it accepts connections.
fn listen(server: &Path, folder: &Folder, user: Option<&str>, port: u16) -> anyhow::Result<Process> {
    let path = folder.log(port);
    let log = File::create(&path).with_context(|| format!("cannot write {}", path.display()))?;
    let mut command = program::command(server, folder.path());
    command.args(server_arguments(folder.path(), user, port));
    command.stdout(log.try_clone()?).stderr(log);
    let child = command.spawn().with_context(|| format!("cannot start {}", server.display()))?;

    let mut process = kill_on_drop(child);
    let started = Instant::now();
    loop {
        if let Some(status) = process.try_wait()? {
            bail!("it ended with {status}; {}", folder.end_of_log(port));
        }
        if is_ready(port) {
            return Ok(process);
        }
        if started.elapsed() > START_TIMEOUT {
            let seconds = START_TIMEOUT.as_secs();
            bail!("it accepts no connections after {seconds} s; {}", folder.end_of_log(port));
        }
        thread::sleep(PAUSE);
    }
}

/// Whether a server on this port accepts a connection and sends its greeting.
fn is_ready(port: u16) -> bool {
    let address = SocketAddr::from((Ipv4Addr::LOCALHOST, port));
    let mut begin = [0; 5];
    TcpStream::connect_timeout(&address, Duration::from_secs(1)).is_ok_and(|mut stream| {
        stream.set_read_timeout(Some(Duration::from_secs(1))).is_ok()
            && stream.read_exact(&mut begin).is_ok()
            && is_greeting(begin)
    })
}

/// Whether the first packet is a greeting. After four bytes of header comes the protocol version 10, or 255
/// for an error.
fn is_greeting(begin: [u8; 5]) -> bool {
    begin[4] == 10
}

/// The paths of the programs.
struct Programs {
    server: PathBuf,
    install: PathBuf,
}

impl Programs {
    fn find() -> Option<Self> {
        Some(Self {
            server: first_of(&["mariadbd", "mysqld"])?,
            install: first_of(&["mariadb-install-db", "mysql_install_db"])?,
        })
    }
}

/// Whether the programs of MariaDB are installed.
pub(super) fn has_mariadb() -> bool {
    Programs::find().is_some()
}

/// The arguments of the program that creates the system tables. The user `root` gets no password.
fn install_arguments(folder: &Path, user: Option<&str>) -> Vec<String> {
    let mut arguments = common_arguments(folder, user);
    arguments.extend(["--auth-root-authentication-method=normal", "--skip-test-db"].map(str::to_owned));
    arguments
}

/// The arguments of the server.
fn server_arguments(folder: &Path, user: Option<&str>, port: u16) -> Vec<String> {
    let inside = |name: &str| folder.join(name).display().to_string();
    let mut arguments = common_arguments(folder, user);
    arguments.extend([
        format!("--port={port}"),
        format!("--socket={}", inside("s")),
        format!("--pid-file={}", inside("pid")),
        format!("--init-file={}", inside(INIT_FILE)),
    ]);
    let fixed = [
        "--bind-address=127.0.0.1",
        "--skip-networking=0",
        "--character-set-server=utf8mb4",
        "--innodb-flush-log-at-trx-commit=0",
        "--max-connections=300",
        "--sync-binlog=0",
        "--loose-mysqlx=off",
    ];
    arguments.extend(fixed.map(str::to_owned));
    arguments
}

/// The arguments of both programs. `--no-defaults` must come first.
fn common_arguments(folder: &Path, user: Option<&str>) -> Vec<String> {
    let mut arguments = vec![
        "--no-defaults".to_owned(),
        format!("--datadir={}", folder.join("data").display()),
        "--skip-name-resolve".to_owned(),
    ];
    arguments.extend(user.map(|user| format!("--user={user}")));
    arguments
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_configuration_of_the_system_is_ignored() {
        let folder = Path::new("/tmp/h");
        for arguments in [install_arguments(folder, None), server_arguments(folder, Some("mysql"), 1)] {
            assert_eq!(arguments[..2], ["--no-defaults", "--datadir=/tmp/h/data"]);
        }
    }

    #[test]
    fn only_root_sets_the_user_of_the_server() {
        let named =
            |user| server_arguments(Path::new("/tmp/h"), user, 3399).contains(&"--user=mysql".to_owned());
        assert!(named(Some("mysql")));
        assert!(!named(None));
    }

    #[test]
    fn an_error_is_no_greeting() {
        assert!(is_greeting([92, 0, 0, 0, 10]));
        assert!(!is_greeting([70, 0, 0, 0, 255]));
    }
}
