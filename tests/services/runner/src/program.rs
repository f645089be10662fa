//! The test program of an edited service, and what its tests say.

use std::fs::File;
use std::path::PathBuf;
use std::process::Command;
use std::time::SystemTime;

use anyhow::{Context as _, bail, ensure};

/// `BODY` stands for the test of the mistake.
const SCENARIO: &str = r#"
mod planted {
    use super::*;

    macro_rules! assert_fresh {
        ($read:expr, $write:expr $(,)?) => {{
            let before = $read;
            $write;
            let cached = $read;
            let source = hydracache::Runtime::isolated().scope(async { $read }).await;
            assert_ne!(before, source, "the write does not change the value");
            assert_eq!(cached, source, "the cached value is stale");
        }};
    }

    #[hydracache::test(audit = false)]
    async fn scenario() {
BODY
    }
}
"#;

/// The test of each service that runs the check.
pub(super) const CHECK: &str = "no_write_forgets_the_cache";

/// How the summary begins, which follows the findings.
const SUMMARY: &str = "\n\ncompared ";

/// The module with the test of a mistake.
pub(super) fn scenario(body: &str) -> String {
    format!("\n#[cfg(test)]{}", SCENARIO.replace("BODY", body))
}

/// How the check may change the source.
#[derive(Clone, Copy, Debug)]
pub(super) enum Mode {
    Fix,
    Prune,
}

pub(super) enum Outcome {
    /// With what the test has printed.
    Passed(String),
    Panicked(String),
}

pub(super) struct Program {
    pub(super) file: PathBuf,
    pub(super) package_directory: PathBuf,
}

impl Program {
    pub(super) fn is_stale(&self) -> anyhow::Result<bool> {
        Ok(self.stale_value_in("planted::scenario")?.is_some())
    }

    /// The message about a stale value, or `None` if the test passes.
    pub(super) fn stale_value_in(&self, test: &str) -> anyhow::Result<Option<String>> {
        match self.run(test, &[])? {
            Outcome::Passed(_) => Ok(None),
            Outcome::Panicked(message) if message.contains("the cached value is stale") => Ok(Some(message)),
            Outcome::Panicked(message) => bail!("`{test}` is broken: {message}"),
        }
    }

    pub(super) fn run_check(&self, mode: Mode) -> anyhow::Result<Outcome> {
        let value = match mode {
            Mode::Fix => "fix",
            Mode::Prune => "prune",
        };
        self.run(CHECK, &[("HYDRACACHE_CHECK", value)])
    }

    /// Call it after restoring the program's source. The check changes no file that is newer than it.
    pub(super) fn touch(&self) -> anyhow::Result<()> {
        Ok(File::options().write(true).open(&self.file)?.set_modified(SystemTime::now())?)
    }

    /// The findings of the check, or `None` if it passes.
    pub(super) fn report(&self) -> anyhow::Result<Option<String>> {
        let Outcome::Panicked(message) = self.run(CHECK, &[])? else { return Ok(None) };
        let (findings, _) = message.split_once(SUMMARY).with_context(|| format!("no summary: {message}"))?;
        Ok(Some(findings.trim().to_owned()))
    }

    pub(super) fn run(&self, test: &str, variables: &[(&str, &str)]) -> anyhow::Result<Outcome> {
        let databases = tempfile::tempdir()?;
        let mut command = Command::new(&self.file);
        command.args([test, "--nocapture"]).current_dir(&self.package_directory);
        command.env_remove("HYDRACACHE_CHECK").envs(variables.iter().copied());
        command.env("DATABASES", databases.path());
        let output = command.env("CARGO_MANIFEST_DIR", &self.package_directory).output()?;
        let stdout = String::from_utf8_lossy(&output.stdout);
        ensure!(stdout.contains("running 1 test\n"), "the service needs exactly one test `{test}`");
        if output.status.success() {
            return Ok(Outcome::Passed(stdout.into_owned()));
        }
        let stderr = String::from_utf8_lossy(&output.stderr);
        let panic = stderr.split_once(" panicked at ").and_then(|(_, rest)| rest.split_once('\n'));
        let (_place, message) = panic.with_context(|| format!("`{test}` has crashed: {stderr}"))?;
        Ok(Outcome::Panicked(message.to_owned()))
    }
}
