//! The file that describes one mistake.

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::{Context as _, bail, ensure};

pub(super) const SECTION: &str = "\n=== ";

/// How the lines of a report begin that tell the user what to change.
const ADVICE: [&str; 4] = ["fix:", "fix, ", "or, ", "and "];

/// How the advice begins that allows a stale counter.
const MAY_LAG: [&str; 2] = ["fix, if it may lag", "or, if it may lag until"];

#[derive(Debug, Default)]
pub(super) struct Mistake {
    pub(super) edits: Vec<Edit>,
    /// The body of a test that calls `assert_fresh!`.
    pub(super) test: String,
    pub(super) report: Option<String>,
    /// The words of the manual that say why there is no report.
    pub(super) limit: Option<String>,
    pub(super) fixes: Vec<Fix>,
}

#[derive(Debug)]
pub(super) struct Fix {
    /// The lines of the report that the edits follow.
    pub(super) advice: String,
    pub(super) edits: Vec<Edit>,
}

#[derive(Debug)]
pub(super) struct Edit {
    file: PathBuf,
    /// `None` appends to the file.
    old: Option<String>,
    new: String,
}

impl Mistake {
    pub(super) fn parse(text: &str) -> anyhow::Result<Self> {
        let mut mistake = Self::default();
        for section in text.trim_end().split(SECTION).skip(1) {
            let (heading, body) = section.split_once('\n').unwrap_or((section, ""));
            let body = body.trim_end().to_owned();
            match heading {
                "test" => mistake.test = body,
                "report" => mistake.report = Some(body),
                "limit" => mistake.limit = Some(body),
                "fix" => mistake.fixes.push(Fix { advice: body, edits: Vec::new() }),
                _ => match mistake.fixes.last_mut() {
                    Some(fix) => fix.edits.push(Edit::parse(heading, body)?),
                    None => mistake.edits.push(Edit::parse(heading, body)?),
                },
            }
        }
        ensure!(mistake.test.contains("assert_fresh!"), "add `=== test`, with a call of `assert_fresh!`");
        ensure!(
            mistake.report.is_some() != mistake.limit.is_some(),
            "add either `=== report` or `=== limit`"
        );
        Ok(mistake)
    }

    /// A limit must be on the page of `limits`, and the fixes must be exactly those of the report.
    pub(super) fn ensure_complete(&self, limits: &str) -> anyhow::Result<()> {
        if let Some(limit) = &self.limit {
            ensure!(!limit.is_empty() && limits.contains(limit), "the manual lacks the limit \"{limit}\"");
            return Ok(());
        }
        let printed: Vec<_> = self.report.iter().flat_map(|report| report.lines()).map(str::trim).collect();
        let followed: Vec<_> = self.fixes.iter().flat_map(|fix| fix.advice.lines()).map(str::trim).collect();
        ensure!(!followed.is_empty(), "add `=== fix`, with a line of the report");
        for line in &followed {
            ensure!(printed.contains(line), "the report does not say \"{line}\"");
        }
        for line in printed.iter().filter(|line| ADVICE.iter().any(|start| line.starts_with(start))) {
            ensure!(followed.contains(line), "no `=== fix` follows \"{line}\"");
        }
        Ok(())
    }
}

impl Fix {
    pub(super) fn allows_stale_value(&self) -> bool {
        MAY_LAG.iter().any(|start| self.advice.starts_with(start))
    }
}

impl Edit {
    pub(super) fn parse(heading: &str, body: String) -> anyhow::Result<Self> {
        match heading.split_once(' ') {
            Some(("append", file)) => Ok(Self { file: file.into(), old: None, new: body }),
            Some(("edit", file)) => {
                let (old, new) = body.split_once("\n--- becomes").context("an edit lacks `--- becomes`")?;
                let new = new.trim_prefix('\n');
                Ok(Self { file: file.into(), old: Some(old.to_owned()), new: new.to_owned() })
            }
            _ => bail!("`=== {heading}` is not a section; use edit, append, test, report, limit or fix"),
        }
    }

    pub(super) fn apply_in(&self, files: &mut BTreeMap<PathBuf, String>) -> anyhow::Result<()> {
        let text = files.entry(self.file.clone()).or_default();
        *text = self.apply(text)?;
        Ok(())
    }

    fn apply(&self, text: &str) -> anyhow::Result<String> {
        let Some(old) = &self.old else { return Ok(format!("{text}\n{}\n", self.new)) };
        let count = text.matches(old).count();
        ensure!(count == 1, "{} has this text {count} times instead of once:\n{old}", self.file.display());
        Ok(text.replace(old, &self.new))
    }
}

/// The text of a mistake with another report.
pub(super) fn with_report(text: &str, report: &str) -> String {
    let report = format!("report\n{report}");
    let sections = text.trim_end().split(SECTION);
    let sections =
        sections.map(|old| if old.lines().next() == Some("report") { report.as_str() } else { old });
    sections.collect::<Vec<_>>().join(SECTION) + "\n"
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "Why.\n=== edit a.rs\nold\n--- becomes\nnew\n=== test\nassert_fresh!(a, b);\n=== report\n=== fix\nfix: a\n";

    #[test]
    fn the_fixes_must_be_those_of_the_report() {
        let check = |report: &str| Mistake::parse(&with_report(TEXT, report)).unwrap().ensure_complete("");
        check("stale\n  fix: a").unwrap();
        assert_eq!(check("  fix: b").unwrap_err().to_string(), "the report does not say \"fix: a\"");
        for line in ["or, with more reloads: b", "and add b", "fix, if it may lag: b"] {
            let error = check(&format!("  fix: a\n  {line}")).unwrap_err();
            assert_eq!(error.to_string(), format!("no `=== fix` follows \"{line}\""));
        }
    }

    #[test]
    fn a_limit_must_be_in_the_manual() {
        let mistake = Mistake::parse("Why.\n=== test\nassert_fresh!(a, b);\n=== limit\ntriggers").unwrap();
        mistake.ensure_complete("It does not see triggers.").unwrap();
        mistake.ensure_complete("It sees everything.").unwrap_err();
    }

    #[test]
    fn an_edit_needs_exactly_one_place() {
        let edit = &Mistake::parse(TEXT).unwrap().edits[0];
        assert_eq!(edit.apply("the old text").unwrap(), "the new text");
        edit.apply("a text").unwrap_err();
        edit.apply("old, old").unwrap_err();
    }
}
