//! Builds and runs the models of the runtime crate, with the model checker in place of locks and atomics.

use std::process::Command;

use crate::runner::{Results, run_tests};
use crate::workspace;

pub(super) fn run() -> anyhow::Result<Results> {
    run_tests(tests(&[])?)
}

/// With the lowest priority, so that they do not slow down the tests that measure time.
pub(super) fn run_when_idle() -> anyhow::Result<Results> {
    run_tests(tests(&["--config=target.'cfg(unix)'.runner=['nice', '-n', '19']"])?)
}

pub(super) fn build() -> anyhow::Result<()> {
    workspace::run(tests(&["--no-run"])?)
}

/// `cargo xtask lint-models`.
pub(crate) fn lint() -> anyhow::Result<()> {
    workspace::run(cargo("clippy", &["--all-features", "--lib", "--tests", "--", "-D", "warnings"])?)
}

fn tests(arguments: &[&str]) -> anyhow::Result<Command> {
    let mut command = cargo("test", &["--features", "test-util,planted-bugs", "--no-fail-fast"])?;
    // Optimisation makes a model ten times faster.
    command.args(["--config=profile.dev.opt-level=1", "--test=models"]).args(arguments);
    // Large crates in which no model spends its time.
    let idle = ["proptest", "regex-syntax", "tokio"];
    command.args(idle.map(|name| format!("--config=profile.dev.package.{name}.opt-level=0")));
    if std::env::var("CARGO_INCREMENTAL").is_ok_and(|is_on| is_on == "0") {
        // As in `xtask/optimise-runtime`.
        command.arg("--config=profile.dev.codegen-units=1");
    }
    Ok(command)
}

fn cargo(verb: &str, arguments: &[&str]) -> anyhow::Result<Command> {
    let mut command = workspace::cargo(&[verb, "--package", "hydracache-runtime"]);
    // A target folder of their own: the flag would make cargo compile everything again in the usual one.
    command.arg("--target-dir").arg(workspace::target()?.join("models")).args(arguments);
    // CARGO_ENCODED_RUSTFLAGS takes precedence over RUSTFLAGS, so it must not be set.
    let flags = with_model_flag(std::env::var("RUSTFLAGS").ok().as_deref());
    command.env("RUSTFLAGS", flags).env_remove("CARGO_ENCODED_RUSTFLAGS");
    Ok(command)
}

fn with_model_flag(flags: Option<&str>) -> String {
    format!("{} --cfg hydracache_shuttle", flags.unwrap_or_default()).trim_start().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_flag_of_the_models_is_added_to_other_flags() {
        assert_eq!(with_model_flag(None), "--cfg hydracache_shuttle");
        assert_eq!(with_model_flag(Some("-D warnings")), "-D warnings --cfg hydracache_shuttle");
    }
}
