//! PostgreSQL and Redis. Without a URL, each is started when the first scenario needs it.

use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::Mutex;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use tempfile::TempDir;

use crate::kit::lock;
use crate::settings::Settings;

pub(crate) struct Servers {
    postgres_url: Mutex<Option<String>>,
    redis_url: Mutex<Option<String>>,
    /// Dropping them stops them.
    started: Mutex<Vec<Box<dyn Send>>>,
}

type Started = Result<(Box<dyn Send>, String)>;

impl Servers {
    pub(crate) fn new(settings: &Settings) -> Self {
        Self {
            postgres_url: Mutex::new(settings.database_url.clone()),
            redis_url: Mutex::new(settings.redis_url.clone()),
            started: Mutex::default(),
        }
    }

    pub(crate) fn postgres(&self) -> Result<String> {
        self.url(&self.postgres_url, Postgres::start)
            .context("cannot start PostgreSQL; install it, or pass --database-url")
    }

    pub(crate) fn redis(&self) -> Result<String> {
        self.url(&self.redis_url, Redis::start).context("cannot start Redis; install it, or pass --redis-url")
    }

    fn url(&self, known: &Mutex<Option<String>>, start: fn() -> Started) -> Result<String> {
        let mut known = lock(known);
        if let Some(url) = &*known {
            return Ok(url.clone());
        }
        let (server, url) = start()?;
        lock(&self.started).push(server);
        Ok(known.insert(url).clone())
    }

    pub(crate) fn stop(&self) {
        // Waits for a server that is starting.
        let _starting = (lock(&self.postgres_url), lock(&self.redis_url));
        lock(&self.started).clear();
    }
}

pub(crate) fn free_address() -> Result<SocketAddr> {
    Ok(TcpListener::bind("127.0.0.1:0")?.local_addr()?)
}

struct Redis {
    process: Child,
    _folder: TempDir,
}

impl Redis {
    fn start() -> Started {
        let (address, folder) = (free_address()?, tempfile::tempdir()?);
        let arguments = ["--bind", "127.0.0.1", "--save", "", "--port", &address.port().to_string()];
        let start =
            |name| Command::new(name).args(arguments).current_dir(&folder).stdout(Stdio::null()).spawn();
        let process = start("redis-server").or_else(|_| start("valkey-server"))?;
        let (mut server, began) = (Self { process, _folder: folder }, Instant::now());
        while TcpStream::connect(address).is_err() {
            ensure!(server.process.try_wait()?.is_none(), "the server has ended");
            ensure!(began.elapsed() < Duration::from_secs(30), "the server does not answer");
            std::thread::sleep(Duration::from_millis(10));
        }
        Ok((Box::new(server), format!("redis://{address}")))
    }
}

impl Drop for Redis {
    fn drop(&mut self) {
        // It fails only if the process has already exited.
        let _ = self.process.kill().and_then(|()| self.process.wait());
    }
}

struct Postgres {
    folder: TempDir,
    /// PostgreSQL refuses to run as root.
    changes_user: bool,
}

impl Postgres {
    fn start() -> Started {
        let changes_user = Command::new("id").arg("-u").output().is_ok_and(|id| id.stdout == b"0\n");
        let server = Self { folder: tempfile::tempdir()?, changes_user };
        if changes_user {
            run(Command::new("chown").arg("postgres").arg(server.folder.path()))?;
        }
        server.control(&["initdb", "-o", "-A trust -U postgres -E UTF8 --locale=C --no-sync"])?;
        // It asks for no password, so it listens only on a socket in its private folder.
        let socket = server.folder.path().join("data").display().to_string();
        server.control(&["start", "-w", "-l", "log", "-o", "-F -p 5432 -h '' -k ."])?;
        Ok((Box::new(server), format!("postgres://postgres@localhost:5432/postgres?host={socket}")))
    }

    fn control(&self, arguments: &[&str]) -> Result<()> {
        // Debian keeps the program outside `PATH`, in a folder for each version.
        let versions = std::fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten();
        let programs = versions.map(|version| version.path().join("bin/pg_ctl"));
        let program = programs.filter(|program| program.exists()).max().unwrap_or(PathBuf::from("pg_ctl"));
        let mut command = Command::new(&program);
        if self.changes_user {
            command = Command::new("runuser");
            command.args(["-u", "postgres", "--"]).arg(program);
        }
        run(command.current_dir(&self.folder).args(["-D", "data"]).args(arguments))
    }
}

impl Drop for Postgres {
    fn drop(&mut self) {
        // It fails if the server has not started.
        let _ = self.control(&["stop", "-m", "immediate"]);
    }
}

fn run(command: &mut Command) -> Result<()> {
    let output = command.output()?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr).trim());
    Ok(())
}
