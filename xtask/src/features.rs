//! `cargo xtask check-features`: builds each feature of each published crate alone. `--all-features` hides a
//! missing `cfg`.

use std::collections::BTreeMap;
use std::time::Instant;

use cargo_metadata::Package;

use crate::suite::quick;
use crate::workspace;

/// Runs `cargo check` without features, with the default features, and with each single feature.
pub(crate) fn check() -> anyhow::Result<()> {
    let metadata = workspace::metadata()?;
    let macros = format!("hydracache-macros@{}", env!("CARGO_PKG_VERSION"));
    let mut builds = 0;
    for package in metadata.workspace_packages().into_iter().filter(|package| is_published(package)) {
        for selection in selections(&package.features) {
            let started = Instant::now();
            let specification = workspace::specification(package);
            let mut command =
                workspace::cargo(&["check", "--quiet", "--locked", "--package", &specification]);
            // With the macros in each build, `syn` has the same features in most. So they share what depends
            // on it.
            command.args(["--package", &macros]).args(selection);
            let line = workspace::shown(&command);
            workspace::run(command)?;
            println!("{line} ({:.1} s)", started.elapsed().as_secs_f64());
            builds += 1;
        }
    }
    // `cargo xtask test --quick` has features of its own, for which each test needs the right `cfg`.
    let mut quick_tests = quick::command("check", &metadata);
    quick_tests.args(["--quiet", "--locked"]);
    workspace::run(quick_tests)?;
    anyhow::ensure!(builds > 0, "no crate of the workspace can be published");
    println!("check-features: {builds} builds succeeded");
    Ok(())
}

/// `publish = false` in a manifest is an empty list of registries.
fn is_published(package: &Package) -> bool {
    package.publish.as_ref().is_none_or(|registries| !registries.is_empty())
}

/// The arguments of each build: no features, each single feature, and the default features if there are any.
fn selections(features: &BTreeMap<String, Vec<String>>) -> Vec<Vec<&str>> {
    // An empty default stays on. Otherwise cargo would not use the result again for the crates that depend on
    // this one.
    let has_defaults = features.get("default").is_some_and(|defaults| !defaults.is_empty());
    let none = Vec::from_iter(has_defaults.then_some("--no-default-features"));
    let alone = features.keys().filter(|feature| has_defaults || *feature != "default");
    let alone = alone.map(|feature| [&none[..], &["--features", feature]].concat());
    std::iter::once(none.clone()).chain(alone).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_feature_is_built_alone_beside_none_and_the_defaults() {
        let mut features = BTreeMap::from([("db".to_owned(), vec![]), ("default".to_owned(), vec![])]);
        assert_eq!(selections(&features), [vec![], vec!["--features", "db"]]);
        features.insert("default".to_owned(), vec!["db".to_owned()]);
        let off = "--no-default-features";
        assert_eq!(
            selections(&features),
            [vec![off], vec![off, "--features", "db"], vec![off, "--features", "default"]]
        );
    }
}
