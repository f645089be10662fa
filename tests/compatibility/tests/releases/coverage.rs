//! Decides which samples the repository keeps: one for each change in what is stored, from the first release
//! with that change.

use std::collections::HashMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::contents::{self, OUTBOX};

const KEPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/samples");

#[tokio::test]
async fn all_that_is_stored_today_has_a_sample() {
    let redis = std::env::var("HYDRACACHE_TEST_REDIS").expect("`cargo xtask servers` starts Redis");
    let today = Path::new(env!("CARGO_TARGET_TMPDIR")).join("samples");
    if today.exists() {
        fs::remove_dir_all(&today).unwrap();
    }
    let mut writer = Command::new(env!("CARGO_BIN_EXE_compatibility-node"));
    assert!(writer.arg("samples").arg(&today).arg(redis).status().unwrap().success());

    let mut changed = Vec::new();
    for sample in samples_in(&today) {
        if let Some(lines) = difference_from_the_closest(&sample).await {
            changed.push(format!("{}\n  {}", sample.display(), lines.join("\n  ")));
        }
    }
    assert!(
        changed.is_empty(),
        "what is stored has changed. If that is intended, copy these samples into a new folder {KEPT}/<version>, \
         and {OUTBOX} with its checkpoint:\n{}",
        changed.join("\n")
    );
}

#[tokio::test]
async fn no_sample_repeats_another() {
    let mut seen = HashMap::new();
    let mut repeated = Vec::new();
    for sample in all_kept() {
        let key = (sample.file_name().unwrap().to_owned(), contents::of(&sample).await);
        if let Some(other) = seen.insert(key, sample.clone()) {
            repeated.push(format!("{} = {}", other.display(), sample.display()));
        }
    }
    assert!(
        repeated.is_empty(),
        "of each pair, remove the sample of the later release:\n{}",
        repeated.join("\n")
    );
}

/// `None` if a kept sample has the same contents.
async fn difference_from_the_closest(sample: &Path) -> Option<Vec<String>> {
    let new = contents::of(sample).await;
    let mut differences = Vec::new();
    for kept in all_kept().iter().filter(|kept| kept.file_name() == sample.file_name()) {
        let old = contents::of(kept).await;
        let removed = old.difference(&new).map(|line| format!("- {line:.400}"));
        let added = new.difference(&old).map(|line| format!("+ {line:.400}"));
        differences.push(removed.chain(added).collect::<Vec<_>>());
    }
    match differences.into_iter().min_by_key(Vec::len) {
        None => Some(vec!["no release has this sample".to_owned()]),
        Some(lines) if lines.is_empty() => None,
        Some(lines) => Some(lines),
    }
}

fn all_kept() -> Vec<PathBuf> {
    samples_in(Path::new(KEPT)).iter().flat_map(|release| samples_in(release)).collect()
}

fn samples_in(folder: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    paths.filter(|path| !path.ends_with(OUTBOX)).collect()
}
