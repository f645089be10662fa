//! `cargo xtask upgrade`: a rolling deploy from the previous release to this code, checked for stale reads.

mod deploy;
mod node;
mod program;

use std::process::ExitCode;

use anyhow::Context as _;
use xtask_lib::servers::Servers;
use xtask_lib::{Task, release, workspace};

use deploy::Deploy;
use program::Program;

/// The default number of writes in each stage.
const WRITES: usize = 36;

fn main() -> ExitCode {
    xtask_lib::main(|task| match task {
        Task::Upgrade { commit, samples } => run(commit.as_deref(), samples),
        other => other.refuse(),
    })
}

/// Upgrades from a commit, or from the previous release. With `samples`, that commit writes its samples
/// instead.
fn run(commit: Option<&str>, samples: bool) -> anyhow::Result<()> {
    let writes = std::env::var("HYDRACACHE_UPGRADE_WRITES").map_or(Ok(WRITES), |writes| writes.parse());
    let writes = writes.context("HYDRACACHE_UPGRADE_WRITES must be a number")?;
    let servers = Servers::start()?;
    let redis = servers.url("HYDRACACHE_TEST_REDIS").context("there is no Redis server")?;
    let commit = commit.unwrap_or(release::PREVIOUS);
    let old = Program::of_release(commit)?;
    if samples {
        let folder = workspace::root().join(release::PROGRAMS).join("samples").join(commit);
        return old.ask(&["samples", &folder.to_string_lossy(), &redis]).map(drop);
    }
    let new = Program::of_workspace()?;
    let folder = tempfile::tempdir()?;
    let mut shared = vec![("SQLite", format!("sqlite://{}/outbox.db?mode=rwc", folder.path().display()))];
    for (name, variable) in [("PostgreSQL", "POSTGRES"), ("MariaDB", "MARIADB"), ("MySQL", "MYSQL")] {
        if let Some(server) = servers.url(&format!("HYDRACACHE_TEST_{variable}")) {
            shared.push((name, new.ask(&["create-database", &server])?));
        }
    }
    shared.extend([("Redis", redis), ("cluster", "cluster:".to_owned()), ("disk", "disk:".to_owned())]);
    for (name, url) in shared {
        let counts = Deploy::new(url, writes)?.roll(&old, &new);
        println!("from {commit}, {name}: {}", counts.with_context(|| format!("from {commit}, {name}"))?);
    }
    Ok(())
}
