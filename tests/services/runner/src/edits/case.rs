//! One edit in a service's `edits.txt`.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, bail, ensure};

use super::functions;
use super::requests::Request;
use crate::mistake::{Edit, SECTION};
use crate::service::Files;
use crate::sources;

const FILE: &str = "edits.txt";
const TITLE: &str = "\n## ";

#[derive(Debug, Default)]
pub(super) struct Case {
    /// `<service>/<edit>`
    pub(super) label: String,
    steps: Vec<Step>,
    /// Words of the report, if the fix mode must leave the edit to the user.
    pub(super) refusal: Option<String>,
    /// How the source differs from that of a first run after `prune`, in sorted lines.
    pub(super) difference: Vec<String>,
}

#[derive(Debug)]
enum Step {
    Text(Edit),
    Uncache(String),
    Delete(String),
    Request(Request),
}

impl Case {
    pub(super) fn all_of(service: &Path) -> anyhow::Result<Vec<Self>> {
        let file = service.join(FILE);
        let text = fs::read_to_string(&file).with_context(|| format!("cannot read {}", file.display()))?;
        let mut cases = Vec::new();
        for text in text.split(TITLE).skip(1) {
            let name = text.lines().next().unwrap_or_default();
            let label = format!("{}/{name}", service.file_name().unwrap_or_default().display());
            let mut case = Self { label, ..Self::default() };
            case.add_sections(text, service).with_context(|| case.label.clone())?;
            cases.push(case);
        }
        Ok(cases)
    }

    fn add_sections(&mut self, text: &str, service: &Path) -> anyhow::Result<()> {
        for section in text.trim_end().split(SECTION).skip(1) {
            let (heading, body) = section.split_once('\n').unwrap_or((section, ""));
            let (kind, subject) = heading.split_once(' ').unwrap_or((heading, ""));
            match kind {
                "mistake" => self.add_sections(&edits_of_mistake(service, subject)?, service)?,
                "refused" => {
                    ensure!(!body.is_empty(), "`=== refused` needs some words of the report");
                    self.refusal = Some(body.to_owned());
                }
                "differs" => {
                    ensure!(subject.starts_with("because "), "write `=== differs because REASON`");
                    self.difference.extend(body.lines().map(str::to_owned));
                    self.difference.sort();
                }
                "edit" | "append" => self.steps.push(Step::Text(Edit::parse(heading, body.to_owned())?)),
                _ => self.steps.push(Step::parse(kind, subject.to_owned(), body.to_owned())?),
            }
        }
        Ok(())
    }

    pub(super) fn apply(&self, files: &Files) -> anyhow::Result<Files> {
        let mut files = files.clone();
        for step in &self.steps {
            match step {
                Step::Text(edit) => edit.apply_in(&mut files)?,
                Step::Uncache(name) => functions::uncache(&mut files, name)?,
                Step::Delete(name) => {
                    functions::delete(&mut files, name)?;
                    Request::Gone(name.clone()).apply(&mut files)?;
                }
                Step::Request(request) => request.apply(&mut files)?,
            }
        }
        Ok(files)
    }
}

impl Step {
    fn parse(kind: &str, name: String, call: String) -> anyhow::Result<Self> {
        Ok(match kind {
            "uncache" => Self::Uncache(name),
            "delete" => Self::Delete(name),
            "read" => Self::Request(Request::Read { name, call }),
            "write" => Self::Request(Request::Write { name, call }),
            "visible" => Self::Request(Request::Visible(name)),
            "invisible" => Self::Request(Request::Invisible(name)),
            _ => bail!("`=== {kind}` is not a section; tests/services/README.md lists them"),
        })
    }
}

/// The sections that plant a mistake, without its tags by hand.
fn edits_of_mistake(service: &Path, name: &str) -> anyhow::Result<String> {
    let file = service.join("mistakes").join(name).with_extension("txt");
    let text = fs::read_to_string(file).with_context(|| format!("cannot read the mistake `{name}`"))?;
    let (edits, _) = text.split_once(&format!("{SECTION}test")).context("the mistake has no test")?;
    Ok(edits.split_inclusive('\n').map(sources::line_without_tags).collect())
}
