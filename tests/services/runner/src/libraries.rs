//! The libraries that cargo has built, for programs that a task compiles with rustc.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::Read as _;
use std::process::{Command, Stdio};

use anyhow::Context as _;
use cargo_metadata::camino::Utf8Path;
use cargo_metadata::{Artifact, Message, Metadata, NodeDep};
use xtask_lib::workspace;

/// A library's metadata begins with the crates that it links. This many bytes have all of them.
const LIST_OF_CRATES: u64 = 64 * 1024;

pub(crate) struct Libraries {
    /// The `-L` flags of rustc.
    pub(crate) search_flags: Vec<String>,
    artifacts: Vec<Artifact>,
    /// Contains the hash in the file name of each library that our own libraries link.
    linked: String,
}

impl Libraries {
    /// Runs a cargo command, and notes what it has built.
    pub(crate) fn after(mut build: Command, metadata: &Metadata) -> anyhow::Result<Self> {
        build.args(["--quiet", "--message-format=json-render-diagnostics"]).stderr(Stdio::inherit());
        let messages = workspace::output(&mut build).context("cannot build the libraries")?;
        let mut search_flags = Vec::new();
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
        search_flags.extend(directories(&artifacts).iter().map(|path| format!("-Ldependency={path}")));
        let linked = linked_by_members(&artifacts, metadata)?;
        Ok(Self { search_flags, artifacts, linked })
    }

    /// Cargo may build a library again for macros and build scripts, often with fewer features. With equal
    /// features, its messages do not tell the two builds apart. The wrong `serde` would have other traits.
    pub(crate) fn extern_flag(&self, dependency: &NodeDep) -> Option<String> {
        let builds = self.artifacts.iter().filter(|artifact| artifact.package_id == dependency.pkg);
        let libraries = builds.filter_map(|artifact| {
            let is_macro = artifact.target.is_proc_macro();
            let extension = if is_macro { std::env::consts::DLL_EXTENSION } else { "rlib" };
            let file = artifact.filenames.iter().find(|file| file.extension() == Some(extension))?;
            let (_, hash) = file.file_stem()?.rsplit_once('-').unwrap_or_default();
            Some((artifact.features.len(), self.linked.contains(hash), file))
        });
        Some(format!("--extern={}={}", dependency.name, libraries.max()?.2))
    }
}

/// The directories of all libraries. Depending on its version, cargo puts them into one, or each into its
/// own.
fn directories(artifacts: &[Artifact]) -> BTreeSet<&Utf8Path> {
    let libraries = artifacts
        .iter()
        .filter(|artifact| artifact.executable.is_none() && !artifact.target.is_custom_build());
    libraries.flat_map(|artifact| &artifact.filenames).filter_map(|file| file.parent()).collect()
}

fn linked_by_members(artifacts: &[Artifact], metadata: &Metadata) -> anyhow::Result<String> {
    let of_members =
        artifacts.iter().filter(|artifact| metadata.workspace_members.contains(&artifact.package_id));
    let mut lists = Vec::new();
    for file in of_members.flat_map(|artifact| &artifact.filenames) {
        if file.extension() == Some("rmeta") {
            let opened = File::open(file).with_context(|| format!("cannot open {file}"))?;
            opened.take(LIST_OF_CRATES).read_to_end(&mut lists)?;
        }
    }
    Ok(String::from_utf8_lossy(&lists).into_owned())
}

/// The direct dependencies of a package, including those of its tests.
pub(crate) fn dependencies<'a>(metadata: &'a Metadata, package: &str) -> anyhow::Result<&'a [NodeDep]> {
    let mut nodes = metadata.resolve.iter().flat_map(|resolve| &resolve.nodes);
    let node = nodes.find(|node| metadata[&node.id].name == package);
    Ok(&node.with_context(|| format!("there is no package `{package}`"))?.deps)
}
