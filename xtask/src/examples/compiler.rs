//! Compiles an example with rustc, against the libraries that cargo has built for today's examples.
//!
//! Examples list their own cached functions, so they cannot share a program. As targets of cargo, they would
//! need other names, and each build and lint of the workspace would compile them.

use std::path::Path;
use std::process::Command;

use anyhow::Context as _;

use super::example::Example;
use crate::libraries::{self, Libraries};
use crate::workspace;

const PACKAGE: &str = "hydracache-examples";

pub(super) struct Compiler {
    arguments: Vec<String>,
}

impl Compiler {
    /// Runs a cargo command that builds the dependencies of the examples.
    pub(super) fn after(build: Command) -> anyhow::Result<Self> {
        let metadata = workspace::metadata()?;
        let libraries = Libraries::after(build, &metadata)?;
        let dependencies = libraries::dependencies(&metadata, PACKAGE)?;
        let mut arguments = libraries.search_flags.clone();
        arguments.extend(dependencies.iter().filter_map(|dependency| libraries.extern_flag(dependency)));
        Ok(Self { arguments })
    }

    /// `emit` is `link` for a program, or `metadata` to check the code only.
    pub(super) fn compile(&self, example: &Example, emit: &str, output: &Path) -> anyhow::Result<()> {
        let options = ["--edition=2024", "--cap-lints=allow", "--crate-name", &example.name, "--emit", emit];
        let mut rustc = workspace::command(Path::new("rustc"), &options);
        rustc.args(&self.arguments).arg(&example.main).arg("-o").arg(output);
        let package = example.main.ancestors().find(|folder| folder.ends_with("examples"));
        rustc.env("CARGO_MANIFEST_DIR", package.context("the example is in no package")?);
        rustc.env("CARGO_PKG_NAME", PACKAGE).env("CARGO_PKG_VERSION", env!("CARGO_PKG_VERSION"));
        workspace::output(rustc.env("CARGO_CRATE_NAME", &example.name)).map(drop)
    }
}
