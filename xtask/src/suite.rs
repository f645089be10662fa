//! `cargo xtask test`: the checks, and each behaviour once. The soak has the rest.

pub(crate) mod models;

use std::process::Command;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};

use crate::runner::{self, Results, TestProgram, run_tests};
use crate::servers::Servers;
use crate::{dependencies, history, layers, licences, links, public_api, readme, soak, workspace};

const WRAPPER: &str = "xtask/optimise-runtime";

/// Runs the checks and the tests. The last line of a success is `N passed, 0 failed`.
pub(crate) fn run() -> anyhow::Result<()> {
    // In CI, a shallow clone should fail now, and not after the tests.
    history::is_available_for("the comparisons with the previous release")?;
    let mut run = Run::default();
    run.check_sources()?;
    // Dropping the servers stops them, also after a failure.
    let servers = run.step("servers", Servers::start)?;
    let programs = run.step("build", build_with_models)?;
    run.step("check-soak", || soak::coverage::check(&programs))?;
    thread::scope(|scope| {
        // Many tests wait for timeouts or for servers. The models use that time.
        let of_models = scope.spawn(models::run_when_idle);
        run.tests("tests", || run_tests(with(&servers, all_tests()?)))?;
        // These have run above, so they do not count again.
        run.step("tests with backtraces", run_with_backtraces)?;
        run.tests("documentation tests", || run_tests(with(&servers, documentation_tests())))?;
        run.tests("rest of the models", || of_models.join().expect("starting cargo does not panic"))
    })?;
    run.finish();
    Ok(())
}

/// Repeats the tests that compare what a child prints. Many shells export `RUST_BACKTRACE=1`, but `.ci/run`
/// switches it off.
fn run_with_backtraces() -> anyhow::Result<()> {
    let mut command = on_workspace(&["test", "--test=it"]);
    command.args(["--", "--quiet", "editing::", "layouts::", "messages::", "warnings::"]);
    command.env("RUST_BACKTRACE", "1");
    ensure!(run_tests(command)?.passed > 0, "no test has one of these names");
    Ok(())
}

fn build_with_models() -> anyhow::Result<Vec<TestProgram>> {
    thread::scope(|scope| {
        let of_models = scope.spawn(models::build);
        let programs = runner::build(cargo_test())?;
        of_models.join().expect("starting cargo does not panic")?;
        Ok(programs)
    })
}

/// Runs the checks and the tests of the default members.
pub(crate) fn run_quick() -> anyhow::Result<()> {
    let mut run = Run::default();
    run.check_sources()?;
    run.tests("quick tests", || run_tests(workspace::cargo(&["test", "--no-fail-fast", "--", "--quiet"])))?;
    run.finish();
    Ok(())
}

/// `cargo xtask models`.
pub(crate) fn run_models() -> anyhow::Result<()> {
    let mut run = Run::default();
    run.tests("models", models::run)?;
    run.finish();
    Ok(())
}

/// `cargo xtask prepare`.
pub(crate) fn prepare() -> anyhow::Result<()> {
    drop(Servers::start()?);
    models::build()
}

/// The steps that have ended.
#[derive(Default)]
struct Run {
    steps: Vec<(Duration, String)>,
    results: Results,
}

impl Run {
    fn check_sources(&mut self) -> anyhow::Result<()> {
        self.step("check-dependencies", dependencies::check)?;
        self.step("check-layers", layers::check)?;
        self.step("check-licences", licences::check_if_possible)?;
        self.step("check-links", links::check)?;
        self.step("check-readme", readme::check)?;
        self.step("check-public-api", public_api::check)
    }

    fn tests(&mut self, name: &str, work: impl FnOnce() -> anyhow::Result<Results>) -> anyhow::Result<()> {
        let results = self.step(name, work)?;
        ensure!(results.passed > 0, "no test ran in the step `{name}`");
        self.results = std::mem::take(&mut self.results).and(results);
        Ok(())
    }

    /// `.ci/run` reads the line with the time.
    fn step<T>(&mut self, name: &str, work: impl FnOnce() -> anyhow::Result<T>) -> anyhow::Result<T> {
        println!("=== {name}");
        let started = Instant::now();
        let result = work();
        let (took, outcome) = (started.elapsed(), if result.is_ok() { "took" } else { "FAILED after" });
        println!("=== {name} {outcome} {} s", took.as_secs());
        self.steps.push((took, name.to_owned()));
        result.with_context(|| format!("the step `{name}` failed"))
    }

    fn finish(self) {
        print!("{}{}", slowest("tests", self.results.times), slowest("steps", self.steps));
        println!("{} passed, 0 failed", self.results.passed);
    }
}

/// A heading and up to ten lines, or nothing without times.
fn slowest(what: &str, mut times: Vec<(Duration, String)>) -> String {
    times.sort_by(|one, other| other.cmp(one));
    let heading = (!times.is_empty()).then(|| format!("=== slowest {what}\n"));
    let lines = times.iter().take(10).map(|(took, name)| format!("{:>7} s  {name}\n", took.as_secs()));
    heading.into_iter().chain(lines).collect()
}

/// All tests except documentation tests and those of the soak. A failure does not stop the others.
fn all_tests() -> anyhow::Result<Command> {
    if !workspace::has_cargo_subcommand("nextest") {
        return Ok(cargo_test());
    }
    // Many tests wait for timeouts or for servers, so more threads than cores save time.
    let threads = format!("--test-threads={}", thread::available_parallelism()?.get() + 2);
    Ok(on_workspace(&["nextest", "run", "--tests", &threads]))
}

fn cargo_test() -> Command {
    on_workspace(&["test", "--tests"])
}

fn documentation_tests() -> Command {
    on_workspace(&["test", "--doc"])
}

/// A cargo command for all packages with all features. These commands share one build. The quick tests and
/// most of the soak use the runtime without optimisation.
pub fn on_workspace(arguments: &[&str]) -> Command {
    let mut command = workspace::cargo(arguments);
    command.args(["--workspace", "--all-features", "--no-fail-fast"]);
    if cfg!(unix) {
        command.env("RUSTC_WORKSPACE_WRAPPER", workspace::root().join(WRAPPER));
    }
    command
}

fn with(servers: &Servers, mut command: Command) -> Command {
    // Valkey speaks the protocol of Redis, so only the soak repeats the tests there.
    command.envs(servers.variables()).env("HYDRACACHE_ONLY_REDIS", "1");
    command
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[cfg(unix)]
    fn only_the_library_of_the_runtime_is_optimised() {
        let added = |arguments: &str| {
            let mut command = Command::new(workspace::root().join(WRAPPER));
            workspace::output(command.arg("echo").args(arguments.split(' '))).unwrap().replace(arguments, "")
        };
        assert_eq!(
            added("--crate-name hydracache_runtime src/lib.rs --crate-type lib -C incremental=here"),
            " -Copt-level=1 -Cdebug-assertions=on"
        );
        assert!(added("--crate-name hydracache_runtime src/lib.rs --crate-type lib").contains("units=1"));
        assert_eq!(added("--crate-name hydracache_runtime src/lib.rs --test"), "");
        assert_eq!(added("--crate-name hydracache src/lib.rs --crate-type lib"), "");
    }

    #[test]
    fn the_ten_slowest_are_listed_from_the_top() {
        let times = (1..=12).map(|seconds| (Duration::from_secs(seconds), format!("test_{seconds}")));
        let text = slowest("tests", times.collect());
        assert!(
            text.starts_with("=== slowest tests\n     12 s  test_12\n") && text.ends_with("3 s  test_3\n")
        );
        assert_eq!(slowest("tests", Vec::new()), "");
    }
}
