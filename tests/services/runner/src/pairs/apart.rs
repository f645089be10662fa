//! Tags each read as if it were the only one.
//!
//! Together, a write may get a coarse tag for one read, which hides that its id is wrong for another. So the
//! fix mode runs once for each read, and the tags of each run get their own prefix. One build then has all.

use std::collections::HashMap;
use std::path::Path;

use anyhow::{Context as _, ensure};

use super::{CHECK, Files, Program, SOURCE, Service};

/// Splits a source into pieces that each end with the attributes of the next function.
const FUNCTION: &str = "fn ";
const READ: &str = "#[cached(";
const WRITE: &str = "#[hydracache::invalidates(";

/// Leaves the copy unchanged.
pub(super) fn tagged(service: &Service, untagged: &Program) -> anyhow::Result<Files> {
    let mut files = service.read_copy()?;
    let source = &files[Path::new(SOURCE)];
    let reads = reads(source);
    let mut runs = Vec::new();
    for &read in &reads {
        let others: Vec<_> = reads.iter().copied().filter(|&other| other != read).collect();
        untagged.run(CHECK, &[("HYDRACACHE_CHECK", "fix"), ("IGNORED_READS", &others.join(" "))])?;
        runs.push((read, std::fs::read_to_string(service.path_in_copy(SOURCE))?));
        service.replace_copy(&files)?;
        untagged.touch()?;
    }
    let merged = merge(source, &runs)?;
    files.insert(SOURCE.into(), merged);
    Ok(files)
}

fn reads(source: &str) -> Vec<&str> {
    let names = source.split(READ).skip(1).filter_map(|rest| rest.split_once(FUNCTION)?.1.split_once('('));
    names.map(|(name, _)| name).collect()
}

fn merge(source: &str, runs: &[(&str, String)]) -> anyhow::Result<String> {
    let original: Vec<_> = source.split(FUNCTION).collect();
    let mut merged: Vec<_> = original.iter().map(|&piece| piece.to_owned()).collect();
    let mut prefixes = HashMap::new();
    for (read, written) in runs {
        let written: Vec<_> = written.split(FUNCTION).collect();
        ensure!(written.len() == original.len(), "the fix mode has changed the functions");
        // Runs that agree on all writes can share their tags, which shortens the build.
        let writes: Vec<_> = written.iter().enumerate().filter(|(_, piece)| piece.contains(WRITE)).collect();
        let prefix = *prefixes.entry(format!("{writes:?}")).or_insert(read);
        for ((merged, original), written) in merged.iter_mut().zip(&original).zip(written) {
            if written == *original || (prefix != read && written.contains(WRITE)) {
                continue;
            }
            let start = written.find(WRITE).or(written.find(READ)).context("no attribute has changed")?;
            let end = written.rfind('\n').context("an attribute needs its own line")?;
            let attributes = with_prefix(&written[start..=end], prefix);
            if extend_list(merged, &attributes) {
                continue;
            }
            let line = merged.rfind('\n').context("a function needs its own line")? + 1;
            let replaced = merged.find(READ).unwrap_or(line);
            merged.replace_range(replaced..line, &attributes);
        }
    }
    Ok(merged.join(FUNCTION))
}

/// Adds a write's tags to its last attribute, if neither has a loop and they agree on `new_row`. Many
/// attributes would compile slowly.
fn extend_list(piece: &mut String, attribute: &str) -> bool {
    let is_list = |attribute: &str| attribute.starts_with(WRITE) && !attribute.contains("for ");
    let last = piece.rfind(WRITE).filter(|&last| is_list(attribute) && is_list(&piece[last..]));
    let new_row = |attribute: &str| ["new_row", "new_row = false"].map(|option| attribute.contains(option));
    let last = last.filter(|&last| new_row(attribute) == new_row(&piece[last..]));
    let Some(first_tag) = last.and_then(|last| Some(last + piece[last..].find('"')?)) else { return false };
    for tag in attribute.split('"').skip(1).step_by(2) {
        piece.insert_str(first_tag, &format!("\"{tag}\", "));
    }
    true
}

/// Each string in the attributes is a tag.
fn with_prefix(attributes: &str, read: &str) -> String {
    let parts = attributes.split('"').enumerate();
    let parts =
        parts.map(|(index, part)| if index % 2 == 1 { format!("{read}.{part}") } else { part.to_owned() });
    parts.collect::<Vec<_>>().join("\"")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_write_has_separate_tags_for_each_read() {
        let program = |one: &str, two: &str, write: &str| {
            format!(
                "\n#[cached(a{one})]\nfn one() {{}}\n#[cached(a{two})]\nfn two() {{}}\n{write}pub fn w() {{}}"
            )
        };
        let write = |tag: &str| format!("{WRITE}\"{tag}\")]\n");
        let source = program("", "", "");
        assert_eq!(reads(&source), ["one", "two"]);
        let one = ("one", program(", \"t\"", "", &write("t")));
        let runs = [one.clone(), ("two", program("", ", \"u\"", &write("u")))];
        let expected = program(", \"one.t\"", ", \"two.u\"", &write("two.u\", \"one.t"));
        assert_eq!(merge(&source, &runs).unwrap(), expected);

        let alike = [one, ("two", program("", ", \"t\"", &write("t")))];
        assert_eq!(merge(&source, &alike).unwrap(), program(", \"one.t\"", ", \"one.t\"", &write("one.t")));
    }
}
