//! Runs `tests/browser` in Chromium, and checks the errors for what a browser cannot do.

use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context as _, ensure};

use super::{cargo_of, facade, folder};
use crate::servers::{Servers, conda};
use crate::workspace;

/// With a compiled `std`, as users have it: the depth of a recursion depends on that.
const RUST: conda::Package = conda::Package::new("rust=1.100 rust-std-wasm32-unknown-unknown=1.100", "rustc");

const TARGET: &str = "wasm32-unknown-unknown";

/// `disk` is checked for WASI.
const REFUSED_FEATURES: [&str; 6] = ["actix-web", "actuator", "metrics", "opentelemetry", "redis", "sqlx"];

pub(super) fn test() -> anyhow::Result<()> {
    RUST.install()?;
    // The lockfile keeps the versions of the workspace. Cargo adds the tools of wasm-bindgen.
    std::fs::copy(workspace::root().join("Cargo.lock"), package().join("Cargo.lock"))?;
    workspace::run(cargo(&["build", "--target", TARGET])?)?;
    run_cases()?;
    check_without_features()?;
    check_refused_calls()?;
    check_refused_features()
}

fn run_cases() -> anyhow::Result<()> {
    let driver = Servers::start_chromedriver()?;
    let mut runner = cargo(&["run", "--package", "hydracache-browser-runner"])?;
    runner.arg(folder()?.join(TARGET).join("debug/hydracache_browser.wasm")).envs(driver.variables());
    workspace::run(runner)
}

/// The cases enable features, which most programs lack.
fn check_without_features() -> anyhow::Result<()> {
    workspace::run(cargo_of(&RUST, &["check", "--target", TARGET, "--package", &facade()])?)
}

fn check_refused_calls() -> anyhow::Result<()> {
    let calls = std::fs::read_to_string(package().join("src/refused.rs"))?.matches(" _ = ").count();
    let errors = errors_with("refused")?;
    let explained = errors.matches("is not available in a browser").count();
    ensure!(explained == calls, "{explained} of {calls} refused calls are explained:\n{errors}");
    Ok(())
}

fn check_refused_features() -> anyhow::Result<()> {
    let errors = errors_with(&REFUSED_FEATURES.map(|name| format!("hydracache/{name}")).join(","))?;
    let mut lines = errors.lines().filter(|line| line.starts_with("error"));
    for name in REFUSED_FEATURES {
        let is_named = lines.next().is_some_and(|line| line.contains(&format!("the feature `{name}`")));
        ensure!(is_named, "the first errors do not name `{name}`:\n{errors}");
    }
    Ok(())
}

fn errors_with(features: &str) -> anyhow::Result<String> {
    let mut build = cargo(&["build", "--color=never", "--target", TARGET, "--features", features])?;
    let errors = workspace::output(&mut build).err();
    Ok(errors.with_context(|| format!("`{features}` compiles for a browser"))?.to_string())
}

fn cargo(arguments: &[&str]) -> anyhow::Result<Command> {
    let mut command = cargo_of(&RUST, arguments)?;
    command.current_dir(package());
    Ok(command)
}

fn package() -> PathBuf {
    workspace::root().join("tests/browser")
}
