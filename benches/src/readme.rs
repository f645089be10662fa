//! Writes the results between two marker comments in `benches/README.md`, and the main ones in the
//! project's README.

use std::fs;
use std::path::Path;

use crate::rows::shapes::TITLE;

const BEGIN: &str = "<!-- begin: written by `cargo run --release -p hydracache-benches -- --write` -->";
const END: &str = "<!-- end -->";

const HEADING: &str = "\n### ";

/// Replaces all results, or only the sections of the report.
pub(crate) fn write(report: &str, is_complete: bool) -> Result<(), String> {
    let results = edit("README.md", |text| {
        let report = if is_complete { report.to_owned() } else { merged(between_markers(text)?, report) };
        replaced(text, &report)
    })?;
    edit("../README.md", |text| replaced(text, &headlines(&results)?)).map(drop)
}

/// Returns the new text.
fn edit(file: &str, change: impl FnOnce(&str) -> Option<String>) -> Result<String, String> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(file);
    let shown = path.display();
    let text = fs::read_to_string(&path).map_err(|error| format!("cannot read {shown}: {error}"))?;
    let text =
        change(&text).ok_or_else(|| format!("{shown} needs `{BEGIN}`, `{END}` and the row `shapes`"))?;
    fs::write(&path, &text).map_err(|error| format!("cannot write {shown}: {error}"))?;
    Ok(text)
}

fn between_markers(text: &str) -> Option<&str> {
    Some(text.split_once(BEGIN)?.1.split_once(END)?.0)
}

/// The old results with the sections of a report. Each of these ends with where and when it was measured.
fn merged(old: &str, report: &str) -> String {
    let mut sections: Vec<_> = old.split(HEADING).map(str::to_owned).collect();
    let mut parts = report.split(HEADING);
    let machine = parts.next().unwrap_or_default();
    for new in parts.map(|section| format!("{section}\n{machine}")) {
        match sections.iter_mut().find(|old| old.lines().next() == new.lines().next()) {
            Some(old) => *old = new,
            None => sections.push(new),
        }
    }
    sections.join(HEADING)
}

/// The lines of the table of calls by their arguments.
pub(crate) fn main_table(results: &str) -> Option<impl Iterator<Item = &str>> {
    let lines = results.split_once(&format!("{HEADING}{TITLE}"))?.1.lines();
    Some(lines.skip_while(|line| !line.starts_with('|')).take_while(|line| line.starts_with('|')))
}

fn headlines(results: &str) -> Option<String> {
    Some(main_table(results)?.collect::<Vec<_>>().join("\n"))
}

/// Replaces the text between the markers. `None` if a marker is missing.
fn replaced(text: &str, report: &str) -> Option<String> {
    let (before, rest) = text.split_once(BEGIN)?;
    let (_, after) = rest.split_once(END)?;
    let blocks = report.split("\n\n").map(str::trim);
    let figures: Vec<_> = blocks.filter(|block| !block.is_empty()).collect();
    Some(format!("{before}{BEGIN}\n\n{}\n\n{END}{after}", figures.join("\n\n")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_text_between_the_markers_is_replaced() {
        let text = format!("above\n{BEGIN}\nold\n{END}\nbelow\n");
        let new = replaced(&text, "new\n\n\n\n").unwrap();
        assert_eq!(new, format!("above\n{BEGIN}\n\nnew\n\n{END}\nbelow\n"));
        assert_eq!(replaced(&new, "new").as_ref(), Some(&new));
        assert_eq!(replaced("no markers", "new"), None);
    }

    #[test]
    fn a_partial_report_replaces_only_its_sections() {
        let all = merged("then\n\n### a\n1\n\n### b\n2\n", "now\n\n### a\n3\n\n### c\n4\n");
        assert_eq!(all, "then\n\n### a\n3\n\nnow\n\n### b\n2\n\n### c\n4\n\nnow\n");
    }

    #[test]
    fn both_readmes_have_the_same_figures() {
        let shown = between_markers(include_str!("../../README.md")).unwrap();
        assert_eq!(shown.trim(), headlines(include_str!("../README.md")).unwrap());
    }

    #[test]
    fn the_readme_has_the_markers() {
        assert!(replaced(include_str!("../README.md"), "").is_some());
    }
}
