//! `cargo xtask test`: the one command that runs every check and every test.

mod count;
mod progress;
pub(crate) mod quick;
mod tee;

use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};

use crate::servers::Servers;
use crate::{comments, dependencies, layers, licences, links, public_api, readme, workspace};

/// One step of the test command.
struct Step {
    name: &'static str,
    /// Returns the number of tests that passed; a check has none. The servers run from the step `servers` on.
    run: fn(&mut Servers) -> anyhow::Result<u64>,
}

/// The checks of the source code, which take seconds.
const CHECKS: &[Step] = &[
    Step { name: "check-comments", run: |_| comments::check(false).map(|()| 0) },
    Step { name: "check-dependencies", run: |_| dependencies::check().map(|()| 0) },
    Step { name: "check-layers", run: |_| layers::check().map(|()| 0) },
    Step { name: "check-licences", run: |_| licences::check_if_possible().map(|()| 0) },
    Step { name: "check-links", run: |_| links::check().map(|()| 0) },
    Step { name: "check-readme", run: |_| readme::check().map(|()| 0) },
    Step { name: "check-public-api", run: |_| public_api::check().map(|()| 0) },
];

/// All tests.
const TESTS: &[Step] = &[
    Step { name: "servers", run: start_servers },
    Step { name: "build", run: |_| progress::build(cargo_test()).map(|()| 0) },
    Step { name: "tests", run: |servers| tests(servers) },
    Step { name: "models", run: |_| models() },
    Step { name: "documentation tests", run: |servers| documentation_tests(servers) },
];

const QUICK_TESTS: &[Step] = &[
    Step {
        name: "build",
        run: |_| progress::build(quick::command("test", &workspace::metadata()?)).map(|()| 0),
    },
    Step { name: "quick tests", run: |_| tee::count_passed(quick::run_command(&workspace::metadata()?)) },
];

/// Runs every check and every test. The last line of a success is `N passed, 0 failed`.
pub(crate) fn run() -> anyhow::Result<()> {
    let passed = run_steps(CHECKS.iter().chain(TESTS))?;
    println!("{passed} passed, 0 failed");
    Ok(())
}

/// Runs the checks and the fast tests, and says what is left out.
pub(crate) fn run_quick() -> anyhow::Result<()> {
    let passed = run_steps(CHECKS.iter().chain(QUICK_TESTS))?;
    println!("left out (`cargo xtask test` runs everything):\n{}", quick::left_out());
    println!("{passed} passed, 0 failed");
    Ok(())
}

/// Runs the steps until one fails. Returns how many tests passed.
fn run_steps(steps: impl Iterator<Item = &'static Step>) -> anyhow::Result<u64> {
    let mut finished = Vec::new();
    let mut passed = 0;
    // Dropping the servers stops them, also after a failure.
    let mut servers = Servers::default();
    for step in steps {
        println!("=== {}", step.name);
        let started = Instant::now();
        let result = (step.run)(&mut servers);
        let took = started.elapsed();
        println!("=== {} {} after {}", step.name, outcome(&result), seconds(took));
        passed += result.with_context(|| format!("the step `{}` failed", step.name))?;
        finished.push((step.name, took));
    }
    ensure!(passed > 0, "no test ran, so nothing was tested");
    println!("=== summary");
    for (name, took) in finished {
        println!("{name:<24}{:>10}", seconds(took));
    }
    Ok(passed)
}

/// Starts the servers that tests talk to.
fn start_servers(servers: &mut Servers) -> anyhow::Result<u64> {
    *servers = Servers::start()?;
    Ok(0)
}

/// Runs all tests except documentation tests. A failure does not stop the others.
fn tests(servers: &Servers) -> anyhow::Result<u64> {
    let mut command = if workspace::has_cargo_subcommand("nextest") {
        // Some tests wait for timeouts or for servers, so one more at a time keeps the cores busy.
        let threads = format!("--test-threads={}", std::thread::available_parallelism()?.get() + 1);
        workspace::cargo(&["nextest", "run", "--workspace", "--all-features", "--no-fail-fast", &threads])
    } else {
        cargo_test()
    };
    command.envs(servers.variables());
    tee::count_passed(command)
}

fn cargo_test() -> std::process::Command {
    workspace::cargo(&["test", "--workspace", "--all-features", "--no-fail-fast", "--tests"])
}

/// `cargo xtask models`.
pub(crate) fn run_models() -> anyhow::Result<()> {
    let passed = models()?;
    ensure!(passed > 0, "no model ran, so nothing was tested");
    println!("{passed} passed, 0 failed");
    Ok(())
}

/// Runs the models of the runtime crate: those in its source, in modules named `models`, and those over its
/// public API.
fn models() -> anyhow::Result<u64> {
    let run = |which: &[&str]| tee::count_passed(models_command(which)?);
    Ok(run(&["--lib", "models::"])? + run(&["--test", "models"])?)
}

/// `cargo xtask prepare`.
pub(crate) fn prepare() -> anyhow::Result<()> {
    drop(Servers::start()?);
    workspace::run(models_command(&["--no-run", "--lib", "--test", "models"])?)
}

fn models_command(which: &[&str]) -> anyhow::Result<std::process::Command> {
    // A target folder of their own: the flag would make cargo compile everything again in the usual one.
    let target = workspace::metadata()?.target_directory.join("models");
    let mut command = workspace::cargo(&["test", "--package", "hydracache-runtime", "--no-fail-fast"]);
    command.args(["--features", "test-util,planted-bugs", "--target-dir", target.as_str()]);
    // Optimisation costs a minute of build time and makes the models ten times faster.
    command.args(["--config", "profile.dev.opt-level=1"]).args(which);
    // CARGO_ENCODED_RUSTFLAGS takes precedence over RUSTFLAGS, so it must not be set.
    let flags = models_flags(std::env::var("RUSTFLAGS").ok().as_deref());
    command.env("RUSTFLAGS", flags).env_remove("CARGO_ENCODED_RUSTFLAGS");
    Ok(command)
}

/// Adds the compiler flag of the models to flags that are already set.
fn models_flags(set: Option<&str>) -> String {
    format!("{} --cfg hydracache_shuttle", set.unwrap_or_default()).trim_start().to_owned()
}

fn documentation_tests(servers: &Servers) -> anyhow::Result<u64> {
    let mut command = workspace::cargo(&["test", "--doc", "--workspace", "--all-features", "--no-fail-fast"]);
    command.envs(servers.variables());
    tee::count_passed(command)
}

fn outcome(result: &anyhow::Result<u64>) -> String {
    match result {
        Ok(0) => "done".to_owned(),
        Ok(passed) => format!("done, {passed} passed,"),
        Err(_) => "FAILED".to_owned(),
    }
}

fn seconds(duration: Duration) -> String {
    format!("{:.1} s", duration.as_secs_f64())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_flag_of_the_models_is_added_to_other_flags() {
        assert_eq!(models_flags(None), "--cfg hydracache_shuttle");
        assert_eq!(models_flags(Some("-D warnings")), "-D warnings --cfg hydracache_shuttle");
    }
}
