//! The libraries that cargo has built, for programs that a task compiles with rustc.

use std::process::{Command, Stdio};

use anyhow::Context as _;
use cargo_metadata::{Artifact, Message, Metadata, NodeDep};

use crate::workspace;

pub(crate) struct Libraries {
    /// The `-L` flags of rustc.
    pub(crate) search_flags: Vec<String>,
    artifacts: Vec<Artifact>,
}

impl Libraries {
    /// Runs a cargo command, and notes what it has built.
    pub(crate) fn after(mut build: Command, metadata: &Metadata) -> anyhow::Result<Self> {
        build.args(["--quiet", "--message-format=json-render-diagnostics"]).stderr(Stdio::inherit());
        let messages = workspace::output(&mut build).context("cannot build the libraries")?;
        let mut search_flags = vec![format!("-Ldependency={}/debug/deps", metadata.target_directory)];
        let mut artifacts = Vec::new();
        for message in Message::parse_stream(messages.as_bytes()) {
            match message? {
                Message::CompilerArtifact(artifact) => artifacts.push(artifact),
                Message::BuildScriptExecuted(script) => {
                    search_flags.extend(script.linked_paths.iter().map(|path| format!("-L{path}")));
                }
                _ => {}
            }
        }
        Ok(Self { search_flags, artifacts })
    }

    /// Cargo may build a library again for macros and build scripts, which need fewer of its features.
    pub(crate) fn extern_flag(&self, dependency: &NodeDep) -> Option<String> {
        let builds = self.artifacts.iter().filter(|artifact| artifact.package_id == dependency.pkg);
        let libraries = builds.filter_map(|artifact| {
            let is_macro = artifact.target.is_proc_macro();
            let extension = if is_macro { std::env::consts::DLL_EXTENSION } else { "rlib" };
            let file = artifact.filenames.iter().find(|file| file.extension() == Some(extension))?;
            Some((artifact.features.len(), file))
        });
        Some(format!("--extern={}={}", dependency.name, libraries.max()?.1))
    }
}

/// The direct dependencies of a package, including those of its tests.
pub(crate) fn dependencies<'a>(metadata: &'a Metadata, package: &str) -> anyhow::Result<&'a [NodeDep]> {
    let mut nodes = metadata.resolve.iter().flat_map(|resolve| &resolve.nodes);
    let node = nodes.find(|node| metadata[&node.id].name == package);
    Ok(&node.with_context(|| format!("there is no package `{package}`"))?.deps)
}
