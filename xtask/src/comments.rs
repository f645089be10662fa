//! `cargo xtask check-comments`: keeps comments within the width of the code. Stable rustfmt does not.

mod paragraphs;
#[cfg(test)]
mod tests;
mod words;

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};

use crate::workspace;

/// Programs whose line numbers are in expected errors, and frozen programs.
const SKIPPED: [&str; 2] = ["ui-tests/tests/fail", "tests/compatibility/tests"];

/// Lists the comment lines that are too long. With `fix`, wraps their paragraphs instead.
pub(crate) fn check(fix: bool) -> anyhow::Result<()> {
    let root = workspace::root();
    let (width, files) = (max_width(&root)?, rust_files(&root)?);
    let mut too_long = Vec::new();
    for file in &files {
        let name = file.strip_prefix(&root)?.display();
        let source = fs::read_to_string(file).with_context(|| format!("cannot read {name}"))?;
        let (wrapped, lines) = paragraphs::wrap(&source, width);
        if !fix {
            too_long.extend(lines.iter().map(|line| format!("  {name}:{line}")));
        } else if wrapped != source {
            fs::write(file, wrapped).with_context(|| format!("cannot write {name}"))?;
        }
    }
    ensure!(
        too_long.is_empty(),
        "comments are wider than {width} columns; run `cargo xtask check-comments --fix`:\n{}",
        too_long.join("\n")
    );
    println!("check-comments: the comments of {} files fit into {width} columns", files.len());
    Ok(())
}

fn max_width(root: &Path) -> anyhow::Result<usize> {
    let settings = fs::read_to_string(root.join("rustfmt.toml")).context("cannot read rustfmt.toml")?;
    let width = settings.lines().find_map(|line| line.strip_prefix("max_width = ")?.parse().ok());
    width.context("rustfmt.toml needs a line such as `max_width = 110`")
}

fn rust_files(root: &Path) -> std::io::Result<Vec<PathBuf>> {
    let mut files = workspace::files(root, "rs")?;
    files.retain(|file| !SKIPPED.iter().any(|skipped| file.starts_with(root.join(skipped))));
    Ok(files)
}
