//! Starts the servers that tests need, databases and a browser, and stops them afterwards.
//!
//! Each server has a keeper: a process that stops the server when this program exits, even if it is killed.

mod chromedriver;
pub mod conda;
mod folder;
mod install;
mod keeper;
mod mysql;
mod plain;
mod port;
mod postgres;
mod program;
mod user;

use std::ffi::OsStr;
use std::io;

use anyhow::Context as _;

use chromedriver::ChromeDriver;
pub use install::ensure_installed as install;
pub(crate) use install::{allow_sudo, may_use_sudo};
use keeper::Keeper;
pub use keeper::Server;
use postgres::Postgres;
pub use program::{Process, kill_on_drop};

/// A server, or another program that tests need.
#[derive(Debug)]
pub struct Kind {
    name: &'static str,
    /// The environment variable with the server's URL, for the tests.
    variable: &'static str,
    /// The package in Debian and its derivatives.
    package: &'static str,
    /// The programs that other systems must have.
    programs: &'static str,
    is_installed: fn() -> bool,
    /// What its keeper runs.
    server: Option<Server>,
}

impl Kind {
    /// A program that is only installed, so it has no variable and no keeper.
    pub const fn tool(
        name: &'static str,
        package: &'static str,
        programs: &'static str,
        is_installed: fn() -> bool,
    ) -> Self {
        Self { name, variable: "", package, programs, is_installed, server: None }
    }

    fn start_keeper(&self) -> anyhow::Result<Keeper> {
        Keeper::start(self.server.expect("only servers are started, not tools"))
    }
}

const KINDS: [Kind; 5] = [
    Kind {
        name: "PostgreSQL",
        variable: "HYDRACACHE_TEST_POSTGRES",
        package: "postgresql",
        programs: "initdb, pg_ctl",
        is_installed: postgres::is_installed,
        server: Some(Server::Postgres),
    },
    Kind {
        name: "MariaDB",
        variable: "HYDRACACHE_TEST_MARIADB",
        package: "mariadb-server",
        programs: "mariadbd, mariadb-install-db",
        is_installed: mysql::has_mariadb,
        server: Some(Server::Mariadb),
    },
    REDIS,
    Kind {
        name: "NATS",
        variable: "HYDRACACHE_TEST_NATS",
        package: "nats-server",
        programs: "nats-server",
        is_installed: || plain::NATS.is_installed(),
        server: Some(Server::Nats),
    },
    CHROMEDRIVER,
];

const CHROMEDRIVER: Kind = Kind {
    name: "ChromeDriver",
    variable: "HYDRACACHE_TEST_WEBDRIVER",
    package: "chromium-driver",
    programs: "chromedriver, chromium",
    is_installed: chromedriver::is_installed,
    server: Some(Server::Chromedriver),
};

const REDIS: Kind = Kind {
    name: "Redis",
    variable: "HYDRACACHE_TEST_REDIS",
    package: "redis-server",
    programs: "redis-server or valkey-server",
    is_installed: || plain::REDIS.is_installed(),
    server: Some(Server::Redis),
};

/// Not among the others, because Debian has no package of it.
const MYSQL: Kind = Kind {
    name: "MySQL",
    variable: "HYDRACACHE_TEST_MYSQL",
    package: "mysql-server",
    programs: "mysqld",
    is_installed: || conda::MYSQL.program().is_some(),
    server: Some(Server::Mysql),
};

/// The tests of these proxies start them.
const PGBOUNCER: Kind = Kind::tool("PgBouncer", "pgbouncer", "pgbouncer", || has_program("pgbouncer"));
const TWEMPROXY: Kind = Kind::tool("twemproxy", "nutcracker", "nutcracker", || has_program("nutcracker"));

/// The tests of the page start it.
const NGINX: Kind = Kind::tool("nginx", "nginx-light", "nginx", || has_program("nginx"));

/// The tests of Diesel link it.
const LIBPQ: Kind =
    Kind::tool("libpq", "libpq-dev", "of its development files", postgres::has_client_library);

/// Whether the program is in `PATH` or in the usual directories of servers.
pub fn has_program(name: &str) -> bool {
    program::first_of(&[name]).is_some()
}

/// The variables for the tests of Valkey and Redis 6. They start their own servers, so they get the programs.
fn redis_variants() -> anyhow::Result<Vec<(&'static str, String)>> {
    let mut variables = Vec::new();
    for (variable, package) in
        [("HYDRACACHE_TEST_VALKEY", conda::VALKEY), ("HYDRACACHE_TEST_REDIS_6", conda::REDIS_6)]
    {
        if package.provide()?
            && let Some(path) = package.program()
        {
            variables.push((variable, path.display().to_string()));
        }
    }
    Ok(variables)
}

/// The running servers. Dropping this stops them. The default has none.
#[derive(Debug, Default)]
pub struct Servers {
    variables: Vec<(&'static str, String)>,
    /// Dropped to stop the servers.
    _keepers: Vec<Keeper>,
}

impl Servers {
    /// Starts every server that has no URL in the environment. Installs missing ones first.
    pub fn start() -> anyhow::Result<Self> {
        let (running, mut wanted): (Vec<&Kind>, Vec<&Kind>) =
            KINDS.iter().partition(|kind| is_set(std::env::var_os(kind.variable).as_deref()));
        for kind in running {
            println!("{}: using the server in {}", kind.name, kind.variable);
        }
        install(&[&wanted[..], &[&LIBPQ, &NGINX]].concat())?;
        for proxy in [&PGBOUNCER, &TWEMPROXY] {
            if let Err(error) = install(&[proxy]) {
                eprintln!("warning: the test of {} is left out, because {error}", proxy.name);
            }
        }
        if !is_set(std::env::var_os(MYSQL.variable).as_deref()) && conda::MYSQL.provide()? {
            wanted.push(&MYSQL);
        }

        // All servers start at the same time; then we wait for each.
        let mut keepers: Vec<Keeper> =
            wanted.iter().map(|kind| kind.start_keeper()).collect::<Result<_, _>>()?;
        let mut variables = Vec::new();
        for (kind, keeper) in wanted.iter().zip(&mut keepers) {
            let url = keeper.url().with_context(|| format!("{} did not start", kind.name))?;
            println!("{}: started, {url}", kind.name);
            variables.push((kind.variable, url));
        }
        variables.extend(redis_variants()?);
        Ok(Self { variables, _keepers: keepers })
    }

    /// As [`start`](Self::start), for ChromeDriver alone.
    pub(crate) fn start_chromedriver() -> anyhow::Result<Self> {
        Self::start_only(CHROMEDRIVER.variable)
    }

    /// As [`start`](Self::start), for the server of this variable alone.
    pub fn start_only(variable: &str) -> anyhow::Result<Self> {
        let kind = KINDS.iter().find(|kind| kind.variable == variable).context("no such server")?;
        if is_set(std::env::var_os(variable).as_deref()) {
            return Ok(Self::default());
        }
        install(&[kind])?;
        let mut keeper = kind.start_keeper()?;
        let url = keeper.url().with_context(|| format!("{} did not start", kind.name))?;
        Ok(Self { variables: vec![(kind.variable, url)], _keepers: vec![keeper] })
    }

    /// The environment variables with the URLs of the started servers. Those that were already set are not
    /// included: the tests inherit them.
    fn urls(&self) -> impl Iterator<Item = (&'static str, &str)> {
        self.variables.iter().map(|(name, url)| (*name, url.as_str()))
    }

    /// The URL in one of the variables, whether the server was started or was already running.
    pub fn url(&self, variable: &str) -> Option<String> {
        let started = self.urls().find(|(name, _)| *name == variable).map(|(_, url)| url.to_owned());
        started.or_else(|| std::env::var(variable).ok().filter(|url| !url.is_empty()))
    }

    /// The environment variables for the tests: the URLs, and one that makes tests fail instead of skipping
    /// without a URL.
    pub fn variables(&self) -> impl Iterator<Item = (&'static str, &str)> {
        self.urls().chain([("HYDRACACHE_TEST_SERVERS", "required")])
    }
}

/// `cargo xtask servers`: starts the servers, prints their URLs, and waits until the standard input closes.
/// Does not wait if no server had to be started.
pub(crate) fn run() -> anyhow::Result<()> {
    let servers = Servers::start()?;
    for (name, url) in servers.urls() {
        println!("export {name}={url}");
    }
    if servers.variables.is_empty() {
        return Ok(());
    }
    eprintln!("the servers run until you interrupt this command or its standard input ends");
    io::copy(&mut io::stdin(), &mut io::sink()).context("cannot read the standard input")?;
    Ok(())
}

/// `cargo xtask keep`.
pub(crate) fn keep(server: Server) -> anyhow::Result<()> {
    match server {
        Server::Postgres => keeper::keep(Postgres::start),
        Server::Mariadb => keeper::keep(mysql::start_mariadb),
        Server::Mysql => keeper::keep(mysql::start_mysql),
        Server::Redis => keeper::keep(|| plain::REDIS.start()),
        Server::Nats => keeper::keep(|| plain::NATS.start()),
        Server::Chromedriver => keeper::keep(ChromeDriver::start),
    }
}

/// Whether an environment variable has a URL. An empty variable counts as not set.
fn is_set(value: Option<&OsStr>) -> bool {
    value.is_some_and(|value| !value.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_variable_has_no_url() {
        assert!(is_set(Some("postgres://elsewhere/test".as_ref())));
        assert!(!is_set(Some("".as_ref())));
        assert!(!is_set(None));
    }
}
