//! `cargo xtask check-unreadable`: a body that the macros cannot parse never runs.
//!
//! The compile-fail suites cannot show that. They only check their programs, and this error needs a build.

use anyhow::{Context as _, ensure};
use xtask_lib::workspace;

use crate::{fixture, prepare, tool};

const REFUSAL: &str = "the attribute cannot read this syntax";

pub(crate) fn check() -> anyhow::Result<()> {
    prepare()?;
    let programs = workspace::files(&fixture().join("unreadable/src/bin"), "rs")?;
    ensure!(!programs.is_empty(), "there is no program to build");
    for program in &programs {
        let name = program.file_stem().unwrap_or_default().to_string_lossy();
        let mut build = tool("cargo", &["build", "--package=hydracache-unreadable", "--bin", &name])?;
        let errors = workspace::output(&mut build).err().with_context(|| format!("`{name}` builds"))?;
        ensure!(errors.to_string().contains(REFUSAL), "`{name}` fails for another reason:\n{errors}");
    }
    println!("check-unreadable: {} programs are refused", programs.len());
    Ok(())
}
