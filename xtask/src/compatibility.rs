//! `cargo xtask check-compatibility`: programs that compile with a released version must compile with this
//! one.
//!
//! `ui-tests/compatibility/api` lists each released item with its signature. The lists only grow.

mod hidden;
mod listing;
mod rustdoc;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};

use crate::{release, workspace};
use rustdoc::Features;

/// The crates that programs depend on.
const CRATES: [&str; 7] = [
    "hydracache",
    "hydracache-check",
    "hydracache-cluster",
    "hydracache-db",
    "hydracache-macros",
    "hydracache-memoize",
    "hydracache-runtime",
];

/// A crate that `hydracache-cluster` re-exports with the same paths. So its items are in the lists of that
/// one.
const CLIENTS: &str = "hydracache-cluster-clients";

/// The folder of the lists, in the workspace.
const LISTS: &str = "ui-tests/compatibility/api";

/// Public items, one line each.
type Items = BTreeSet<String>;

/// The public items of one crate.
#[derive(Default)]
struct Api {
    by_default: Items,
    /// Those that need a feature, and the features themselves.
    with_features: Items,
}

/// Compares the public API with the released one. New items are an error until they are recorded.
pub(crate) fn check(record: bool) -> anyhow::Result<()> {
    let (released, current) = (recorded()?, of_workspace(&workspace::root())?);
    ensure_compatible(&released, &current)?;
    if record {
        return CRATES.iter().zip(&current).try_for_each(|(name, api)| api.record(name));
    }
    ensure_recorded(&released, &current)
}

/// The same with one run of rustdoc, which cannot tell whether an item needs a feature.
pub(crate) fn check_with_all_features() -> anyhow::Result<()> {
    let api = |with_features| Api { with_features, ..Api::default() };
    let released: Vec<_> = recorded()?.iter().map(|own| api(&own.by_default | &own.with_features)).collect();
    let current: Vec<_> = with_all_features(&workspace::root())?.into_iter().map(api).collect();
    ensure_compatible(&released, &current)?;
    ensure_recorded(&released, &current)
}

/// Compares the public API with that of a commit.
pub(crate) fn check_against(commit: &str) -> anyhow::Result<()> {
    ensure_compatible(&of_workspace(&release::unpack(commit)?)?, &of_workspace(&workspace::root())?)
}

/// The lines of all lists.
pub(crate) fn recorded_items() -> anyhow::Result<Vec<String>> {
    Ok(recorded()?.into_iter().flat_map(|api| api.by_default.into_iter().chain(api.with_features)).collect())
}

fn ensure_compatible(released: &[Api], current: &[Api]) -> anyhow::Result<()> {
    let mut broken = Vec::new();
    for ((name, released), current) in CRATES.iter().zip(released).zip(current) {
        broken.extend(released.missing_in(current).iter().map(|item| format!("  {name}: {item}")));
    }
    ensure!(
        broken.is_empty(),
        "released items are gone, have changed, or need a feature now; keep them, deprecated, and add new ones:\n{}",
        broken.join("\n")
    );
    let count: usize = released.iter().map(|api| api.by_default.len() + api.with_features.len()).sum();
    println!("check-compatibility: {count} released items are unchanged");
    Ok(())
}

fn ensure_recorded(released: &[Api], current: &[Api]) -> anyhow::Result<()> {
    for ((name, released), current) in CRATES.iter().zip(released).zip(current) {
        let new = current.missing_in(released).join("\n  ");
        ensure!(
            new.is_empty(),
            "{name} has new public items; run `cargo xtask check-compatibility --record`:\n  {new}"
        );
    }
    Ok(())
}

fn of_workspace(root: &Path) -> anyhow::Result<Vec<Api>> {
    let lists = items(root, Features::Default)?.into_iter().zip(with_all_features(root)?);
    Ok(lists.map(|(by_default, all)| Api { with_features: &all - &by_default, by_default }).collect())
}

/// The items of each crate, and a line for each of its features.
fn with_all_features(root: &Path) -> anyhow::Result<Vec<Items>> {
    let (mut lists, packages) = (items(root, Features::All)?, workspace::members(root)?);
    for (name, items) in CRATES.iter().zip(&mut lists) {
        let own = packages.iter().filter(|package| package.name == *name);
        items.extend(own.flat_map(|package| package.features.keys()).map(|name| format!("feature {name}")));
    }
    Ok(lists)
}

fn items(root: &Path, features: Features) -> anyhow::Result<Vec<Items>> {
    // Earlier releases lack some of the crates.
    let members = workspace::members(root)?;
    let exists = |name: &&str| members.iter().any(|package| package.name == *name);
    let crates: Vec<_> = CRATES.into_iter().chain([CLIENTS]).filter(exists).collect();
    let mut lists = BTreeMap::<_, Items>::new();
    for (&name, json) in crates.iter().zip(rustdoc::write_json(root, &crates, features)?) {
        let list = if name == CLIENTS { "hydracache-cluster" } else { name };
        lists.entry(list).or_default().extend(listing::items(&json)?);
    }
    Ok(CRATES.iter().map(|name| lists.remove(name).unwrap_or_default()).collect())
}

fn recorded() -> anyhow::Result<Vec<Api>> {
    let read = |name: &str, part: &str| -> anyhow::Result<Items> {
        let path = list_path(name, part);
        let text = fs::read_to_string(&path).with_context(|| format!("cannot read {}", path.display()))?;
        Ok(text.lines().map(str::to_owned).collect())
    };
    CRATES
        .iter()
        .map(|name| Ok(Api { by_default: read(name, "default")?, with_features: read(name, "features")? }))
        .collect()
}

fn list_path(name: &str, part: &str) -> PathBuf {
    workspace::root().join(LISTS).join(format!("{name}.{part}.txt"))
}

impl Api {
    /// The items that a program cannot use with `other` and the same features.
    fn missing_in<'a>(&'a self, other: &'a Self) -> Vec<&'a str> {
        let with_features = self.with_features.difference(&other.with_features);
        let missing =
            self.by_default.iter().chain(with_features).filter(|item| !other.by_default.contains(*item));
        missing.map(String::as_str).collect()
    }

    fn record(&self, name: &str) -> anyhow::Result<()> {
        for (part, items) in [("default", &self.by_default), ("features", &self.with_features)] {
            let path = list_path(name, part);
            let text: String = items.iter().flat_map(|item| [item, "\n"]).collect();
            fs::write(&path, text).with_context(|| format!("cannot write {}", path.display()))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_item_may_lose_its_feature_but_not_get_one() {
        let item = || Items::from(["pub fn get()".to_owned()]);
        let by_default = Api { by_default: item(), ..Api::default() };
        let with_feature = Api { with_features: item(), ..Api::default() };
        assert!(with_feature.missing_in(&by_default).is_empty());
        assert_eq!(by_default.missing_in(&with_feature), ["pub fn get()"]);
        let error = ensure_compatible(&[with_feature], &[Api::default()]).unwrap_err();
        assert!(error.to_string().contains("hydracache: pub fn get()"), "{error}");
    }
}
