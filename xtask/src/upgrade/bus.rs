//! `cargo xtask upgrade --bus`: the race of `RedisBus`, with one replica of an earlier release.

use std::fs;
use std::path::PathBuf;

use crate::servers::Servers;
use crate::{release, workspace};

/// The last release without `catch_up` on a bus.
const RELEASE: &str = "98ca81bb";

const SOURCE: &str = "hydracache-cluster/tests/redis/bus_race/service.rs";

/// The package of the replica in a release, and its program.
const PACKAGE: &str = "later_replica";

const DEPENDENCIES: &str = "
hydracache-cluster = { workspace = true, features = ['redis'] }
hydracache-runtime.workspace = true
tokio = { workspace = true, features = ['rt-multi-thread'] }
";

const MAIN: &str = "mod service;\nfn main() { service::run(|bus| bus) }\n";

pub(crate) fn run(commit: Option<&str>) -> anyhow::Result<()> {
    let replica = build_replica(commit.unwrap_or(RELEASE))?;
    let servers = Servers::for_own_redis()?;
    let mut race = workspace::cargo(&["test", "--workspace", "--all-features", "--test", "redis"]);
    race.args(["--", "bus_race::no_read_is_stale", "--nocapture"]);
    race.envs(servers.variables()).env("HYDRACACHE_EARLIER_REPLICA", replica);
    workspace::run(race)
}

fn build_replica(commit: &str) -> anyhow::Result<PathBuf> {
    let root = release::unpack(commit)?;
    let package = root.join(PACKAGE);
    let manifest = format!(
        "[package]\nname = '{PACKAGE}'\nversion.workspace = true\nedition.workspace = true\n\
         [dependencies]{DEPENDENCIES}"
    );
    fs::create_dir_all(package.join("src"))?;
    fs::write(package.join("Cargo.toml"), manifest)?;
    fs::write(package.join("src/main.rs"), MAIN)?;
    fs::copy(workspace::root().join(SOURCE), package.join("src/service.rs"))?;
    release::add_member(&root, PACKAGE)?;

    // With a test among the targets, the dependencies have the features of the tests, and are compiled
    // already.
    let mut build = workspace::cargo(&["build", "--workspace", "--all-features", "--test", "tools"]);
    let target = workspace::target()?;
    build.args(["--bin", PACKAGE, "--target-dir"]).arg(&target).current_dir(root);
    workspace::run(build)?;
    Ok(target.join("debug").join(PACKAGE))
}
