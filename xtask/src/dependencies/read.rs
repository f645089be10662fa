//! Reads the crates and dependencies with `cargo metadata` and `cargo tree`.

use anyhow::{Context as _, ensure};
use cargo_metadata::camino::Utf8Path;
use cargo_metadata::{DependencyKind, Metadata, Package};

use super::model::{Dependency, Graph, Kind, Member, Workspace};
use crate::workspace;

/// The real workspace.
pub(crate) fn workspace(metadata: &Metadata) -> anyhow::Result<Workspace> {
    let root = &metadata.workspace_root;
    let members = metadata.workspace_packages().into_iter().map(|package| member(package, root)).collect();
    let graphs = vec![
        // All features: the rule for the runtime has no exception.
        graph(metadata, "hydracache-runtime", "with all features", &["--all-features"])?,
        graph(metadata, "hydracache", "with default features", &[])?,
    ];
    Ok(Workspace { members, graphs })
}

fn member(package: &Package, root: &Utf8Path) -> Member {
    let manifest_folder = package.manifest_path.parent().unwrap_or(root);
    Member {
        folder: below(manifest_folder, root),
        dependencies: package.dependencies.iter().map(|found| dependency(found, root)).collect(),
        feature_effects: package.features.values().flatten().cloned().collect(),
    }
}

fn dependency(found: &cargo_metadata::Dependency, root: &Utf8Path) -> Dependency {
    Dependency {
        name: found.name.clone(),
        kind: match found.kind {
            DependencyKind::Development => Kind::Development,
            DependencyKind::Build => Kind::Build,
            _ => Kind::Normal,
        },
        folder: found.path.as_deref().map(|path| below(path, root)),
        optional: found.optional,
        features: found.features.clone(),
    }
}

/// The path from the root. A path outside the root stays absolute, and no rule allows it.
fn below(path: &Utf8Path, root: &Utf8Path) -> String {
    path.strip_prefix(root).unwrap_or(path).to_string()
}

/// The dependency graph that a user of the crate gets. `cargo tree` resolves the features of one package
/// alone, `cargo metadata` those of the whole workspace together.
fn graph(
    metadata: &Metadata,
    folder: &'static str,
    features: &'static str,
    selection: &[&str],
) -> anyhow::Result<Graph> {
    let package = metadata
        .workspace_packages()
        .into_iter()
        .find(|package| package.name == folder)
        .with_context(|| format!("the workspace has no crate `{folder}`"))?;
    let packages = names(&tree(package, "{p}", selection)?);
    ensure!(packages.len() > 1, "`cargo tree` listed no dependency of `{folder}`");
    Ok(Graph { folder, features, packages })
}

/// A line in this format for each crate that a user of the package compiles.
pub(super) fn tree(package: &Package, format: &str, selection: &[&str]) -> anyhow::Result<String> {
    let specification = workspace::specification(package);
    let mut command = workspace::cargo(&["tree", "--package", &specification, "--edges", "normal"]);
    command.args(["--target", "all", "--prefix", "none", "--format", format]).args(selection);
    let output = command.output().with_context(|| format!("cannot start {}", workspace::shown(&command)))?;
    ensure!(
        output.status.success(),
        "{} failed:\n{}",
        workspace::shown(&command),
        String::from_utf8_lossy(&output.stderr).trim_end()
    );
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

/// The package names in lines of the form `name vVERSION (source)`, without duplicates.
fn names(tree: &str) -> Vec<String> {
    let mut names: Vec<String> =
        tree.lines().filter_map(|line| line.split_whitespace().next()).map(str::to_owned).collect();
    names.sort_unstable();
    names.dedup();
    names
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_name_in_the_tree_appears_once() {
        let tree = "hydracache v0.1.0 (/w/hydracache)\nserde v1.0.0\nbytes v1.12.0\nserde v1.0.0 (*)\n\n";
        assert_eq!(names(tree), ["bytes", "hydracache", "serde"]);
    }

    #[test]
    fn a_path_outside_the_workspace_stays_absolute() {
        assert_eq!(below(Utf8Path::new("/w/xtask"), Utf8Path::new("/w")), "xtask");
        assert_eq!(below(Utf8Path::new("/other/x"), Utf8Path::new("/w")), "/other/x");
    }
}
