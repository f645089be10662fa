//! `cargo xtask check-features`: builds each feature of each published crate alone. `--all-features` hides a
//! missing `cfg`.

use std::collections::BTreeMap;
use std::time::Instant;

use crate::workspace;

/// The features that CI builds for each change, as `package/feature`; the soak builds all. Each line is one
/// call of cargo, so that the runtime is compiled once for it. No crate has more than one feature in a line.
const MAIN_FEATURES: [&[&str]; 2] =
    [&[], &["hydracache/actuator", "hydracache-db/sqlx-postgres", "hydracache-cluster/http"]];

/// Runs `cargo check` without features, with the default features, and with each single feature.
pub(crate) fn check_all() -> anyhow::Result<()> {
    let (published, macros) =
        (workspace::published()?, format!("hydracache-macros@{}", env!("CARGO_PKG_VERSION")));
    for package in &published {
        for selection in selections(&package.features) {
            // With the macros in each build, `syn` has the same features in most. So they share what depends
            // on it.
            check(&[workspace::specification(package), macros.clone()], &selection)?;
        }
    }
    Ok(())
}

/// Runs `cargo check` with [`MAIN_FEATURES`]. One crate may hide there that another lacks a feature of a
/// dependency.
pub(crate) fn check_main() -> anyhow::Result<()> {
    // Beside `hydracache-check`, it would have `sharing` and `audit`.
    check(&[format!("hydracache@{}", env!("CARGO_PKG_VERSION"))], &[])?;
    let packages: Vec<_> = workspace::published()?.iter().map(workspace::specification).collect();
    let check =
        |features: &&[&str]| check(&packages, &["--no-default-features", "--features", &features.join(",")]);
    MAIN_FEATURES.iter().try_for_each(check)
}

fn check(packages: &[String], selection: &[&str]) -> anyhow::Result<()> {
    let (mut command, started) = (workspace::cargo(&["check", "--quiet", "--locked"]), Instant::now());
    command.args(packages.iter().flat_map(|package| ["--package", package])).args(selection);
    let line = workspace::shown(&command);
    workspace::run(command)?;
    println!("{line} ({:.1} s)", started.elapsed().as_secs_f64());
    Ok(())
}

/// The arguments of each build: no features, each single feature, and the default features if there are any.
fn selections(features: &BTreeMap<String, Vec<String>>) -> Vec<Vec<&str>> {
    // An empty default stays on. Otherwise cargo would not use the result again for the crates that depend on
    // this one.
    let has_defaults = features.get("default").is_some_and(|defaults| !defaults.is_empty());
    let none = Vec::from_iter(has_defaults.then_some("--no-default-features"));
    let alone = features.keys().filter(|feature| has_defaults || *feature != "default");
    let alone = alone.map(|feature| [&none[..], &["--features", completed(feature)]].concat());
    std::iter::once(none.clone()).chain(alone).collect()
}

/// The `r2d2` of Diesel 2.4 does not compile without its `std`, which its defaults enable. Our manifest
/// cannot name that feature, because Diesel 2.3 lacks it.
fn completed(feature: &str) -> &str {
    if feature == "diesel-r2d2" { "diesel-r2d2,diesel/std" } else { feature }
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
