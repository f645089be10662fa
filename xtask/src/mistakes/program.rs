//! The test program of an edited service, and what its two tests say.

use std::path::PathBuf;
use std::process::Command;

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

/// How the summary begins, which follows the findings.
const SUMMARY: &str = "\n\ncompared ";

/// The module with the test of a mistake.
pub(super) fn scenario(body: &str) -> String {
    format!("\n#[cfg(test)]{}", SCENARIO.replace("BODY", body))
}

pub(super) struct Program {
    pub(super) file: PathBuf,
    pub(super) package_directory: PathBuf,
}

impl Program {
    pub(super) fn is_stale(&self) -> anyhow::Result<bool> {
        match self.panic_of("planted::scenario")? {
            None => Ok(false),
            Some(message) if message.contains("the cached value is stale") => Ok(true),
            Some(message) => bail!("the test of the mistake is broken: {message}"),
        }
    }

    /// The findings of the check, or `None` if it passes.
    pub(super) fn report(&self) -> anyhow::Result<Option<String>> {
        let Some(message) = self.panic_of("no_write_forgets_the_cache")? else { return Ok(None) };
        let (findings, _) = message.split_once(SUMMARY).with_context(|| format!("no summary: {message}"))?;
        Ok(Some(findings.trim().to_owned()))
    }

    fn panic_of(&self, test: &str) -> anyhow::Result<Option<String>> {
        let mut command = Command::new(&self.file);
        command.args([test, "--nocapture"]).current_dir(&self.package_directory);
        let output = command.env("CARGO_MANIFEST_DIR", &self.package_directory).output()?;
        let stdout = String::from_utf8_lossy(&output.stdout);
        ensure!(stdout.contains("running 1 test\n"), "the service needs exactly one test `{test}`");
        if output.status.success() {
            return Ok(None);
        }
        let stderr = String::from_utf8_lossy(&output.stderr);
        let panic = stderr.split_once(" panicked at ").and_then(|(_, rest)| rest.split_once('\n'));
        let (_place, message) = panic.with_context(|| format!("`{test}` has crashed: {stderr}"))?;
        Ok(Some(message.to_owned()))
    }
}
