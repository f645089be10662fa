//! `cargo xtask check-features`: builds each feature of each published crate alone. `--all-features` hides a
//! missing `cfg`.

use std::collections::BTreeMap;
use std::time::Instant;

use cargo_metadata::Package;

use crate::workspace;

/// The builds that CI makes for each change: a package and its feature. Each crate is built without features,
/// and each driver with one database.
const MAIN_BUILDS: [(&str, &str); 12] = [
    ("hydracache-runtime", ""),
    ("hydracache", ""),
    ("hydracache", "actuator"),
    ("hydracache", "disk"),
    ("hydracache-db", ""),
    ("hydracache-db", "sqlx-postgres"),
    ("hydracache-db", "diesel-sqlite"),
    ("hydracache-db", "diesel-async-postgres"),
    ("hydracache-db", "sea-orm-sqlite"),
    ("hydracache-cluster", ""),
    ("hydracache-cluster", "http"),
    ("hydracache-cluster", "redis"),
];

/// Runs `cargo check` without features, with the default features, and with each single feature. `only_main`
/// leaves out all but [`MAIN_BUILDS`].
pub(crate) fn check(only_main: bool) -> anyhow::Result<()> {
    let packages = workspace::members(&workspace::root())?;
    let builds = builds(&packages, only_main);
    anyhow::ensure!(!builds.is_empty(), "no crate of the workspace can be published");
    let macros = format!("hydracache-macros@{}", env!("CARGO_PKG_VERSION"));
    for (package, selection) in &builds {
        let started = Instant::now();
        let specification = workspace::specification(package);
        let mut command = workspace::cargo(&["check", "--quiet", "--locked", "--package", &specification]);
        // With the macros in each build, `syn` has the same features in most. So they share what depends on
        // it.
        command.args(["--package", &macros]).args(selection);
        let line = workspace::shown(&command);
        workspace::run(command)?;
        println!("{line} ({:.1} s)", started.elapsed().as_secs_f64());
    }
    println!("check-features: {} builds succeeded", builds.len());
    Ok(())
}

fn builds(packages: &[Package], only_main: bool) -> Vec<(&Package, Vec<&str>)> {
    let published = packages.iter().filter(|package| is_published(package));
    let all =
        published.flat_map(|package| selections(&package.features).into_iter().map(move |it| (package, it)));
    let is_main = |(package, selection): &(&Package, Vec<&str>)| {
        let feature = selection.last().filter(|last| !last.starts_with("--")).unwrap_or(&"");
        MAIN_BUILDS.contains(&(&package.name, feature))
    };
    all.filter(|build| !only_main || is_main(build)).collect()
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
    fn each_main_build_exists() {
        let packages = workspace::members(&workspace::root()).unwrap();
        assert_eq!(builds(&packages, true).len(), MAIN_BUILDS.len());
        assert!(builds(&packages, false).len() > 40);
    }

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
