//! The source code of an earlier release.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Context as _;
use tempfile::TempDir;

use crate::workspace::{self, output};

/// The releases whose examples and processes are tested with today's code, oldest first.
pub(crate) const RELEASES: &[&str] = &[
    "f0551b1", "f41efbd", "ef48b14", "1ec29d25", "976df31d", "a0119037", "d62a13fe", "c446e556", "b4d9adba",
    "73a42aca", "98ca81bb", "7562562d", "e8f3253d", "0bf9c706", "875521cd", "c93e173c", "010404b0",
    "6e64cd7b", "eef7d408", "5228c9d0", "82994dc6",
];

/// The file that is written last. A directory proves nothing: the cache of a CI service deletes files, and
/// keeps their directories.
const COMPLETE: &str = ".unpacked";

/// Fails unless git has each release. A shallow clone or a source archive has none.
pub(crate) fn ensure_history() -> anyhow::Result<()> {
    RELEASES.iter().try_for_each(|commit| short_id(commit).map(drop))
}

/// Unpacks a commit into `target/releases`, unless it is there. Returns its folder.
pub(crate) fn unpack(commit: &str) -> anyhow::Result<PathBuf> {
    let id = short_id(commit)?;
    let folder = workspace::target()?.join("releases").join(&id);
    if !folder.join(COMPLETE).exists() {
        let scratch = extract(&id, ".", &folder)?;
        // Cargo knows a package by its version and its path in the workspace. With a version of its own, the
        // release shares the compiled dependencies in the target folder, but none of our crates.
        let manifest = scratch.path().join("source/Cargo.toml");
        let text = fs::read_to_string(&manifest)?;
        let version =
            text.lines().find(|line| line.starts_with("version = ")).context("the release has no version")?;
        fs::write(
            &manifest,
            text.replacen(version, &format!("{}+{id}\"", version.trim_end_matches('"')), 1),
        )?;
        complete(&scratch, &folder)?;
    }
    Ok(folder)
}

/// Unpacks only the package `examples` of a commit, unless it is there. Returns the folder of that package.
pub(crate) fn unpack_examples(commit: &str, target: &Path) -> anyhow::Result<PathBuf> {
    let folder = target.join("earlier-examples").join(commit);
    if !folder.join(COMPLETE).exists() {
        let scratch = extract(commit, "examples", &folder)?;
        complete(&scratch, &folder)?;
    }
    Ok(folder.join("examples"))
}

fn short_id(commit: &str) -> anyhow::Result<String> {
    let revision = format!("{commit}^{{commit}}");
    let id = output(git().args(["rev-parse", "--verify", "--short=7", "--end-of-options", &revision]));
    id.with_context(|| {
        format!("there is no commit `{commit}`; a shallow clone needs `git fetch --unshallow`")
    })
}

/// Writes a path of a commit into `source`, in a temporary folder next to the destination.
fn extract(commit: &str, path: &str, destination: &Path) -> anyhow::Result<TempDir> {
    let parent = destination.parent().context("the destination has no parent")?;
    fs::create_dir_all(parent)?;
    let scratch = tempfile::tempdir_in(parent)?;
    let archive = scratch.path().join("source.tar");
    output(git().args(["archive", "--prefix=source/", "--output"]).arg(&archive).args([commit, path]))?;
    output(Command::new("tar").arg("-xf").arg(&archive).current_dir(scratch.path()))?;
    Ok(scratch)
}

/// Replaces the destination with what [`extract`] has written.
fn complete(scratch: &TempDir, destination: &Path) -> anyhow::Result<()> {
    if destination.exists() {
        fs::remove_dir_all(destination)?;
    }
    fs::rename(scratch.path().join("source"), destination)?;
    Ok(fs::write(destination.join(COMPLETE), "")?)
}

/// Copies a folder that has only files.
pub(crate) fn copy_files(from: &Path, to: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(to)?;
    for file in fs::read_dir(from)? {
        let file = file?;
        fs::copy(file.path(), to.join(file.file_name()))?;
    }
    Ok(())
}

/// Adds a package to the workspace of an unpacked release, unless it is a member.
pub(crate) fn add_member(root: &Path, folder: &str) -> anyhow::Result<()> {
    let manifest = root.join("Cargo.toml");
    let text = fs::read_to_string(&manifest)?;
    if !text.contains(folder) {
        fs::write(manifest, text.replacen("members = [", &format!("members = [\"{folder}\","), 1))?;
    }
    Ok(())
}

fn git() -> Command {
    let mut git = Command::new("git");
    git.current_dir(workspace::root());
    git
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_changelog_marks_exactly_the_tested_releases() {
        let changelog = fs::read_to_string(workspace::root().join("CHANGELOG.md")).unwrap();
        let rows = changelog.lines().rev().filter(|line| line.ends_with("| ✓ |"));
        let marked: Vec<_> = rows.filter_map(|row| row.split('`').nth(1)).collect();
        assert_eq!(marked, RELEASES);
    }

    #[test]
    fn directories_without_their_files_are_unpacked_again() {
        // A source archive has no commit. `.ci/run` fails there.
        if short_id("HEAD").is_err() {
            return;
        }
        let target = tempfile::tempdir().unwrap();
        fs::create_dir_all(target.path().join("earlier-examples/HEAD/examples/src")).unwrap();
        assert!(unpack_examples("HEAD", target.path()).unwrap().join("Cargo.toml").exists());
    }

    #[test]
    fn a_missing_commit_is_reported_with_its_fix() {
        let error = short_id("0000000").unwrap_err().to_string();
        assert!(error.contains("`0000000`") && error.contains("git fetch --unshallow"), "{error}");
    }
}
