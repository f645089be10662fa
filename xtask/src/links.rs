//! `cargo xtask check-links`: the links of Markdown pages must work on a git host, and in rustdoc if it shows
//! the page too.
//!
//! A git host knows files and rustdoc knows items, so such a page has references. Their definitions in the
//! page name files. Those in a comment before its `include_str!` name items, and `cargo doc` checks them.

mod included;
mod page;
#[cfg(test)]
mod tests;

use std::fs;
use std::path::Path;

use anyhow::{Context as _, ensure};

use crate::workspace;

const UNDEFINED: &str = "this link has no definition in the page, so it is dead on a git host";
const ONLY_RUSTDOC: &str = "is dead on a git host; write a reference, and define it as a file in the page";

/// Reports every dead link.
pub(crate) fn check() -> anyhow::Result<()> {
    let root = workspace::root();
    let pages = workspace::files(&root, "md")?;
    let mut problems = Vec::new();
    for page in &pages {
        problems.extend(dead_on_git_host(page)?);
    }
    // Other packages include pages only to run their examples.
    for package in workspace::members(&root)?.iter().filter(|package| package.publish.is_none()) {
        for source in workspace::files(package.manifest_path.with_file_name("src").as_std_path(), "rs")? {
            problems.extend(dead_in_rustdoc(&source)?);
        }
    }
    ensure!(problems.is_empty(), "dead links: {}\n  {}", problems.len(), problems.join("\n  "));
    println!("check-links: the links of {} pages work", pages.len());
    Ok(())
}

fn dead_on_git_host(file: &Path) -> anyhow::Result<Vec<String>> {
    let text = read(file)?;
    let problems = page::links(&text).into_iter().filter_map(|link| {
        let problem = link.target.map_or(Some(UNDEFINED.to_owned()), |target| problem_of(&target, file))?;
        Some(format!("{}: {problem}", place(file, &text[..link.offset])))
    });
    Ok(problems.collect())
}

/// Why a git host cannot follow a link in `file`.
fn problem_of(target: &str, file: &Path) -> Option<String> {
    if is_url(target) {
        return None;
    }
    if target.contains("::") || target.contains('@') {
        return Some(format!("`{target}` {ONLY_RUSTDOC}"));
    }
    let (path, anchor) = target.split_once('#').unwrap_or((target, ""));
    let linked = if path.is_empty() { file.to_owned() } else { file.with_file_name(path) };
    if !linked.exists() {
        return Some(format!("there is no file `{path}`"));
    }
    let has_anchor = || read(&linked).is_ok_and(|text| page::anchors(&text).iter().any(|one| one == anchor));
    (!anchor.is_empty() && !has_anchor()).then(|| format!("there is no heading for `{target}`"))
}

/// The links to files in the pages that `source` includes: rustdoc has no such files.
fn dead_in_rustdoc(source: &Path) -> anyhow::Result<Vec<String>> {
    let mut problems = Vec::new();
    for included in included::pages(&read(source)?) {
        let file = source.with_file_name(included.path);
        let text = included.preamble.clone() + &read(&file)?;
        for link in page::links(&text) {
            let Some(target) = link.target.filter(|target| is_file(target)) else { continue };
            let place = place(&file, text.get(included.preamble.len()..link.offset).unwrap_or_default());
            problems.push(format!(
                "{place}: `{target}` is dead in rustdoc; write a reference, and define it as an item before \
                 the `include_str!` in {}",
                shown(source)
            ));
        }
    }
    Ok(problems)
}

fn is_url(target: &str) -> bool {
    target.contains("://") || target.starts_with("mailto:")
}

/// The path of an item has neither a dot nor a slash.
fn is_file(target: &str) -> bool {
    !is_url(target) && target.contains(['.', '/'])
}

/// The file and the line of what follows the text `before`.
fn place(file: &Path, before: &str) -> String {
    format!("{}:{}", shown(file), before.matches('\n').count() + 1)
}

fn shown(file: &Path) -> String {
    file.strip_prefix(workspace::root()).unwrap_or(file).display().to_string()
}

fn read(file: &Path) -> anyhow::Result<String> {
    fs::read_to_string(file).with_context(|| format!("cannot read {}", file.display()))
}
