//! `cargo xtask upgrade`: a rolling deploy from an earlier release to this code, checked for stale reads.

pub(crate) mod bus;
mod deploy;
mod node;
mod program;

use anyhow::Context as _;

use crate::release::RELEASES;
use crate::servers::Servers;
use crate::workspace;
use deploy::Deploy;
use program::Program;

/// The default number of writes in each stage.
const WRITES: usize = 36;

/// Upgrades from a commit, or from each of the releases. With `samples`, lets them write their samples
/// instead.
pub(crate) fn run(commit: Option<&str>, samples: bool) -> anyhow::Result<()> {
    let writes = std::env::var("HYDRACACHE_UPGRADE_WRITES").map_or(Ok(WRITES), |writes| writes.parse());
    let writes = writes.context("HYDRACACHE_UPGRADE_WRITES must be a number")?;
    let servers = Servers::start()?;
    let redis = servers.url("HYDRACACHE_TEST_REDIS").context("there is no Redis server")?;
    let new = Program::of_workspace()?;
    for commit in commit.map_or(RELEASES.to_vec(), |commit| vec![commit]) {
        let old = Program::of_release(commit)?;
        if samples {
            let folder = workspace::root().join(program::FOLDER).join("samples").join(commit);
            old.ask(&["samples", &folder.to_string_lossy(), &redis])?;
            continue;
        }
        let folder = tempfile::tempdir()?;
        let mut shared = vec![("SQLite", format!("sqlite://{}/outbox.db?mode=rwc", folder.path().display()))];
        for (name, variable) in [("PostgreSQL", "POSTGRES"), ("MariaDB", "MARIADB"), ("MySQL", "MYSQL")] {
            if let Some(server) = servers.url(&format!("HYDRACACHE_TEST_{variable}")) {
                shared.push((name, new.ask(&["create-database", &server])?));
            }
        }
        if old.features.contains(&"sharing") {
            shared.extend([("Redis", redis.clone()), ("cluster", "cluster:".to_owned())]);
        }
        if old.features.contains(&"disk") {
            shared.push(("disk", "disk:".to_owned()));
        }
        for (name, url) in shared {
            let counts = Deploy::new(url, writes)?.roll(&old, &new);
            println!("from {commit}, {name}: {}", counts.with_context(|| format!("from {commit}, {name}"))?);
        }
    }
    Ok(())
}
