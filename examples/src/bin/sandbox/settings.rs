//! The command line and the environment.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;

use anyhow::{Context as _, Result, bail, ensure};
use lexopt::{Arg, ValueExt as _};

use crate::document::{Database, Link, Setup, unknown};

pub(crate) const HELP: &str = "\
See a cache behave, without writing a program.

  sandbox [OPTIONS]                serves the page and the HTTP routes
  sandbox run [OPTIONS] FILE...    checks scenarios; the file `-` is the standard input
  sandbox export FILE...           prints scenarios as Rust tests

  --profile NAME          memory (default), sqlite-memory, sqlite-file, postgres, redis or cluster
  --backend NAME          the same, and wins over --profile
  --bind ADDRESS          default: 127.0.0.1:3000
  --sqlite-path FILE      default: target/hydracache-sandbox.sqlite
  --database-url URL      of PostgreSQL (default: the sandbox starts a server)
  --redis-url URL         of Redis (default: the sandbox starts a server)
  --event-log-path FILE   appends each event as a line of JSON
  --token TOKEN           requests need the header `Authorization: Bearer TOKEN`

Each option has a variable, such as HYDRACACHE_SANDBOX_SQLITE_PATH. The option wins.";

const OPTIONS: [&str; 8] =
    ["profile", "backend", "bind", "sqlite-path", "database-url", "redis-url", "event-log-path", "token"];

pub(crate) const PROFILES: [(&str, Database, Link, usize); 8] = [
    ("memory", Database::Memory, Link::None, 1),
    ("sqlite-memory", Database::SqliteMemory, Link::None, 1),
    ("sqlite-file", Database::SqliteFile, Link::None, 1),
    ("postgres", Database::Postgres, Link::None, 1),
    ("postgres-compose", Database::Postgres, Link::None, 1),
    ("postgres-docker", Database::Postgres, Link::None, 1),
    ("redis", Database::Memory, Link::Redis, 2),
    ("cluster", Database::Memory, Link::Cluster, 3),
];

pub(crate) struct Settings {
    /// The command and its files.
    pub(crate) words: Vec<String>,
    pub(crate) profile: String,
    pub(crate) setup: Setup,
    pub(crate) bind: SocketAddr,
    pub(crate) sqlite_path: PathBuf,
    pub(crate) database_url: Option<String>,
    pub(crate) redis_url: Option<String>,
    pub(crate) event_log_path: Option<PathBuf>,
    pub(crate) token: Option<String>,
}

impl Settings {
    pub(crate) fn read() -> Result<Self> {
        let (words, flags) = arguments()?;
        let flag = |name: &str| flags.get(name).cloned();
        let get = |name: &str| flag(name).or_else(|| variable(name));
        let profile = flag("backend").or(flag("profile")).or(variable("backend")).or(variable("profile"));
        let profile = profile.unwrap_or("memory".to_owned());
        let bind = get("bind").unwrap_or("127.0.0.1:3000".to_owned());
        Ok(Self {
            words,
            setup: setup_of(&profile)?,
            profile,
            bind: bind.parse().with_context(|| format!("--bind is `{bind}`; write it as 127.0.0.1:3000"))?,
            sqlite_path: get("sqlite-path").unwrap_or("target/hydracache-sandbox.sqlite".to_owned()).into(),
            database_url: get("database-url"),
            redis_url: get("redis-url"),
            event_log_path: get("event-log-path").map(PathBuf::from),
            token: get("token"),
        })
    }
}

fn arguments() -> Result<(Vec<String>, BTreeMap<String, String>)> {
    let (mut parser, mut words, mut flags) = (lexopt::Parser::from_env(), Vec::new(), BTreeMap::new());
    while let Some(argument) = parser.next()? {
        match argument {
            Arg::Short('h') | Arg::Long("help") => words.insert(0, "help".to_owned()),
            Arg::Long(name) => {
                ensure!(OPTIONS.contains(&name), unknown("option", name, OPTIONS));
                let (name, value) = (name.to_owned(), parser.value()?.string()?);
                ensure!(!value.is_empty(), "--{name} is empty; give it a value, or leave it out");
                flags.insert(name, value);
            }
            Arg::Value(word) => words.push(word.string()?),
            Arg::Short(_) => bail!("{}; see --help", argument.unexpected()),
        }
    }
    Ok((words, flags))
}

fn variable(option: &str) -> Option<String> {
    let name = format!("HYDRACACHE_SANDBOX_{}", option.to_uppercase().replace('-', "_"));
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

pub(crate) fn setup_of(profile: &str) -> Result<Setup> {
    let found = PROFILES.into_iter().find(|(name, ..)| *name == profile);
    let (_, database, link, nodes) =
        found.with_context(|| unknown("profile", profile, PROFILES.map(|(name, ..)| name)))?;
    let nodes = ["main", "b", "c"].into_iter().take(nodes).map(str::to_owned).collect();
    Ok(Setup { nodes, link, database, ..Setup::default() })
}
