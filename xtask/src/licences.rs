//! `cargo xtask check-licences`: lets cargo-deny check the lockfile against `deny.toml`.

use std::path::PathBuf;
use std::process::Command;

use anyhow::Context as _;

use crate::servers::conda::{Package, REQUIRED};
use crate::workspace;

const PROGRAM: &str = "cargo-deny";

/// The package of conda-forge, which is ready in seconds. `cargo install` compiles for minutes.
const PACKAGE: Package = Package::new("cargo-deny=0.19", PROGRAM);

/// Fails if cargo-deny is missing and cannot be installed.
pub(crate) fn check() -> anyhow::Result<()> {
    run(provide()?)
}

/// Outside of CI, warns instead if cargo-deny is missing and cannot be installed.
pub(crate) fn check_if_possible() -> anyhow::Result<()> {
    match provide() {
        Err(error) if std::env::var_os(REQUIRED).is_none() => {
            eprintln!("warning: the licences are not checked: {error:#}");
            Ok(())
        }
        program => run(program?),
    }
}

fn run(program: PathBuf) -> anyhow::Result<()> {
    let mut command = Command::new(program);
    // Without `--log-level`, each crate in several versions prints a paragraph. No advisories: they need the
    // network, and new ones would fail the check without any change here.
    command.args(["--log-level=error", "check", "--show-stats", "bans", "licenses", "sources"]);
    println!("{}", workspace::output(command.current_dir(workspace::root()))?);
    Ok(())
}

/// The user's cargo-deny, or else one from conda-forge in `target/servers`.
fn provide() -> anyhow::Result<PathBuf> {
    if workspace::output(Command::new(PROGRAM).arg("--version")).is_ok() {
        return Ok(PROGRAM.into());
    }
    PACKAGE
        .install()
        .context("cargo-deny is missing; install micromamba, or run `cargo install --locked cargo-deny`")?;
    PACKAGE.program().context("the package of conda-forge has no cargo-deny")
}
