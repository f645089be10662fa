//! One command of the soak.

use std::process::Command;

use anyhow::Context as _;

use crate::{servers, workspace};

/// The engine and the protocol of the cluster. Optimising all crates would take longer than their races.
const OPTIMISED: &[&str] = &[
    "--profile=soak",
    "--package=hydracache-runtime",
    "--package=hydracache-cluster",
    "--features=hydracache-runtime/slow-tests,hydracache-cluster/planted-bugs",
];

#[derive(Clone, Copy)]
pub(super) struct Job {
    pub(super) what: &'static str,
    pub(super) run: Run,
    /// The environment variable for the length of the run, and its value unless it is already set.
    pub(super) count: Option<(&'static str, u64)>,
}

#[derive(Clone, Copy)]
pub(super) enum Run {
    /// A task of this program, with its arguments.
    Xtask(&'static [&'static str]),
    /// A script of the workspace, with its arguments.
    Script(&'static [&'static str]),
    Tests(Tests),
    /// The tests of one package with these arguments for cargo, so that no other package adds features.
    Alone(&'static str, &'static [&'static str]),
    /// `cargo test --workspace`, with no server named or required.
    WithoutServers,
}

#[derive(Clone, Copy)]
pub(super) struct Tests {
    /// The name of a test program, or of a crate with unit tests. Several packages may have one of that name.
    pub(super) program: &'static str,
    /// A test runs if its name contains one of these. Without any, all run.
    pub(super) filters: &'static [&'static str],
    /// Whether it uses the build [`OPTIMISED`] instead of a debug build of the workspace.
    pub(super) is_optimised: bool,
}

impl Job {
    pub(super) const fn new(what: &'static str, run: Run) -> Self {
        Self { what, run, count: None }
    }

    pub(super) const fn xtask(what: &'static str, words: &'static [&'static str]) -> Self {
        Self::new(what, Run::Xtask(words))
    }

    pub(super) const fn script(what: &'static str, words: &'static [&'static str]) -> Self {
        Self::new(what, Run::Script(words))
    }

    pub(super) const fn tests(
        what: &'static str,
        program: &'static str,
        filters: &'static [&'static str],
    ) -> Self {
        Self::new(what, Run::Tests(Tests { program, filters, is_optimised: false }))
    }

    pub(super) const fn optimised(mut self) -> Self {
        let Run::Tests(tests) = &mut self.run else { panic!("only tests can be optimised") };
        tests.is_optimised = true;
        self
    }

    pub(super) const fn count(self, variable: &'static str, value: u64) -> Self {
        Self { count: Some((variable, value)), ..self }
    }

    /// Multiplies the job's count.
    pub(super) fn times(self, times: u32) -> Self {
        Self { count: self.count.map(|(variable, value)| (variable, value * u64::from(times))), ..self }
    }

    pub(super) fn description(&self) -> String {
        match self.chosen_count() {
            Some((variable, value)) => format!("{} ({variable}={value})", self.what),
            None => self.what.to_owned(),
        }
    }

    pub(super) fn command(&self) -> anyhow::Result<Command> {
        let mut command = match self.run {
            Run::Xtask(words) => xtask(words)?,
            Run::Script(words) => workspace::command(&workspace::root().join(words[0]), &words[1..]),
            Run::Tests(tests) => tests.command()?,
            Run::Alone(package, arguments) => alone(package, arguments),
            Run::WithoutServers => without_servers(),
        };
        command.envs(self.chosen_count());
        Ok(command)
    }

    fn chosen_count(&self) -> Option<(&'static str, String)> {
        self.count.map(|(variable, usual)| (variable, std::env::var(variable).unwrap_or(usual.to_string())))
    }
}

fn xtask(words: &[&str]) -> anyhow::Result<Command> {
    let mut command = workspace::command(&std::env::current_exe()?, words);
    if servers::may_use_sudo() {
        command.arg("--install");
    }
    Ok(command)
}

fn alone(package: &str, arguments: &[&str]) -> Command {
    // A dev-dependency of the workspace has the name `hydracache` too.
    let package = format!("--package={package}@{}", env!("CARGO_PKG_VERSION"));
    let mut command = workspace::cargo(&["test", "--no-fail-fast", "--no-default-features", &package]);
    command.args(arguments).args(["--", "--quiet"]);
    command
}

fn without_servers() -> Command {
    let mut command = workspace::cargo(&["test", "--workspace", "--no-fail-fast", "--", "--quiet"]);
    // These variables have the addresses of servers, or make a missing one a failure.
    for (name, _) in std::env::vars_os() {
        if name.to_string_lossy().starts_with("HYDRACACHE_TEST_") {
            command.env_remove(name);
        }
    }
    command
}

impl Tests {
    fn command(self) -> anyhow::Result<Command> {
        let packages = workspace::members(&workspace::root())?;
        let targets = packages.iter().flat_map(|package| &package.targets);
        // An example may have the name of the program that tests it.
        let target =
            targets.filter(|target| target.name == self.program).min_by_key(|target| target.is_bin());
        let target = target.with_context(|| format!("there is no test program `{}`", self.program))?;
        let mut command = workspace::cargo(&["test", "--no-fail-fast"]);
        if target.is_lib() {
            command.arg("--lib");
        } else {
            command.args([if target.is_bin() { "--bin" } else { "--test" }, self.program]);
        }
        command.args(if self.is_optimised { OPTIMISED } else { &["--workspace", "--all-features"] });
        command.args(["--", "--quiet", "--include-ignored"]).args(self.filters);
        Ok(command)
    }
}
