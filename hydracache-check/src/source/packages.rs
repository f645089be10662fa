//! Asks Cargo for the program's packages.

use std::collections::HashSet;
use std::path::{Path, PathBuf};

use cargo_metadata::{DependencyKind, Metadata, MetadataCommand, Package, Target};

use super::canonical;

/// Without dependencies, because resolving them may need the network.
pub(super) fn workspace_of(package: &Path) -> cargo_metadata::Result<Metadata> {
    MetadataCommand::new().current_dir(package).no_deps().other_options(["--offline".to_owned()]).exec()
}

/// The path dependencies of the members, and theirs. Their writes run in the program like those of a member.
/// Each has its directory, and its package or Cargo's error.
pub(super) fn outsiders(workspace: &Metadata) -> Vec<(PathBuf, Result<Package, String>)> {
    let mut seen: HashSet<_> = workspace.packages.iter().map(directory_of).collect();
    let mut waiting: Vec<_> = workspace.packages.iter().flat_map(path_dependencies).collect();
    let mut found = Vec::new();
    while let Some(directory) = waiting.pop() {
        if !seen.insert(directory.clone()) {
            continue;
        }
        let package = package_in(&directory);
        if let Ok(package) = &package {
            // The SQL in a procedural macro is a template, and its code is not linked.
            if package.targets.iter().any(Target::is_proc_macro) {
                continue;
            }
            waiting.extend(path_dependencies(package));
        }
        found.push((directory, package));
    }
    found
}

pub(super) fn directory_of(package: &Package) -> PathBuf {
    canonical(package.manifest_path.with_file_name("").as_ref())
}

/// HydraCache itself is often a path dependency. Its outbox and its triggers are not the program's.
fn path_dependencies(package: &Package) -> Vec<PathBuf> {
    let mut directories = Vec::new();
    for dependency in &package.dependencies {
        let is_hydracache = dependency.name.split('-').next() == Some("hydracache");
        if let Some(path) = &dependency.path
            && dependency.kind == DependencyKind::Normal
            && !is_hydracache
        {
            directories.push(canonical(path.as_ref()));
        }
    }
    directories
}

fn package_in(directory: &Path) -> Result<Package, String> {
    let workspace = workspace_of(directory).map_err(|error| error.to_string())?;
    let package = workspace.packages.into_iter().find(|package| directory_of(package) == directory);
    package.ok_or_else(|| "it has no package".to_owned())
}
