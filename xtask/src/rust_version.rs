//! `cargo xtask check-rust-version`: a new user can build each published crate with its `rust-version`.
//!
//! Before edition 2024, cargo picks the newest release of a dependency even if that needs a newer compiler.
//! Our lockfile and our resolver hide that from all other checks.

use std::fs;

use anyhow::{Context as _, ensure};
use cargo_metadata::{MetadataCommand, Package};

use crate::workspace;

pub(crate) fn check() -> anyhow::Result<()> {
    let published = workspace::published()?;
    let mut faults = Vec::new();
    for package in &published {
        faults.extend(too_new(package).with_context(|| format!("cannot resolve {}", package.name))?);
    }
    ensure!(
        faults.is_empty(),
        "a package of edition 2021 without a lockfile does not build:\n  {}\n\
         fix: in Cargo.toml, require a version of our dependency that does not bring that release",
        faults.join("\n  ")
    );
    println!("check-rust-version: the newest dependencies of {} crates fit their Rust", published.len());
    Ok(())
}

/// A line for each dependency that needs a newer Rust than the package.
fn too_new(package: &Package) -> anyhow::Result<Vec<String>> {
    let promised = package.rust_version.as_ref().context("its manifest has no `rust-version`")?;
    let mut lines = Vec::new();
    for dependency in resolve_afresh(package)? {
        if let Some(needed) = &dependency.rust_version
            && needed > promised
        {
            lines.push(format!(
                "{} is for Rust {promised}, but gets {} {}, which needs {needed}",
                package.name, dependency.name, dependency.version
            ));
        }
    }
    Ok(lines)
}

/// All that a new user of the package gets, with all its features and on any platform.
fn resolve_afresh(package: &Package) -> anyhow::Result<Vec<Package>> {
    let folder = package.manifest_path.parent().context("its manifest is in no folder")?;
    let features: Vec<_> = package.features.keys().collect();
    let manifest = format!(
        "package = {{ name = 'user', edition = '2021' }}\nlib.path = 'lib.rs'\nworkspace.resolver = '2'\n\
         dependencies.{} = {{ path = '{folder}', features = {features:?} }}\n",
        package.name
    );
    let user = tempfile::tempdir()?;
    let path = user.path().join("Cargo.toml");
    fs::write(&path, manifest)?;
    let mut command = MetadataCommand::new();
    // The developer's own configuration of cargo may choose the other rule.
    command.env("CARGO_RESOLVER_INCOMPATIBLE_RUST_VERSIONS", "allow");
    Ok(command.cargo_path(workspace::cargo_program()).manifest_path(path).exec()?.packages)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_indirect_dependency_with_a_newer_rust_is_reported() {
        let root = tempfile::tempdir().unwrap();
        for (name, rust, dependencies) in [
            ("ours", "1.80", "dependencies.same = { path = '../same', optional = true }"),
            ("same", "1.80", "dependencies.newer.path = '../newer'"),
            ("newer", "1.81", ""),
        ] {
            let manifest = format!(
                "package = {{ name = '{name}', version = '1.0.0', rust-version = '{rust}' }}\n\
                 lib.path = 'lib.rs'\n{dependencies}"
            );
            fs::create_dir(root.path().join(name)).unwrap();
            fs::write(root.path().join(name).join("Cargo.toml"), manifest).unwrap();
        }
        let ours = &workspace::members(&root.path().join("ours")).unwrap()[0];
        assert_eq!(
            too_new(ours).unwrap(),
            ["ours is for Rust 1.80.0, but gets newer 1.0.0, which needs 1.81.0"]
        );
    }
}
