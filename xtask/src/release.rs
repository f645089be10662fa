//! The source code of the previous release.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Context as _;
use toml_edit::DocumentMut;

use crate::workspace::{self, output};

/// The commit of the previous release. Rolling deploys start from it, and the workloads are compared with it.
pub const PREVIOUS: &str = "567f9520";

/// The package of the deployed program and of the workloads, in the workspace.
pub const PROGRAMS: &str = "tests/compatibility";

/// The file that is written last. A directory proves nothing: the cache of a CI service deletes files, and
/// keeps their directories.
const COMPLETE: &str = ".unpacked";

/// In [`PROGRAMS`], begins a comment that replaces the next line for the previous release. So a program can
/// take an upgrade step.
const AS_BEFORE: &str = "// previous release: ";

/// Fails unless git has the previous release. A shallow clone or a source archive lacks it.
pub(crate) fn ensure_history() -> anyhow::Result<()> {
    short_id(PREVIOUS).map(drop)
}

/// Returns a workspace with the library of a commit, and today's [`PROGRAMS`].
pub fn with_todays_programs(commit: &str) -> anyhow::Result<PathBuf> {
    let root = unpack(commit, &workspace::target()?.join("releases"))?;
    let from = workspace::root().join(PROGRAMS);
    let to = root.join(PROGRAMS);
    fs::copy(from.join("Cargo.toml"), to.join("Cargo.toml"))?;
    for directory in ["src", "tests/workloads"] {
        copy_sources(&from.join(directory), &to.join(directory))?;
    }
    Ok(root)
}

/// Unpacks a commit into a directory below `parent`, unless it is there. Returns that directory.
fn unpack(commit: &str, parent: &Path) -> anyhow::Result<PathBuf> {
    let id = short_id(commit)?;
    let root = parent.join(&id);
    if root.join(COMPLETE).exists() {
        return Ok(root);
    }
    fs::create_dir_all(parent)?;
    let scratch = tempfile::tempdir_in(parent)?;
    let archive = scratch.path().join("source.tar");
    output(git().args(["archive", "--prefix=source/", "--output"]).arg(&archive).arg(&id))?;
    output(Command::new("tar").arg("-xf").arg(&archive).current_dir(scratch.path()))?;
    let source = scratch.path().join("source");
    append_to_version(&source.join("Cargo.toml"), &id)?;

    if root.exists() {
        fs::remove_dir_all(&root)?;
    }
    fs::rename(source, &root)?;
    fs::write(root.join(COMPLETE), "")?;
    Ok(root)
}

/// Cargo knows a package by its version and its path in the workspace. With its own version, the release
/// shares the compiled dependencies in the target directory, but none of our crates.
fn append_to_version(file: &Path, id: &str) -> anyhow::Result<()> {
    let mut manifest: DocumentMut = fs::read_to_string(file)?.parse()?;
    let version = &mut manifest["workspace"]["package"]["version"];
    let released = version.as_str().context("the release has no version")?;
    *version = format!("{released}+{id}").into();
    Ok(fs::write(file, manifest.to_string())?)
}

fn short_id(commit: &str) -> anyhow::Result<String> {
    let revision = format!("{commit}^{{commit}}");
    let id = output(git().args(["rev-parse", "--verify", "--short=7", "--end-of-options", &revision]));
    id.with_context(|| {
        format!("there is no commit `{commit}`; a shallow clone needs `git fetch --unshallow`")
    })
}

/// Copies a directory that has only text files, and undoes their upgrade steps.
fn copy_sources(from: &Path, to: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(to)?;
    for file in fs::read_dir(from)? {
        let file = file?;
        fs::write(to.join(file.file_name()), as_before(&fs::read_to_string(file.path())?))?;
    }
    Ok(())
}

fn as_before(source: &str) -> String {
    let mut before = String::new();
    let mut lines = source.split_inclusive('\n');
    while let Some(line) = lines.next() {
        let former = line.trim_start().strip_prefix(AS_BEFORE);
        before.push_str(former.unwrap_or(line));
        if former.is_some() {
            lines.next();
        }
    }
    before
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
    fn directories_without_their_files_are_unpacked_again() {
        // A source archive has no commit. `.ci/run` fails there.
        if short_id("HEAD").is_err() {
            return;
        }
        let parent = tempfile::tempdir().unwrap();
        let id = short_id("HEAD").unwrap();
        fs::create_dir_all(parent.path().join(&id).join("examples/src")).unwrap();
        let root = unpack("HEAD", parent.path()).unwrap();
        let manifest = fs::read_to_string(root.join("Cargo.toml")).unwrap();
        assert!(manifest.contains(&format!("+{id}\"")), "{manifest}");
    }

    #[test]
    fn a_comment_replaces_the_next_line_for_the_previous_release() {
        assert_eq!(as_before("one\n  // previous release: #[old]\n  #[new]\ntwo\n"), "one\n#[old]\ntwo\n");
    }

    #[test]
    fn a_missing_commit_is_reported_with_its_fix() {
        let error = short_id("0000000").unwrap_err().to_string();
        assert!(error.contains("`0000000`") && error.contains("git fetch --unshallow"), "{error}");
    }
}
