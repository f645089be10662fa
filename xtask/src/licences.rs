//! `cargo xtask check-licences`: lets cargo-deny check the lockfile against `deny.toml`.

use std::path::PathBuf;
use std::process::Command;

use anyhow::Context as _;

use crate::workspace;

const PROGRAM: &str = "cargo-deny";

/// The package of conda-forge, which is ready in seconds. `cargo install` compiles for minutes.
const PACKAGE: &str = "cargo-deny=0.19";

/// CI sets this variable, so that nothing is left out for lack of a program.
const REQUIRED: &str = "HYDRACACHE_TEST_ALL_SERVERS";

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

/// The user's cargo-deny, or else one from conda-forge in `target/tools`.
fn provide() -> anyhow::Result<PathBuf> {
    if workspace::output(Command::new(PROGRAM).arg("--version")).is_ok() {
        return Ok(PROGRAM.into());
    }
    let folder = workspace::root().join("target/tools").join(PROGRAM);
    let program = folder.join("bin").join(PROGRAM);
    if !program.is_file() {
        let mut install = Command::new("micromamba");
        install.args(["create", "--yes", "--override-channels", "--channel", "conda-forge", "--prefix"]);
        workspace::output(install.arg(folder).arg(PACKAGE)).context(
            "cargo-deny is missing; install micromamba, or run `cargo install --locked cargo-deny`",
        )?;
    }
    Ok(program)
}
