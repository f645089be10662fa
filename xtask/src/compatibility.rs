//! `cargo xtask check-compatibility`: the public API must equal its snapshot, so that each change shows in
//! a diff.
//!
//! `tests/compatibility/api` lists each documented item with its signature.

mod listing;
mod rustdoc;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;

use anyhow::{Context as _, ensure};

use crate::workspace;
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
const LISTS: &str = "tests/compatibility/api";

/// Public items, one line each.
type Items = BTreeSet<String>;

/// The public items of one crate.
#[derive(Default)]
struct Api {
    by_default: Items,
    /// Those that need a feature, and the features themselves.
    with_features: Items,
}

/// Compares the public API with the snapshot, or rewrites the snapshot.
pub(crate) fn check(record: bool) -> anyhow::Result<()> {
    let current = of_workspace()?;
    if record {
        return CRATES.iter().zip(&current).try_for_each(|(name, api)| api.record(name));
    }
    ensure_equal(&recorded()?, &current)
}

/// Compares with one run of rustdoc, which cannot tell whether an item needs a feature.
pub(crate) fn check_with_all_features() -> anyhow::Result<()> {
    let api = |by_default| Api { by_default, ..Api::default() };
    let recorded: Vec<_> = recorded()?.iter().map(|own| api(&own.by_default | &own.with_features)).collect();
    let current: Vec<_> = with_all_features()?.into_iter().map(api).collect();
    ensure_equal(&recorded, &current)
}

/// The lines of all lists.
pub(crate) fn recorded_items() -> anyhow::Result<Vec<String>> {
    Ok(recorded()?.into_iter().flat_map(|api| api.by_default.into_iter().chain(api.with_features)).collect())
}

fn ensure_equal(recorded: &[Api], current: &[Api]) -> anyhow::Result<()> {
    let mut changes = Vec::new();
    for ((name, recorded), current) in CRATES.iter().zip(recorded).zip(current) {
        changes.extend(recorded.missing_in(current).map(|item| format!("- {name}: {item}")));
        changes.extend(current.missing_in(recorded).map(|item| format!("+ {name}: {item}")));
    }
    ensure!(
        changes.is_empty(),
        "the public API has changed; if that is intended, run `cargo xtask check-compatibility --record`:\n{}",
        changes.join("\n")
    );
    let count: usize = recorded.iter().map(|api| api.by_default.len() + api.with_features.len()).sum();
    println!("check-compatibility: {count} public items are as recorded");
    Ok(())
}

fn of_workspace() -> anyhow::Result<Vec<Api>> {
    let lists = items(Features::Default)?.into_iter().zip(with_all_features()?);
    Ok(lists.map(|(by_default, all)| Api { with_features: &all - &by_default, by_default }).collect())
}

/// The items of each crate, and a line for each of its features.
fn with_all_features() -> anyhow::Result<Vec<Items>> {
    let mut lists = items(Features::All)?;
    let packages = workspace::members(&workspace::root())?;
    for (name, items) in CRATES.iter().zip(&mut lists) {
        let own = packages.iter().filter(|package| package.name == *name);
        items.extend(own.flat_map(|package| package.features.keys()).map(|name| format!("feature {name}")));
    }
    Ok(lists)
}

fn items(features: Features) -> anyhow::Result<Vec<Items>> {
    let crates: Vec<_> = CRATES.into_iter().chain([CLIENTS]).collect();
    let mut lists = BTreeMap::<_, Items>::new();
    for (&name, json) in crates.iter().zip(rustdoc::write_json(&crates, features)?) {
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
    /// The items that `other` lacks, or has in its other list.
    fn missing_in<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = String> {
        let with_features = self.with_features.difference(&other.with_features);
        let marked = with_features.map(|item| format!("{item} (with a feature)"));
        self.by_default.difference(&other.by_default).cloned().chain(marked)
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
    fn each_difference_from_the_snapshot_fails() {
        let item = || Items::from(["pub fn get()".to_owned()]);
        let by_default = [Api { by_default: item(), ..Api::default() }];
        let with_feature = [Api { with_features: item(), ..Api::default() }];
        let empty = [Api::default()];
        ensure_equal(&by_default, &by_default).unwrap();
        for (recorded, current, changes) in [
            (&by_default, &empty, "- hydracache: pub fn get()"),
            (&empty, &by_default, "+ hydracache: pub fn get()"),
            (
                &with_feature,
                &by_default,
                "- hydracache: pub fn get() (with a feature)\n+ hydracache: pub fn get()",
            ),
        ] {
            let error = ensure_equal(recorded, current).unwrap_err().to_string();
            assert_eq!(error.split_once('\n').unwrap().1, changes);
        }
    }
}
