//! The source code of an earlier release.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Context as _;

use crate::workspace::{self, output};

/// The releases whose examples, stored data and processes are tested with today's code, oldest first.
pub(crate) const RELEASES: [&str; 12] = [
    "f0551b1", "f41efbd", "ef48b14", "1ec29d25", "976df31d", "a0119037", "d62a13fe", "c446e556", "b4d9adba",
    "73a42aca", "98ca81bb", "7562562d",
];

/// Unpacks a commit into `target/releases`, unless it is there. Returns its folder.
pub(crate) fn unpack(commit: &str) -> anyhow::Result<PathBuf> {
    let revision = format!("{commit}^{{commit}}");
    let id = output(git().args(["rev-parse", "--verify", "--short=7", "--end-of-options", &revision]))
        .with_context(|| {
            format!("there is no commit `{commit}`; a shallow clone needs `git fetch --unshallow`")
        })?;
    let releases = workspace::target()?.join("releases");
    let folder = releases.join(&id);
    if !folder.exists() {
        fs::create_dir_all(&releases)?;
        // An interrupted run must not leave half of a release behind.
        let scratch = tempfile::tempdir_in(&releases)?;
        let archive = scratch.path().join("source.tar");
        output(git().args(["archive", "--prefix=source/", "--output"]).arg(&archive).arg(&id))?;
        output(Command::new("tar").arg("-xf").arg(&archive).current_dir(scratch.path()))?;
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
        fs::rename(scratch.path().join("source"), &folder)?;
    }
    Ok(folder)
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
