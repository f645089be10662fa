//! Compiles an example with rustc, against the libraries that cargo has built for today's examples.
//!
//! Examples list their own cached functions, so they cannot share a program. As targets of cargo, they would
//! need other names, and each build and lint of the workspace would compile them.

use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::Context as _;
use cargo_metadata::{Artifact, Message, NodeDep};

use super::example::Example;
use crate::workspace;

const PACKAGE: &str = "hydracache-examples";

pub(super) struct Compiler {
    arguments: Vec<String>,
}

impl Compiler {
    /// Runs a cargo command that builds the dependencies of the examples.
    pub(super) fn after(mut build: Command) -> anyhow::Result<Self> {
        build.args(["--quiet", "--message-format=json-render-diagnostics"]).stderr(Stdio::inherit());
        let messages = workspace::output(&mut build).context("cannot build the libraries")?;
        let metadata = workspace::metadata()?;
        let mut arguments = vec![format!("-Ldependency={}/debug/deps", metadata.target_directory)];
        let mut artifacts = Vec::new();
        for message in Message::parse_stream(messages.as_bytes()) {
            match message? {
                Message::CompilerArtifact(artifact) => artifacts.push(artifact),
                Message::BuildScriptExecuted(script) => {
                    arguments.extend(script.linked_paths.iter().map(|path| format!("-L{path}")));
                }
                _ => {}
            }
        }
        let mut nodes = metadata.resolve.iter().flat_map(|resolve| &resolve.nodes);
        let examples =
            nodes.find(|node| metadata[&node.id].name == PACKAGE).context("there are no examples")?;
        arguments.extend(examples.deps.iter().filter_map(|dependency| extern_flag(dependency, &artifacts)));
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

/// Cargo may build a library again for macros and build scripts, which need fewer of its features.
fn extern_flag(dependency: &NodeDep, artifacts: &[Artifact]) -> Option<String> {
    let libraries =
        artifacts.iter().filter(|artifact| artifact.package_id == dependency.pkg).filter_map(|artifact| {
            Some((
                artifact.features.len(),
                artifact.filenames.iter().find(|file| file.extension() == Some("rlib"))?,
            ))
        });
    Some(format!("--extern={}={}", dependency.name, libraries.max()?.1))
}
