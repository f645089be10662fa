//! Changes to the attributes of a service. They rely on rustfmt's layout, and the build shows if that fails.

use std::path::Path;

use anyhow::{Context as _, ensure};

use crate::service::Files;

/// Leaves only the marks on the reads, as in `#[cached(skip(db))]`.
pub(super) fn without_tags(files: &Files) -> anyhow::Result<Files> {
    let files = with_lines(files, line_without_tags);
    for (path, text) in &files {
        let is_left = text.contains("invalidates(") || text.contains("tags =") || text.contains("only =");
        ensure!(!is_left, "cannot remove the tags of {}", path.display());
    }
    Ok(files)
}

pub(super) fn line_without_tags(line: &str) -> String {
    if line.trim_start().starts_with("#[invalidates(") || line.contains(".invalidates_tag(") {
        return String::new();
    }
    without_list(&without_list(line, "tags = ["), "only = [").replace("#[cached()]", "#[cached]")
}

/// Removes the option that begins with `start`.
fn without_list(line: &str, start: &str) -> String {
    let Some((before, tags)) = line.split_once(start) else { return line.to_owned() };
    let after = tags.split_once(']').map_or(tags, |(_, after)| after);
    format!("{}{after}", before.trim_end_matches(", "))
}

/// Removes `#[derive(HydraCacheEntity)]`, which gives tags to the values of a read.
pub(super) fn without_entities(files: &Files) -> Files {
    with_lines(files, |line| match line.trim_start() {
        code if code.starts_with("#[hydracache(") => String::new(),
        code if code.starts_with("#[derive(") => line.replace(", HydraCacheEntity", ""),
        _ => line.to_owned(),
    })
}

fn with_lines(files: &Files, change: fn(&str) -> String) -> Files {
    let mut files = files.clone();
    for (path, text) in &mut files {
        if is_rust(path) {
            *text = text.split_inclusive('\n').map(change).collect();
        }
    }
    files
}

pub(super) fn is_rust(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "rs")
}

/// An option that invalidates before the body: its transaction commits as soon as it has the targets.
const BEFORE_THE_BODY: &str = "at = commit({ \
    use hydracache::writes::{AtCommit, CommitList}; \
    struct Early(CommitList); \
    impl AtCommit for Early { fn commit_list(&self) -> &CommitList { &self.0 } } \
    impl Drop for Early { fn drop(&mut self) { self.0.commit().fire(); } } \
    Early(CommitList::new()) })";

/// A fault that is planted in the written attributes.
#[derive(Debug)]
pub(super) enum Fault {
    /// The function loses its first tag.
    MissingTag(&'static str),
    /// The function invalidates before its write, so only a read before the commit leaves a stale value.
    TooEarly(&'static str),
}

impl Fault {
    pub(super) fn plant(&self, files: &Files) -> anyhow::Result<Files> {
        let mut files = files.clone();
        match *self {
            Self::MissingTag(function) => {
                let attribute = take_attribute(&mut files, function)?;
                let (before, rest) = attribute.split_once('"').context("the attribute has no tag")?;
                if let Some((_, after)) = rest.split_once("\", ") {
                    let (text, start) = line_of(&mut files, function)?;
                    text.insert_str(start, &format!("{before}{after}\n"));
                }
            }
            Self::TooEarly(function) => {
                let attribute = take_attribute(&mut files, function)?;
                let (text, start) = line_of(&mut files, function)?;
                text.insert_str(
                    start,
                    &format!("{}\n", attribute.replacen('(', &format!("({BEFORE_THE_BODY}, "), 1)),
                );
            }
        }
        Ok(files)
    }
}

fn take_attribute(files: &mut Files, function: &str) -> anyhow::Result<String> {
    let (text, end) = line_of(files, function)?;
    let start = text[..end].rfind("#[").filter(|&start| !text[start..end].contains("fn "));
    let start = start.with_context(|| format!("`{function}` has no attribute"))?;
    let attribute: String = text.drain(start..end).collect();
    Ok(attribute.split_whitespace().collect::<Vec<_>>().join(" "))
}

/// The text of the function's file, and where the line with its name begins.
fn line_of<'a>(files: &'a mut Files, function: &str) -> anyhow::Result<(&'a mut String, usize)> {
    for text in files.values_mut() {
        if let Some(name) = text.find(&format!("fn {function}(")) {
            let start = text[..name].rfind('\n').map_or(0, |end| end + 1);
            return Ok((text, start));
        }
    }
    anyhow::bail!("the service has no function `{function}`")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(text: &str) -> Files {
        Files::from([("a.rs".into(), text.to_owned())])
    }

    #[test]
    fn only_the_marks_remain() {
        let tagged = "#[cached(skip(db), tags = [\"a\"])]\n#[cached(tags = [\"a\"])]\n#[invalidates(b())]\n";
        assert_eq!(without_tags(&file(tagged)).unwrap(), file("#[cached(skip(db))]\n#[cached]\n"));
        without_tags(&file("#[hydracache::invalidates(b())]\n")).unwrap_err();
    }

    #[test]
    fn a_fault_changes_one_attribute() {
        let written = file("#[invalidates(tags = [\"x\", \"y\"])]\nfn a() {}\nfn b() {}\n");
        let missing = Fault::MissingTag("a").plant(&written).unwrap();
        assert_eq!(missing, file("#[invalidates(tags = [\"y\"])]\nfn a() {}\nfn b() {}\n"));
        let early = Fault::TooEarly("a").plant(&missing).unwrap();
        assert_eq!(
            early,
            file(&format!("#[invalidates({BEFORE_THE_BODY}, tags = [\"y\"])]\nfn a() {{}}\nfn b() {{}}\n"))
        );
        Fault::MissingTag("b").plant(&written).unwrap_err();
    }
}
