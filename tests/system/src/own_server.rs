//! Servers that belong to one test: a new cluster of PostgreSQL with its default settings, its standby, and
//! PgBouncer.

use std::os::unix::fs::{MetadataExt as _, chown};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use sqlx::{Connection as _, PgConnection, PgPool};
use tempfile::TempDir;
use test_tools::servers::{self, Required};
use test_tools::wait::until;

/// The user who runs a server in place of root, which the servers refuse.
const NOBODY: u32 = 65_534;

/// Unlike `KILL`, this lets PostgreSQL stop its other processes.
const STOPS_POSTGRES: &str = "QUIT";

/// The background job of a script ignores `QUIT`, and PgBouncer would inherit that.
const STOPS_PGBOUNCER: &str = "KILL";

/// Dropping it stops the server.
#[derive(Debug)]
pub struct OwnServer {
    /// The URL of its database `postgres`.
    pub url: String,
    process: Child,
    signal: &'static str,
    _folder: TempDir,
}

/// `None`, unless CI requires all servers, if there is no such program.
fn installed(program: PathBuf) -> Option<PathBuf> {
    if !program.is_file() {
        servers::missing(&program.display().to_string(), Required::InCi);
    }
    program.is_file().then_some(program)
}

/// A program of the shared server.
pub async fn program(name: &str) -> Option<PathBuf> {
    let pool = PgPool::connect(&servers::postgres()?).await.unwrap();
    let folder: String = sqlx::query_scalar("select setting from pg_config where name = 'BINDIR'")
        .fetch_one(&pool)
        .await
        .unwrap();
    installed(Path::new(&folder).join(name))
}

fn command(program: &Path, folder: &TempDir) -> Command {
    let mut command = Command::new(program);
    if matches!(folder.path().metadata().unwrap().uid(), 0 | NOBODY) {
        chown(folder.path(), Some(NOBODY), None).unwrap();
        command.uid(NOBODY);
    }
    command.current_dir(folder.path()).env("LC_ALL", "C").stdout(Stdio::null());
    command
}

fn free_port() -> u16 {
    test_tools::ports::free_address().port()
}

impl OwnServer {
    /// A new server, from the programs of the shared one.
    pub async fn postgres() -> Option<Self> {
        // Not in `TMPDIR`, which another user may be unable to enter.
        let (initdb, folder) = (program("initdb").await?, tempfile::tempdir_in("/tmp").unwrap());
        let settings = ["-D", "data", "-A", "trust", "-U", "postgres", "-E", "UTF8", "--no-sync"];
        assert!(command(&initdb, &folder).args(settings).status().unwrap().success());
        let (mut server, port) = (command(&initdb.with_file_name("postgres"), &folder), free_port());
        server.args(["-D", "data", "-F", "-k", "", "-h", "127.0.0.1", "-p", &port.to_string()]);
        Some(Self::start(server, port, folder, STOPS_POSTGRES).await)
    }

    /// A standby of this server that applies each commit after `delay`, such as `500ms`.
    pub async fn standby(&self, delay: &str) -> Option<Self> {
        let (backup, folder) = (program("pg_basebackup").await?, tempfile::tempdir_in("/tmp").unwrap());
        let settings = ["-d", &self.url, "-D", "data", "-R", "-c", "fast", "--no-sync"];
        assert!(command(&backup, &folder).args(settings).status().unwrap().success());
        let (mut server, port) = (command(&backup.with_file_name("postgres"), &folder), free_port());
        server.args(["-D", "data", "-F", "-k", "", "-h", "127.0.0.1", "-p", &port.to_string()]);
        server.args(["-c", &format!("recovery_min_apply_delay={delay}")]);
        Some(Self::start(server, port, folder, STOPS_POSTGRES).await)
    }

    /// A pooler in transaction mode in front of this server. It has one connection to it, because before
    /// version 1.21 it does not carry prepared statements to another.
    pub async fn pgbouncer(&self) -> Option<Self> {
        let path = std::env::var_os("PATH").unwrap_or_default();
        let mut in_path = std::env::split_paths(&path).map(|folder| folder.join("pgbouncer"));
        let program =
            installed(in_path.find(|path| path.is_file()).unwrap_or_else(|| "/usr/sbin/pgbouncer".into()))?;
        let (folder, port) = (tempfile::tempdir().unwrap(), free_port());
        let user = if folder.path().metadata().unwrap().uid() == 0 { "user = nobody" } else { "" };
        // From version 1.21 on, it can keep the prepared statements of its clients apart.
        let version =
            String::from_utf8(Command::new(&program).arg("--version").output().unwrap().stdout).unwrap();
        let minor: u32 = version.split('.').nth(1).unwrap().parse().unwrap();
        let prepared = if minor >= 21 { "max_prepared_statements = 0" } else { "" };
        let settings = format!(
            "[databases]\npostgres = host=127.0.0.1 port={} user=postgres\n[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {port}\n\
             unix_socket_dir =\nauth_type = any\npool_mode = transaction\ndefault_pool_size = 1\n\
             ignore_startup_parameters = extra_float_digits\n{user}\n{prepared}\n",
            self.pool().await.connect_options().get_port()
        );
        std::fs::write(folder.path().join("pgbouncer.ini"), settings).unwrap();
        let mut pooler = Command::new(program);
        pooler.arg(folder.path().join("pgbouncer.ini"));
        Some(Self::start(pooler, port, folder, STOPS_PGBOUNCER).await)
    }

    async fn start(mut command: Command, port: u16, folder: TempDir, signal: &'static str) -> Self {
        let url = format!("postgres://postgres@127.0.0.1:{port}/postgres");
        let server = Self { url, process: command.spawn().unwrap(), signal, _folder: folder };
        until("the server starts", async || PgConnection::connect(&server.url).await.is_ok()).await;
        server
    }

    /// A new pool of connections to it.
    pub async fn pool(&self) -> PgPool {
        PgPool::connect(&self.url).await.unwrap()
    }
}

impl Drop for OwnServer {
    fn drop(&mut self) {
        let kill = format!("kill -{} {}", self.signal, self.process.id());
        Command::new("sh").args(["-c", &kill]).status().unwrap();
        self.process.wait().unwrap();
    }
}
