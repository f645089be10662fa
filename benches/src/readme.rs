//! Writes the results between two marker comments in `benches/results.md`, and the main ones in the
//! project's README.

use std::fs;
use std::path::Path;

use crate::rows::{blocking, field, shapes};

const BEGIN: &str = "<!-- begin: written by `cargo run --release -p hydracache-benches -- --write` -->";
const END: &str = "<!-- end -->";

const HEADING: &str = "\n### ";

/// A caption for the project's README, and the section and the row that have its times.
const HEADLINES: [(&str, &str, &str); 9] = [
    ("`#[cached]`: a hit among 25,000 Zipf keys, with a TTL and a tag", shapes::TITLE, "a hit with a number"),
    ("`#[cached]`: a miss with a trivial body, a TTL and a tag", shapes::TITLE, "a miss with a number"),
    ("`#[cached]`: a recursion, the edit distance of 60 letters", shapes::TITLE, "a level of a recursion"),
    ("a cache in a field: a hit with a string key and an `Arc` value", field::TITLE, field::HIT),
    ("the same with a `receiver` and a `ttl` from `self`", field::TITLE, field::CONFIGURED_HIT),
    ("`#[memoize]`: a hit among 1,000 numbers", blocking::TITLE, "a hit with a number"),
    ("`#[memoize]`: hits of one string on two threads", blocking::TITLE, "a hit of one string, 2 threads"),
    ("`#[memoize]`: a miss, while filling 10,000 entries", blocking::TITLE, "a miss with a number"),
    ("`#[memoize]`: a recursion over a 300 × 300 grid", blocking::TITLE, "a state of a recursion"),
];

/// Replaces all results, or only the sections of the report.
pub(crate) fn write(report: &str, is_complete: bool) -> Result<(), String> {
    let results = edit("results.md", |text| {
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
    let text = change(&text).ok_or_else(|| {
        format!("{shown} needs `{BEGIN}`, `{END}` and the rows `shapes`, `field` and `blocking`")
    })?;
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
    table(results, shapes::TITLE)
}

/// The lines of the first table of a section.
fn table<'a>(results: &'a str, title: &'static str) -> Option<impl Iterator<Item = &'a str>> {
    let lines = results.split_once(&format!("{HEADING}{title}"))?.1.lines();
    Some(lines.skip_while(|line| !line.starts_with('|')).take_while(|line| line.starts_with('|')))
}

/// The table of ratios in the project's README.
fn headlines(results: &str) -> Option<String> {
    let mut lines =
        vec!["| workload | × moka | × `cached` | × quick_cache |".to_owned(), "|---|--:|--:|--:|".to_owned()];
    for (caption, title, row) in HEADLINES {
        let mut rows = table(results, title)?.map(cells);
        let header = rows.next()?;
        let times = rows.find(|cells| cells[0] == row)?;
        let to_moka = ratio(&header, &times, "moka")?;
        let to_cached = ratio(&header, &times, "`cached`")?;
        let to_quick_cache = ratio(&header, &times, "quick_cache")?;
        lines.push(format!("| {caption} | {to_moka:.2} | {to_cached:.1} | {to_quick_cache:.1} |"));
    }
    Some(lines.join("\n"))
}

fn cells(line: &str) -> Vec<&str> {
    line.trim_matches('|').split('|').map(str::trim).collect()
}

/// Our time, which is the first of its row, divided by that of a peer.
fn ratio(header: &[&str], times: &[&str], peer: &str) -> Option<f64> {
    let column = header.iter().position(|name| *name == peer)?;
    let ours: f64 = times[1].replace(',', "").parse().ok()?;
    let theirs: f64 = times[column].replace(',', "").parse().ok()?;
    Some(ours / theirs)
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
    fn the_readme_has_the_figures_of_the_results() {
        let shown = between_markers(include_str!("../../README.md")).unwrap();
        assert_eq!(shown.trim(), headlines(include_str!("../results.md")).unwrap());
    }

    #[test]
    fn the_results_have_the_markers() {
        assert!(replaced(include_str!("../results.md"), "").is_some());
    }
}
