//! How each example is run, and what it must do.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::sync::Mutex;

use anyhow::{Context as _, bail, ensure};

use super::compiler::Compiler;
use super::example::Example;
use crate::servers::Servers;
use crate::workspace;

/// They serve until they are stopped, and assert nothing by themselves. They must still compile.
const SERVICES: [&str; 5] = ["actix_diesel", "actuator", "kubernetes", "sandbox", "users"];

/// They need or start a server.
const WITH_SERVERS: [&str; 4] = ["airports", "cluster_three_nodes", "pg_change_feed", "redis_tier"];

/// Examples that a later release has broken on purpose, and a part of their error. The page on upgrading
/// states both changes.
const OUTDATED: [(&str, &str); 2] = [
    // It expects that a failed write invalidates nothing. But such a write may have happened.
    ("f0551b1/invalidation", "invalidation.rs:121:"),
    ("f0551b1/quickstart", "this argument is missing from the key"),
];

/// Assertions that 1,000 callers share one load. A load that stalls on a busy machine gets a second one, so
/// they are limits on time. Like the others, they count only in the part `speed` of the soak.
const NEED_AN_IDLE_MACHINE: [&str; 2] =
    ["f41efbd/examples/src/bin/quickstart.rs:70:", "ef48b14/examples/src/bin/quickstart.rs:71:"];

#[derive(Default)]
pub(super) struct Addresses {
    postgres: String,
    redis: String,
    turn: Mutex<()>,
}

pub(super) fn addresses(servers: &Servers) -> anyhow::Result<Addresses> {
    let url = |variable| servers.url(variable).with_context(|| format!("there is no server for {variable}"));
    Ok(Addresses {
        postgres: url("HYDRACACHE_TEST_POSTGRES")?,
        redis: url("HYDRACACHE_TEST_REDIS")?,
        turn: Mutex::default(),
    })
}

/// Whether the test command runs it.
pub(super) fn is_small(example: &Example) -> bool {
    !SERVICES.iter().chain(&WITH_SERVERS).any(|name| *name == example.name)
}

/// Returns what the example has done.
pub(super) fn check(example: &Example, compiler: &Compiler, at: &Addresses) -> anyhow::Result<&'static str> {
    let outdated = OUTDATED.iter().find(|(label, _)| *label == example.label());
    match (compile_and_run(example, compiler, at), outdated) {
        (Ok(_), Some(_)) => bail!("it passes, so it is not outdated"),
        (Err(error), Some((_, part))) if error.to_string().contains(part) => Ok("stops where it is outdated"),
        (Err(error), None) if is_due_to_a_busy_machine(&error.to_string()) => {
            Ok("stops at an assertion that needs an idle machine; `cargo xtask soak speed` checks it")
        }
        (outcome, _) => outcome,
    }
}

fn is_due_to_a_busy_machine(error: &str) -> bool {
    std::env::var_os("HYDRACACHE_SPEED_LIMITS").is_none()
        && NEED_AN_IDLE_MACHINE.iter().any(|place| error.contains(place))
}

fn compile_and_run(example: &Example, compiler: &Compiler, at: &Addresses) -> anyhow::Result<&'static str> {
    let folder = tempfile::tempdir()?;
    let program = folder.path().join(&example.name);
    if SERVICES.contains(&&*example.name) {
        return compiler.compile(example, "metadata", &program).map(|()| "compiles");
    }
    compiler.compile(example, "link", &program)?;
    // Two versions of an example would use the same tables and keys.
    let _turn = (!is_small(example)).then(|| at.turn.lock());
    let printed = workspace::output(&mut command(&example.name, folder.path(), at)?)?;
    if let Some(expected) = &example.last_line {
        ensure!(printed.lines().last() == Some(expected), "the last line is not `{expected}`:\n{printed}");
    }
    Ok("runs")
}

fn command(name: &str, folder: &Path, at: &Addresses) -> anyhow::Result<Command> {
    let mut command = Command::new(folder.join(name));
    command.current_dir(folder).env("HOME", folder).env("XDG_CACHE_HOME", folder.join("cache"));
    match name {
        "airports" => command.args(["--replay", "--requests", "200"]),
        "duplicates" => {
            fs::create_dir(folder.join("files"))?;
            for (file, text) in [("a", "one"), ("b", "one"), ("c", "other")] {
                fs::write(folder.join("files").join(file), text)?;
            }
            command.arg("files")
        }
        "pg_change_feed" => command.args([&at.postgres, "--once"]),
        "redis_tier" => command.arg(&at.redis),
        _ => &mut command,
    };
    Ok(command)
}
